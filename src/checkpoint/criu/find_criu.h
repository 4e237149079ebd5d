// Locates a usable CRIU executable and checks its version. Called by the relay,
// the job host, the home supervisor and the node's checks.
#ifndef SSI_CHECKPOINT_CRIU_FIND_CRIU_H_
#define SSI_CHECKPOINT_CRIU_FIND_CRIU_H_

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

struct CriuVersion {
  int major = 0;
  int minor = 0;
  int patch = 0;
  auto operator<=>(const CriuVersion&) const = default;
};
// Parses the output of `criu --version`.
std::optional<CriuVersion> ParseCriuVersion(std::string_view text);
std::string ToText(const CriuVersion& version);

// Older versions do not start on current kernels, need privileges, or write
// images from which ssi cannot omit memory (pagemap.h).
inline constexpr CriuVersion kOldestCriu{4, 2, 0};

struct Criu {
  std::string path;
  CriuVersion version;
};

// Returns $SSI_CRIU if set, else the newest among the bundled CRIU and those
// that get-criu has built for this user, else the one in PATH. Fails with
// kUnsupported if it is missing or too old; the message states what was found
// and how to get another.
Result<Criu> FindCriu();

// Returns the command that runs the CRIU at `path`. A bundled one runs under
// its own loader, and so uses none of this machine's libraries.
std::vector<std::string> CriuCommand(const std::string& path,
                                     const std::vector<std::string>& arguments);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_FIND_CRIU_H_
