#include "fs/shared/beneath.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

namespace ssi {

bool IsConclusiveError(int error) {
  switch (error) {
    case EBUSY:
    case EDQUOT:
    case EEXIST:
    case EISDIR:
    case ENAMETOOLONG:
    case ENOENT:
    case ENOSPC:
    case ENOTDIR:
    case ENOTEMPTY:
      return true;
    default:
      return false;
  }
}

Result<UniqueFd> OpenBeneath(const Beneath& at, int flags, unsigned mode) {
  if (at.path.empty()) {
    return Duplicate(at.directory->get());
  }
  open_how how{};
  how.flags = static_cast<unsigned>(flags | O_CLOEXEC);
  how.mode = mode;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_MAGICLINKS;
  const long fd = ::syscall(SYS_openat2, at.directory->get(), at.path.c_str(),
                            &how, sizeof how);
  if (fd >= 0) {
    return UniqueFd(static_cast<int>(fd));
  }
  return IsConclusiveError(errno) && !at.may_be_stale
             ? FailErrno(errno, "{}", at.path)
             : Fail(ErrorCode::kUnsupported,
                    "{} resolves outside the directory", at.path);
}

Result<ParentAndName> OpenParent(const Beneath& at) {
  const auto slash = at.path.rfind('/');
  const bool above = slash != std::string::npos;
  std::string name = above ? at.path.substr(slash + 1) : at.path;
  if (name.empty() || name == "." || name == "..") {
    return Fail(ErrorCode::kUnsupported, "{} does not end in a file name",
                at.path);
  }
  SSI_ASSIGN(
      UniqueFd directory,
      OpenBeneath({at.directory, above ? at.path.substr(0, slash + 1) : ".",
                   at.may_be_stale},
                  O_PATH | O_DIRECTORY));
  return ParentAndName{std::move(directory), std::move(name)};
}

}  // namespace ssi
