#include "base/user_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/unique_fd.h"

namespace ssi {

// The kernel accepts gid_map from an ordinary user only after this setgroups.
IdMaps::IdMaps(const std::string& process)
    : files_{{{process + "setgroups", "deny"},
              {process + "gid_map", fmt::format("{0} {0} 1", ::getegid())},
              {process + "uid_map", fmt::format("{0} {0} 1", ::geteuid())}}} {}

bool IdMaps::Write() const {
  return std::ranges::all_of(files_, [](const File& file) {
    const UniqueFd fd(::open(file.path.c_str(), O_WRONLY | O_CLOEXEC));
    return fd.valid() && ::write(fd.get(), file.text.data(),
                                 file.text.size()) == std::ssize(file.text);
  });
}

Status EnterUserNamespace(int flags) {
  const IdMaps maps;
  if (::unshare(CLONE_NEWUSER | flags) != 0) {
    return FailErrno(errno, "unshare");
  }
  return maps.Write() ? Status() : FailErrno(errno, "map the user");
}

}  // namespace ssi
