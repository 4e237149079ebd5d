#include "checkpoint/files/permissions.h"

#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "base/unique_fd.h"
#include "supervisor/tracer/real_ids.h"

namespace ssi::checkpoint {

namespace {

bool IsPosixAcl(const std::string& name) {
  return name == kAccessAcl || name == kDefaultAcl;
}

bool NamesUnmappedId(const std::string& acl) {
  posix_acl_xattr_entry entry{};
  for (std::size_t at = sizeof(posix_acl_xattr_header);
       at + sizeof entry <= acl.size(); at += sizeof entry) {
    std::memcpy(&entry, &acl[at], sizeof entry);
    if ((entry.e_tag == ACL_USER || entry.e_tag == ACL_GROUP) &&
        entry.e_id == UINT32_MAX) {
      return true;
    }
  }
  return false;
}

Result<IdCall> CallForPath(const IdCall& call, const std::string& path) {
  SSI_ASSIGN(
      const UniqueFd file,
      Open(path, path.starts_with("/proc/") ? O_PATH : O_PATH | O_NOFOLLOW));
  return CallWithRealIds(call, file.get());
}

IdCall AclCall(IdCall::Kind kind, const std::string& name,
               std::string value = {}) {
  return {{.kind = kind, .is_default_acl = name == kDefaultAcl ? 1U : 0U},
          std::move(value)};
}

// Whether another group would give somebody other rights.
bool DependsOnGroup(const Permissions& permissions) {
  constexpr int kBitsPerClass = 3;
  const mode_t mode = permissions.mode;
  return !S_ISLNK(mode) &&
         ((mode & S_ISGID) != 0 || permissions.xattrs.contains(kAccessAcl) ||
          (mode & S_IRWXG) >> kBitsPerClass != (mode & S_IRWXO));
}

Xattrs PosixAclsIn(Xattrs xattrs) {
  std::erase_if(xattrs, [](const auto& one) { return !IsPosixAcl(one.first); });
  return xattrs;
}

}  // namespace

gid_t RealGroupOf(const std::string& path, gid_t seen) {
  if (seen != kOverflowId) {
    return seen;
  }
  const auto reply = CallForPath({{IdCall::Kind::kGetOwner}}, path);
  return reply ? reply->head.group : seen;
}

Xattrs ReadRealXattrs(const std::string& path) {
  Xattrs xattrs = ReadXattrs(path);
  for (auto& [name, value] : xattrs) {
    if (!IsPosixAcl(name)) {
      continue;
    }
    if (auto reply = CallForPath(AclCall(IdCall::Kind::kGetAcl, name), path)) {
      value = std::move(reply->data);
    }
  }
  return xattrs;
}

bool CanRestorePermissions(const Permissions& wanted,
                           const std::string& directory) {
  struct stat above {};
  const bool inherits_group = ::stat(directory.c_str(), &above) == 0 &&
                              (above.st_mode & S_ISGID) != 0 &&
                              above.st_gid == wanted.group;
  const bool gets_group = inherits_group || ::geteuid() == 0 ||
                          ::getegid() == wanted.group ||
                          ::group_member(wanted.group) != 0;
  return (gets_group || !DependsOnGroup(wanted)) &&
         std::ranges::none_of(PosixAclsIn(wanted.xattrs), [](const auto& acl) {
           return NamesUnmappedId(acl.second);
         });
}

// The mode comes last, since it could open the file to the wrong group.
Status RestorePermissions(const std::string& path, const Permissions& wanted) {
  struct stat now {};
  if (::lstat(path.c_str(), &now) != 0) {
    return FailErrno(errno, "stat {}", path);
  }
  const bool has_group =
      RealGroupOf(path, now.st_gid) == wanted.group ||
      CallForPath({{IdCall::Kind::kSetOwner, UINT32_MAX, wanted.group}}, path);
  if (S_ISLNK(now.st_mode)) {
    return {};
  }
  const auto refuse = [&] {
    ::chmod(path.c_str(), wanted.mode & S_IRWXU);
    return Fail(ErrorCode::kDenied,
                "{} cannot get its former group and ACL back", path);
  };
  if (!has_group && DependsOnGroup(wanted)) {
    return refuse();
  }
  SSI_TRY(ReplaceXattrs(path, wanted.xattrs));
  const Xattrs acls = PosixAclsIn(wanted.xattrs);
  for (const auto& [name, value] : acls) {
    (void)CallForPath(AclCall(IdCall::Kind::kSetAcl, name, value), path);
  }
  if (PosixAclsIn(ReadRealXattrs(path)) != acls) {
    return refuse();
  }
  // An NFSv4 server rewrites the ACL at each chmod(2).
  const bool has_mode = ::lstat(path.c_str(), &now) == 0 &&
                        (now.st_mode & ALLPERMS) == (wanted.mode & ALLPERMS);
  return has_mode || ::chmod(path.c_str(), wanted.mode & ALLPERMS) == 0 ||
                 errno == EPERM || errno == ENOTSUP
             ? Status()
             : FailErrno(errno, "chmod {}", path);
}

}  // namespace ssi::checkpoint
