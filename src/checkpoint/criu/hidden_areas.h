#ifndef SSI_CHECKPOINT_CRIU_HIDDEN_AREAS_H_
#define SSI_CHECKPOINT_CRIU_HIDDEN_AREAS_H_

#include <array>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/hidden_list.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// Areas whose pages criu does not see, and so neither counts nor writes: who
// saves them in another way need not wait for that, which takes longer than all
// else in a large job. The areas themselves are in its images.
//
// Owner:   who has criu save a job.
// Threads: one.
// Errors:  none where criu does not load the module that hides them, or there
//          are too many: then it writes their pages. Its pagemap tells.
class HiddenAreas {
 public:
  static Result<HiddenAreas> Make();
  HiddenAreas(HiddenAreas&& other) noexcept;
  HiddenAreas& operator=(HiddenAreas&&) = delete;
  HiddenAreas(const HiddenAreas&) = delete;
  HiddenAreas& operator=(const HiddenAreas&) = delete;
  ~HiddenAreas();

  // criu is started with these descriptors, and in its environment as
  // LD_PRELOAD and kHiddenListVariable the next two.
  [[nodiscard]] std::array<int, 2> descriptors() const {
    return {module_.get(), shared_.get()};
  }
  [[nodiscard]] std::string module() const;
  [[nodiscard]] std::string list() const;

  // Before criu looks at the process, by its number where criu runs.
  void Hide(HostPid process, const std::vector<MemoryRun>& runs);

 private:
  HiddenAreas(UniqueFd module, UniqueFd shared, HiddenList* list)
      : module_(std::move(module)), shared_(std::move(shared)), list_(list) {}

  UniqueFd module_;
  UniqueFd shared_;
  HiddenList* list_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_HIDDEN_AREAS_H_
