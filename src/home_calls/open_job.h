#ifndef SSI_HOME_CALLS_OPEN_JOB_H_
#define SSI_HOME_CALLS_OPEN_JOB_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "home_calls/agent_jobs.h"

namespace ssi {

// Opens a file in a stand-in under a number that is free there. The free ones
// below it are filled for that moment: a copy and a close would end the
// process's locks on the file (fcntl(2)).
//
// Owner: the call server, until `done`.
class OpenJob final : public AgentJob {
 public:
  struct Wanted {
    int number = -1;
    std::string path;
    int flags = 0;
    // Whether what is there now is to stay.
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

#endif  // SSI_HOME_CALLS_OPEN_JOB_H_
