// Implements JobPlace for a process inside a JobSpace, running CRIU and
// mount(2) in children created by ForkInto. Used by the home supervisor to
// checkpoint, migrate and restore its job, and by the self-test.
#ifndef SSI_CHECKPOINT_SPACE_SPACE_PLACE_H_
#define SSI_CHECKPOINT_SPACE_SPACE_PLACE_H_

#include <optional>
#include <string>

#include "base/ids.h"
#include "checkpoint/space/job_place.h"

namespace ssi::checkpoint {

// Owner:      the code that takes or restores checkpoints.
// Threads:    the process must be single-threaded (ForkInto).
// Invariants: one CRIU at a time; the destructor reaps it at the latest.
class SpacePlace final : public JobPlace {
 public:
  // `criu` is the path of the executable.
  explicit SpacePlace(std::string criu) : criu_(std::move(criu)) {}
  ~SpacePlace() override;
  SpacePlace(const SpacePlace&) = delete;
  SpacePlace& operator=(const SpacePlace&) = delete;
  SpacePlace(SpacePlace&&) = delete;
  SpacePlace& operator=(SpacePlace&&) = delete;

  Result<UniqueFd> StartCriu(std::span<const int> inherited,
                             const std::vector<pid_t>& taken) override;
  Status Show(const std::string& contents, const std::string& path) override;
  // Waits for CRIU to exit. A restored job is then a child of this process.
  void WaitForCriu() override;

 private:
  std::string criu_;
  std::optional<HostPid> running_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_SPACE_PLACE_H_
