#ifndef SSI_FS_BENEATH_H_
#define SSI_FS_BENEATH_H_

#include <memory>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// What a name leads to from a folder, as long as it stays below that: whatever
// it is that leads out (the name, a symbolic link on the way, a mount), nothing
// is found then.
struct Beneath {
  std::shared_ptr<const UniqueFd> directory{};
  std::string path{};  // "": `directory` itself, which need not be a folder then
  // Its beginning is what some folder was called a moment ago: where nothing is
  // found, that can be why.
  bool may_be_old = false;
};

// Whether a call on such a name would fail with the same error elsewhere, for
// the same user: not for want of rights, which a user namespace may hide.
bool IsSureThere(int error);

// Errors: of the system, where it IsSureThere; else kUnsupported.
Result<UniqueFd> OpenBeneath(const Beneath& at, int flags, unsigned mode = 0);

// The folder that has the last part of the name, and that part. kUnsupported
// where it ends with no name ("..", "/").
struct NameIn {
  UniqueFd directory;
  std::string name;
};
Result<NameIn> FindNameIn(const Beneath& at);

}  // namespace ssi

#endif  // SSI_FS_BENEATH_H_
