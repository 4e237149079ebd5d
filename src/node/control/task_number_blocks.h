// Assigns a block of task numbers (proto/task_numbers.h) to each batch of
// direct tasks. Pure; used by ControlServer.
#ifndef SSI_NODE_CONTROL_TASK_NUMBER_BLOCKS_H_
#define SSI_NODE_CONTROL_TASK_NUMBER_BLOCKS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace ssi {

// Like pids, blocks are reused only after a wrap-around.
class TaskNumberBlocks {
 public:
  // `random` chooses the first block, since tasks that an earlier daemon has
  // numbered may still run.
  explicit TaskNumberBlocks(std::uint64_t random);

  // Returns the first number of the job's new block, which is `preferred` if
  // that begins a free one; nullopt if all are taken.
  std::optional<std::int32_t> Assign(const std::string& job,
                                     std::int32_t preferred);
  void Release(const std::string& job);
  // Returns an empty string if the number is not assigned.
  [[nodiscard]] std::string JobOf(std::int32_t number) const;
  // The jobs, by first number.
  [[nodiscard]] const std::map<std::int32_t, std::string>& jobs() const {
    return jobs_;
  }

 private:
  std::map<std::int32_t, std::string> jobs_;
  std::int32_t next_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_TASK_NUMBER_BLOCKS_H_
