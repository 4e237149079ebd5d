#include "tasks/batch/line_copy.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

namespace ssi::batch {

namespace {

// Returns "" for a file that has only its mode.
std::string AccessAclOf(const std::string& path) {
  std::string acl(XATTR_SIZE_MAX, '\0');
  const ssize_t size = ::getxattr(path.c_str(), "system.posix_acl_access",
                                  acl.data(), acl.size());
  acl.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return acl;
}

std::filesystem::path RealDirectoryOf(const std::string& path) {
  std::error_code error;
  return std::filesystem::weakly_canonical(
             std::filesystem::absolute(path, error), error)
      .parent_path();
}

// Whether a directory that is closed to others hides `source`, but not `copy`.
bool IsBetterHidden(const std::string& source, const std::string& copy) {
  const std::string place = RealDirectoryOf(copy) / "";
  for (auto above = RealDirectoryOf(source);
       above.has_relative_path() && !place.starts_with(above.native() + "/");
       above = above.parent_path()) {
    if (struct stat info{};
        ::stat(above.c_str(), &info) != 0 || (info.st_mode & S_IXOTH) == 0) {
      return true;
    }
  }
  return false;
}

// Returns the permission bits that `copy` may have. With an ACL, those of the
// group limit all its entries (acl(5)).
mode_t AllowedBits(const std::string& source, const struct stat& of_source,
                   const std::string& copy) {
  if ((of_source.st_mode & S_IRGRP) == 0 || IsBetterHidden(source, copy)) {
    return S_IRWXU;
  }
  const std::string acl = AccessAclOf(source);
  const mode_t others = (of_source.st_mode & S_IROTH) != 0 ? S_IRWXO : 0;
  struct stat of_copy {};
  const bool has_same_readers =
      (others != 0 && acl.empty()) || ::stat(copy.c_str(), &of_copy) != 0 ||
      (of_copy.st_gid == of_source.st_gid && AccessAclOf(copy) == acl);
  return has_same_readers ? S_IRWXU | S_IRWXG | others : S_IRWXU;
}

}  // namespace

bool NamesDescriptor(const std::string& path) {
  return path.starts_with("/dev/std") || path.starts_with("/dev/fd/") ||
         path.starts_with("/proc/");
}

Result<UniqueFd> OpenLineCopy(const std::string& path,
                              const std::string& source) {
  constexpr int kFlags = O_WRONLY | O_CREAT | O_APPEND;
  if (source.empty() || NamesDescriptor(path)) {
    return Open(path, kFlags, DEFFILEMODE);
  }
  const std::string input = source == "-" ? "/proc/self/fd/0" : source;
  struct stat of_source {};
  if (::stat(input.c_str(), &of_source) != 0 || !S_ISREG(of_source.st_mode)) {
    return Open(path, kFlags, S_IRUSR | S_IWUSR);
  }
  SSI_ASSIGN(
      UniqueFd file,
      Open(path, kFlags, DEFFILEMODE & AllowedBits(input, of_source, path)));
  // The group and the ACL of a new file are known only now.
  const mode_t allowed = AllowedBits(input, of_source, path);
  if (struct stat info{};
      ::fstat(file.get(), &info) == 0 && S_ISREG(info.st_mode) &&
      (info.st_mode & ~allowed & (S_IRGRP | S_IROTH)) != 0 &&
      ::fchmod(file.get(), info.st_mode & allowed) != 0) {
    return FailErrno(errno,
                     "more users can read {} than the task file, and its mode "
                     "cannot be changed",
                     path);
  }
  return file;
}

}  // namespace ssi::batch
