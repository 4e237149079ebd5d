// Hides the pages of selected mappings from CRIU through an LD_PRELOAD library
// (hidden_areas_module.cc) that filters /proc/PID/pagemap. Used by PreparedDump
// for the memory that SnapshotPages or PreCopySender saves.
#ifndef SSI_CHECKPOINT_CRIU_HIDDEN_AREAS_H_
#define SSI_CHECKPOINT_CRIU_HIDDEN_AREAS_H_

#include <array>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/hidden_list.h"
#include "process/memory/memory.h"

namespace ssi::checkpoint {

// CRIU neither counts nor writes hidden pages, which would dominate the dump
// time of a large job. The mappings themselves still appear in the images.
//
// Owner:   PreparedDump.
// Threads: one.
// Errors:  none if CRIU does not load the library or the list is full. CRIU
//          then writes the pages, as its pagemap image shows.
class HiddenAreas {
 public:
  static Result<HiddenAreas> Make();
  HiddenAreas(HiddenAreas&& other) noexcept;
  HiddenAreas& operator=(HiddenAreas&&) = delete;
  HiddenAreas(const HiddenAreas&) = delete;
  HiddenAreas& operator=(const HiddenAreas&) = delete;
  ~HiddenAreas();

  // CRIU must inherit these fds, and run with LD_PRELOAD set to module() and
  // kHiddenListVariable set to list().
  [[nodiscard]] std::array<int, 2> descriptors() const {
    return {module_.get(), shared_.get()};
  }
  [[nodiscard]] std::string module() const;
  [[nodiscard]] std::string list() const;

  // Call before CRIU inspects `process`, a pid in CRIU's namespace.
  void Hide(HostPid process, const std::vector<MemoryRun>& runs);
  // Makes CRIU read `text` instead of the process's smaps. Call at most once
  // for each.
  Status ReplaceSmaps(HostPid process, std::string_view text);
  // Makes CRIU believe that no process has a seccomp filter.
  void HideFilters() { list_->hides_filters = true; }

 private:
  HiddenAreas(UniqueFd module, UniqueFd shared, HiddenList* list)
      : module_(std::move(module)), shared_(std::move(shared)), list_(list) {}

  UniqueFd module_;
  UniqueFd shared_;
  HiddenList* list_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_HIDDEN_AREAS_H_
