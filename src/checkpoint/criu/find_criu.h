// Which criu is used.
#ifndef SSI_CHECKPOINT_CRIU_FIND_CRIU_H_
#define SSI_CHECKPOINT_CRIU_FIND_CRIU_H_

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::checkpoint {

struct CriuVersion {
  int major = 0;
  int minor = 0;
  int patch = 0;
  auto operator<=>(const CriuVersion&) const = default;
};
// Of what `criu --version` prints.
std::optional<CriuVersion> ParseCriuVersion(std::string_view text);
std::string ToText(const CriuVersion& version);

// Older ones do not start on current kernels, cannot work without privilege, or
// write images in which ssi cannot leave out memory (pagemap.h).
inline constexpr CriuVersion kOldestCriu{4, 2, 0};

struct Criu {
  std::string path;
  CriuVersion version;
};

// $SSI_CRIU, if that is set; else the newest that get-criu has built for this
// user; else that of PATH. kUnsupported where there is none or it is too old:
// the text says what was found, and the one command that brings another.
Result<Criu> FindCriu();

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_FIND_CRIU_H_
