// One process that makes one call that waits, natively or as a job.
#ifndef SSI_TEST_CLUSTER_WAITS_WAITING_H_
#define SSI_TEST_CLUSTER_WAITS_WAITING_H_

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

class Waiting {
 public:
  // `how`: SECONDS HANDLER THREADS of the guest (interrupted_calls.cc).
  // `cluster`: null to run it natively. `fault`: SSI_FAULT of the job.
  Waiting(const std::string& directory, const std::string& call,
          const std::vector<std::string>& how, const Cluster* cluster,
          const std::string& fault = "");

  [[nodiscard]] const std::string& call() const { return call_; }
  [[nodiscard]] Job& job() { return *job_; }
  pid_t Pid() { return job_ ? job_->CommandPid() : native_->pid(); }
  // Until it is ready, and opens its fifo.
  void AwaitReady();
  // Lets it make its call.
  void Release();
  // Until it waits in its call. `bodies`: where a job is away, those there;
  // then `native` waits in the same call.
  void AwaitWait();
  void AwaitWaitOf(const Waiting& native, const std::vector<pid_t>& bodies);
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
  int waits_in_ = -1;  // the number of that call
};

// Every `step`th of those that the guest has, from `first` on.
std::vector<std::string> CallsFrom(std::size_t first, std::size_t step);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_WAITS_WAITING_H_
