// Tells whether the kernel has just killed a process for lack of memory. It
// counts the kills in this process's memory cgroup, which under Slurm is that
// of the job, or else on the whole machine.
#ifndef SSI_TASKS_RUNS_OOM_WATCH_H_
#define SSI_TASKS_RUNS_OOM_WATCH_H_

#include <cstdint>
#include <deque>
#include <string>

namespace ssi::tasks {

// Owner: a task host or a runner.
class OomWatch {
 public:
  OomWatch();

  // Call every second while there are tasks.
  void Sample();
  // Whether there was a kill in the last few seconds.
  [[nodiscard]] bool HasRecentKill() const { return Count() > counts_.front(); }
  // Whether there has been one in this process's Slurm job, if that is known.
  [[nodiscard]] bool HasKillInJob() const {
    return (counter_.contains("/job_") ||
            counter_.contains("slurmstepd.scope/")) &&
           Count() > 0;
  }

 private:
  [[nodiscard]] std::uint64_t Count() const;

  std::string counter_;               // a file with a line "oom_kill N"
  std::deque<std::uint64_t> counts_;  // oldest first
};

// `reserved` is the task's --mem, or 0. Pure.
std::string DescribeOomKill(std::uint64_t peak, std::uint64_t reserved);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUNS_OOM_WATCH_H_
