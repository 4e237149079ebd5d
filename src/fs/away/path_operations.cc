#include "fs/away/path_operations.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <span>
#include <utility>

#include <fmt/format.h>

namespace ssi::names {

namespace {

// The overflow id, which a user namespace shows for unmapped users and groups.
constexpr std::uint32_t kUnknownId = 65534;

template <typename T>
std::vector<std::byte> BytesOf(const T& value) {
  const auto bytes = std::as_bytes(std::span(&value, 1));
  return {bytes.begin(), bytes.end()};
}

Made Refused(const Error& error) {
  return error.code == ErrorCode::kUnsupported || error.sys_errno == 0
             ? std::nullopt
             : Made({-error.sys_errno, {}});
}

// Converts the result of a local system call.
Made ResultOf(long result) {
  return result >= 0                ? Made({result, {}})
         : IsConclusiveError(errno) ? Made({-errno, {}})
                                    : std::nullopt;
}

// Opens the path with O_PATH and `how`, and passes the fd to `use`.
template <typename Use>
Made With(const Place& place, int how, Use use) {
  if (place.at.path.empty()) {
    return use(place.at.directory->get());
  }
  auto file = OpenBeneath(place.at, O_PATH | how);
  return file ? use(file->get()) : Refused(file.error());
}

// Calls `change` with the parent directory and the last path component.
template <typename Change>
Made In(const Place& place, Change change) {
  auto name = OpenParent(place.at);
  return name ? ResultOf(change(name->directory.get(), name->name.c_str()))
              : Refused(name.error());
}

// A subvolume has a device of its own, except in the mount.
bool HasKnownDevice(const Place& place, dev_t device) {
  return device == place.in.device || place.in.IsInMount();
}

// Gives a file's owner as the process sees it. Returns false if it is unknown.
bool TranslateOwner(const Place& place, uid_t& user, gid_t& group) {
  if (!place.in.hides_other_ids) {
    return user != kUnknownId && group != kUnknownId;
  }
  user = user == ::geteuid() ? user : kUnknownId;
  group = group == ::getegid() ? group : kUnknownId;
  return true;
}

}  // namespace

Made Stat(const Place& place, int how) {
  return With(place, how, [&place](int file) -> Made {
    struct stat info {};
    if (::fstat(file, &info) != 0 || !HasKnownDevice(place, info.st_dev) ||
        !TranslateOwner(place, info.st_uid, info.st_gid)) {
      return std::nullopt;
    }
    if (place.in.IsInMount()) {
      place.in.view.Show(info);
    }
    info.st_dev = place.in.home_device;
    return Made({0, BytesOf(info)});
  });
}

Made Statx(const Place& place, int how, int flags, unsigned mask) {
  return With(place, how, [&](int file) -> Made {
    struct statx info {};
    if (::statx(file, "", AT_EMPTY_PATH | flags, mask, &info) != 0) {
      return std::nullopt;
    }
    const dev_t device = ::makedev(info.stx_dev_major, info.stx_dev_minor);
    // In a ConfinedTree each shared directory is the root of a mount.
    const bool is_root = (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
    if (!HasKnownDevice(place, device) || (is_root && !place.in.IsInMount()) ||
        !TranslateOwner(place, info.stx_uid, info.stx_gid)) {
      return std::nullopt;
    }
    if (place.in.IsInMount()) {
      place.in.view.Show(info, device);
    }
    info.stx_dev_major = ::major(place.in.home_device);
    info.stx_dev_minor = ::minor(place.in.home_device);
    info.stx_mnt_id = place.in.home_mount;
    return Made({0, BytesOf(info)});
  });
}

Made CheckAccess(const Place& place, int how, int mode, int flags) {
  return With(place, how, [&](int file) {
    return ResultOf(::syscall(SYS_faccessat2, file, "", mode,
                              AT_EMPTY_PATH | (flags & AT_EACCESS)));
  });
}

Made ReadLink(const Place& place, std::size_t most) {
  return With(place, O_NOFOLLOW, [&place, most](int file) -> Made {
    struct stat info {};
    if (::fstat(file, &info) != 0) {
      return std::nullopt;
    }
    if (!S_ISLNK(info.st_mode)) {
      return Made({-EINVAL, {}});
    }
    std::vector<std::byte> text(std::min<std::size_t>(most, PATH_MAX));
    const ssize_t size = ::readlinkat(
        file, "", reinterpret_cast<char*>(text.data()), text.size());
    // The mount rewrites an absolute target.
    if (size <= 0 || (place.in.IsInMount() && text[0] == std::byte{'/'})) {
      return std::nullopt;
    }
    text.resize(static_cast<std::size_t>(size));
    return Made({size, std::move(text)});
  });
}

// `ls -l` and copy tools ask this for every file, and the attribute is usually
// absent. ACLs are left to home: they hold uids, which a user namespace remaps.
Made GetAttribute(const Place& place, int how, const std::string& name,
                  std::size_t size) {
  return With(place, how, [&](int file) -> Made {
    struct stat info {};
    if (::fstat(file, &info) != 0 || S_ISLNK(info.st_mode)) {
      return std::nullopt;
    }
    if (place.in.IsInMount()) {  // it has none, but home may label its files
      return name.starts_with("security.") ? std::nullopt
                                           : Made({-EOPNOTSUPP, {}});
    }
    std::vector<std::byte> value(std::min<std::size_t>(size, XATTR_SIZE_MAX));
    const ssize_t found =
        ::getxattr(fmt::format("/proc/self/fd/{}", file).c_str(), name.c_str(),
                   value.data(), value.size());
    if (found < 0) {
      return errno == ENODATA || errno == EOPNOTSUPP || errno == ERANGE
                 ? Made({-errno, {}})
                 : std::nullopt;
    }
    if (name.starts_with("system.")) {
      return std::nullopt;
    }
    value.resize(size == 0 ? 0 : static_cast<std::size_t>(found));
    return Made({found, std::move(value)});
  });
}

Made ChangeMode(const Place& place, mode_t mode) {
  return With(place, 0, [mode](int file) {
    return ResultOf(
        ::chmod(fmt::format("/proc/self/fd/{}", file).c_str(), mode));
  });
}

Made ChangeOwner(const Place& place, int how, uid_t user, gid_t group) {
  if (place.in.hides_other_ids) {
    return std::nullopt;  // at home those ids are invalid
  }
  return With(place, how, [&](int file) {
    return ResultOf(::fchownat(file, "", user, group, AT_EMPTY_PATH));
  });
}

Made ChangeTimes(const Place& place, int how, const Times& times) {
  return With(place, how, [&times](int file) {
    return ResultOf(::syscall(SYS_utimensat, file, "",
                              times ? times->data() : nullptr, AT_EMPTY_PATH));
  });
}

Made ChangeSize(const Place& place, off_t size) {
  return ResultOf(::ftruncate(place.at.directory->get(), size));
}

Made MakeDirectory(const Place& place, mode_t mode, mode_t mask) {
  // Not mode & ~mask: a directory's default ACL overrides the umask (acl(5)).
  // The mount applies the umask first.
  mode = place.in.IsInMount() ? mode & ~mask : mode;
  return In(place, [=](int directory, const char* name) {
    const mode_t mine = ::umask(mask);
    const int result = ::mkdirat(directory, name, mode);
    const int error = errno;
    ::umask(mine);
    errno = error;
    return result;
  });
}

Made Remove(const Place& place, int flags) {
  return In(place, [flags](int directory, const char* name) {
    return ::unlinkat(directory, name, flags);
  });
}

Made MakeLink(const Place& place, const std::string& target) {
  return In(place, [&target](int directory, const char* name) {
    return ::symlinkat(target.c_str(), directory, name);
  });
}

Made Rename(const Place& from, const Place& to, unsigned flags) {
  // The mount must see a directory's new name, since it finds files by their
  // paths.
  const auto is_no_directory = [](int file) -> Made {
    struct stat info {};
    return ::fstat(file, &info) == 0 && !S_ISDIR(info.st_mode) ? Made({0, {}})
                                                               : std::nullopt;
  };
  if (from.in.mount_prefix != to.in.mount_prefix ||
      (from.in.IsInMount() && ((flags & ~unsigned{RENAME_NOREPLACE}) != 0 ||
                               !With(from, O_NOFOLLOW, is_no_directory)))) {
    return std::nullopt;
  }
  auto target = OpenParent(to.at);
  if (!target) {
    // The kernel would report an error in the source path first.
    return std::nullopt;
  }
  return In(from, [&](int directory, const char* name) {
    return ::renameat2(directory, name, target->directory.get(),
                       target->name.c_str(), flags);
  });
}

}  // namespace ssi::names
