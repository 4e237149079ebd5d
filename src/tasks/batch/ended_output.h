// Keeps the end of the output of tasks in the runtime directory, where
// `ssictl logs` finds it after they and their batch have gone.
#ifndef SSI_TASKS_BATCH_ENDED_OUTPUT_H_
#define SSI_TASKS_BATCH_ENDED_OUTPUT_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/unique_fd.h"
#include "tasks/batch/executor.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi::batch {

struct OutputKey {
  static OutputKey OfDirectTask(std::int32_t number);

  std::int32_t batch = 0;  // its first task number, or else its pid
  std::uint64_t task = 0;
};

// Limits what one batch keeps, because the runtime directory is in memory.
class EndedOutputQuota {
 public:
  // Somebody reads the task's output, and will need its last lines.
  void Watch(std::uint64_t id) { watched_.insert(id); }
  // Returns how many bytes of each stream to keep, if any.
  std::optional<std::size_t> Take(const Task& task, const TaskResult& result);

 private:
  std::set<std::uint64_t> watched_;
  std::size_t failures_ = 0;
  std::size_t successes_ = 0;
};

// Returns fewer bytes, or none, if the file is short or cannot be read.
std::string ReadOutputFile(const UniqueFd& file, std::uint64_t offset,
                           std::size_t size);
tasks::OutputAnswer EndOfOutput(const TaskResult& result, std::size_t most);

// Call for a new batch. Also removes the output of the oldest other batches.
void ClearEndedOutput(std::int32_t batch);
void KeepEndedOutput(const OutputKey& key, const tasks::OutputAnswer& output);
std::optional<tasks::OutputAnswer> ReadEndedOutput(const OutputKey& key);

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_ENDED_OUTPUT_H_
