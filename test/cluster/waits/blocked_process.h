// Drives the guest interrupted_calls, which blocks in one system call, natively
// or as a job. Used by the tests in cluster/waits.
#ifndef SSI_TEST_CLUSTER_WAITS_BLOCKED_PROCESS_H_
#define SSI_TEST_CLUSTER_WAITS_BLOCKED_PROCESS_H_

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

class BlockedProcess {
 public:
  // `how`: SECONDS HANDLER THREADS of the guest (interrupted_calls.cc).
  // `cluster`: null to run it natively. `fault`: SSI_FAULT of the job.
  BlockedProcess(const std::string& directory, const std::string& call,
                 const std::vector<std::string>& how, const Cluster* cluster,
                 const std::string& fault = "");

  [[nodiscard]] const std::string& call() const { return call_; }
  [[nodiscard]] Job& job() { return *job_; }
  pid_t Pid() { return job_ ? job_->CommandPid() : native_->pid(); }
  // Waits until the guest is ready and opens its FIFO.
  void AwaitReady();
  // Lets the guest make its call.
  void Release();
  // Wait until the guest blocks in its call. For a remote job, `bodies` are the
  // guests on that node and `native` is blocked in the same call.
  void AwaitWait();
  void AwaitWaitOf(const BlockedProcess& native,
                   const std::vector<pid_t>& bodies);
  struct Seen {
    std::string result;
    int took = 0;
  };
  Seen End();

 private:
  std::string call_;
  std::string directory_;
  std::unique_ptr<Child> native_;
  std::unique_ptr<Job> job_;
  int waits_in_ = -1;  // syscall number
};

// Returns every `step`th of the guest's calls, starting at `first`.
std::vector<std::string> CallsFrom(std::size_t first, std::size_t step);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_WAITS_BLOCKED_PROCESS_H_
