// A range of an output file with checksums of what the job wrote there. The
// file may have lost those bytes since, and have somebody else's in their
// place.
#ifndef SSI_JOB_RELAY_OUTPUTS_OUTPUT_CLAIM_H_
#define SSI_JOB_RELAY_OUTPUTS_OUTPUT_CLAIM_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/undo/log/extents.h"

namespace ssi {

struct OutputClaim {
  undo::Extent extent{};
  // One for each page of the file, since SIGKILL and power failures cut a write
  // short at a page boundary.
  std::vector<std::uint64_t> checksums{};
};

OutputClaim ClaimFor(std::uint64_t offset, std::string_view data);

// Returns the leading part of the claim that `file` bears out.
Result<undo::Extent> VerifyClaim(const OutputClaim& claim, const UniqueFd& file,
                                 const std::string& path);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_OUTPUTS_OUTPUT_CLAIM_H_
