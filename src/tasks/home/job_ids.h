// Hands out the job ids of tasks on workers. All batches of a user take them
// from one counter, the file `job-id` in the state directory.
#ifndef SSI_TASKS_HOME_JOB_IDS_H_
#define SSI_TASKS_HOME_JOB_IDS_H_

#include <cstdint>

namespace ssi::tasks {

class JobIds {
 public:
  // Slurm's own ids are below 2^26, and scripts use them as 32-bit seeds.
  static constexpr std::uint32_t kFirst = 2'000'000'000;
  static constexpr std::uint32_t kCount = INT32_MAX - kFirst;

  // Without a usable counter the ids are random, and almost certainly distinct.
  std::uint32_t Next();
  // Returns the first of `count` consecutive ids.
  static std::uint32_t Reserve(std::uint32_t count);

 private:
  std::uint32_t next_ = 0;
  std::uint32_t end_ = 0;
  std::uint32_t block_ = 1;  // so many are reserved next
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_JOB_IDS_H_
