// Agent job that opens a file in the stand-in at a given, currently free fd.
// The deputy requests it through CallServer::Open to replay deferred opens.
#ifndef SSI_DEPUTY_CALLS_OPEN_JOB_H_
#define SSI_DEPUTY_CALLS_OPEN_JOB_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "deputy/calls/agent_jobs.h"

namespace ssi {

// The lower free fds are filled temporarily, so that open(2) returns the right
// one. A dup and close would release the process's record locks on the file;
// see fcntl(2).
//
// Owner: CallServer, until `done` is called.
class OpenJob final : public AgentJob {
 public:
  struct Wanted {
    int number = -1;
    std::string path;
    int flags = 0;
    std::optional<int> copy_of;  // an fd to duplicate instead
    // Verifies the opened file; false closes it again.
    std::function<bool()> is_right;
    std::function<void(bool opened)> done;
  };
  OpenJob(AgentJobs& agent, Wanted wanted)
      : agent_(agent), wanted_(std::move(wanted)) {}

  std::size_t Prepare(AgentWindow& window) override;
  void Finished(AgentWindow& window) override;
  [[nodiscard]] bool IsOver() const { return step_ == Step::kOver; }

 private:
  enum class Step : std::uint8_t { kFill, kOpen, kClose, kOver };

  AgentJobs& agent_;
  Wanted wanted_;
  Step step_ = Step::kFill;
  std::vector<std::uint64_t> to_close_;
  bool opened_ = false;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_OPEN_JOB_H_
