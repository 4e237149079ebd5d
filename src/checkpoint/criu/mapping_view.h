// Rewrites /proc/PID/smaps for CRIU, where the true text would make a dump fail
// or kill the process, and corrects mm-PID.img afterwards. The process itself
// is not changed. Used by PreparedDump.
#ifndef SSI_CHECKPOINT_CRIU_MAPPING_VIEW_H_
#define SSI_CHECKPOINT_CRIU_MAPPING_VIEW_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "checkpoint/criu_images.pb.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

struct MappingView {
  std::string smaps;
  // The true state of the mappings that are shown differently, or sealed. CRIU
  // does not know mseal(2).
  std::vector<Vma> corrections;
};

// `can_read` tells whether the process can read an address. Fails with
// kUnsupported for a mapping that cannot be saved. Pure.
Result<MappingView> ViewOfMappings(
    std::string_view smaps, const std::function<bool(std::uint64_t)>& can_read);

// Pure.
void CorrectMappings(const std::vector<Vma>& corrections,
                     criu::AddressSpace& space);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_MAPPING_VIEW_H_
