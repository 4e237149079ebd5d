#include "fs/shared/xattrs.h"

#include <linux/limits.h>
#include <sys/xattr.h>

#include <cerrno>
#include <cstring>

namespace ssi {

Xattrs ReadXattrs(const std::string& path) {
  const bool follows = path.starts_with("/proc/");
  const auto list = follows ? ::listxattr : ::llistxattr;
  const auto get = follows ? ::getxattr : ::lgetxattr;
  const auto fit = [](std::string& buffer, ssize_t size) {
    buffer.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  };
  std::string names;
  fit(names, list(path.c_str(), nullptr, 0));
  fit(names, list(path.c_str(), names.data(), names.size()));
  Xattrs xattrs;
  for (std::size_t at = 0; at < names.size();
       at += std::strlen(&names[at]) + 1) {
    const std::string name = &names[at];
    if (name.starts_with("user.") || name.starts_with("system.")) {
      std::string value(XATTR_SIZE_MAX, '\0');
      fit(value, get(path.c_str(), name.c_str(), value.data(), value.size()));
      xattrs[name] = value;
    }
  }
  return xattrs;
}

Status ReplaceXattrs(const std::string& path, const Xattrs& wanted) {
  const bool follows = path.starts_with("/proc/");
  const auto set = follows ? ::setxattr : ::lsetxattr;
  const auto remove = follows ? ::removexattr : ::lremovexattr;
  const auto check = [&path](int result) -> Status {
    return result == 0 || errno == EPERM || errno == EACCES ||
                   errno == ENOTSUP || errno == EINVAL
               ? Status()
               : FailErrno(errno, "restore the attributes of {}", path);
  };
  const Xattrs now = ReadXattrs(path);
  for (const auto& [name, value] : now) {
    SSI_TRY(wanted.contains(name) ? Status()
                                  : check(remove(path.c_str(), name.c_str())));
  }
  // An ACL comes last, since it may revoke the permission to set the others.
  for (auto one = wanted.rbegin(); one != wanted.rend(); ++one) {
    const auto& [name, value] = *one;
    if (!now.contains(name) || now.at(name) != value) {
      SSI_TRY(check(
          set(path.c_str(), name.c_str(), value.data(), value.size(), 0)));
    }
  }
  return {};
}

}  // namespace ssi
