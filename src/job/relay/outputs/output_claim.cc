#include "job/relay/outputs/output_claim.h"

#include <xxhash.h>

#include "checkpoint/undo/log/file_io.h"

namespace ssi {
namespace {

// Returns the start of `data`, which is at `offset`, up to the end of its page.
std::string_view FirstPageOf(std::string_view data, std::uint64_t offset) {
  constexpr std::uint64_t kFilePageBytes = 4096;
  return data.substr(0, kFilePageBytes - offset % kFilePageBytes);
}

}  // namespace

OutputClaim ClaimFor(std::uint64_t offset, std::string_view data) {
  OutputClaim claim{.extent = {offset, 0}};
  while (claim.extent.length < data.size()) {
    const auto page =
        FirstPageOf(data.substr(claim.extent.length), claim.extent.end());
    claim.checksums.push_back(XXH3_64bits(page.data(), page.size()));
    claim.extent.length += page.size();
  }
  return claim;
}

Result<undo::Extent> VerifyClaim(const OutputClaim& claim, const UniqueFd& file,
                                 const std::string& path) {
  SSI_ASSIGN(const std::string data, undo::ReadAt(file, claim.extent, path));
  undo::Extent verified{claim.extent.offset, 0};
  for (const std::uint64_t checksum : claim.checksums) {
    const auto page = FirstPageOf(
        std::string_view(data).substr(verified.length), verified.end());
    // A file's size can reach the disk without its data.
    const bool is_hole = page.find_first_not_of('\0') == std::string_view::npos;
    if (!is_hole && XXH3_64bits(page.data(), page.size()) != checksum) {
      break;
    }
    verified.length += page.size();
  }
  return verified;
}

}  // namespace ssi
