#ifndef SSI_CHECKPOINT_SPACE_SPACE_PLACE_H_
#define SSI_CHECKPOINT_SPACE_SPACE_PLACE_H_

#include <optional>
#include <string>

#include "base/ids.h"
#include "checkpoint/space/job_place.h"

namespace ssi::checkpoint {

// The JobSpace in which this process lives.
//
// Owner:      who takes or restarts checkpoints there.
// Threads:    one, with no others beside it (ForkInto).
// Invariants: one criu at a time; it is reaped, here or in the end.
class SpacePlace final : public JobPlace {
 public:
  // `criu`: the program.
  explicit SpacePlace(std::string criu) : criu_(std::move(criu)) {}
  ~SpacePlace() override;
  SpacePlace(const SpacePlace&) = delete;
  SpacePlace& operator=(const SpacePlace&) = delete;
  SpacePlace(SpacePlace&&) = delete;
  SpacePlace& operator=(SpacePlace&&) = delete;

  Result<UniqueFd> StartCriu(std::span<const int> inherited,
                             const std::vector<pid_t>& taken) override;
  Status Show(const std::string& contents, const std::string& path) override;
  // Returns when criu has ended: then a restored job is this process's child.
  void WaitForCriu() override;

 private:
  std::string criu_;
  std::optional<HostPid> running_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_SPACE_PLACE_H_
