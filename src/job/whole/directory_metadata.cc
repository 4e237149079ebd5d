#include "job/whole/directory_metadata.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <utility>

#include "base/clock.h"
#include "base/files.h"
#include "checkpoint/store/directories.h"
#include "proto/whole.pb.h"

namespace ssi {

namespace {

namespace fs = std::filesystem;

// Atomically replaces `name` with a hard link to `first`.
Status ReplaceWithHardLink(const std::string& first, const std::string& name) {
  struct stat its {};
  struct stat other {};
  if (::lstat(first.c_str(), &its) != 0) {
    return FailErrno(errno, "{}", first);
  }
  if (::lstat(name.c_str(), &other) == 0 && its.st_dev == other.st_dev &&
      its.st_ino == other.st_ino) {
    return {};
  }
  const std::string draft = name + ".ssi-link";
  if (::link(first.c_str(), draft.c_str()) != 0 ||
      ::rename(draft.c_str(), name.c_str()) != 0) {
    return FailErrno(errno, "link {} to {}", name, first);
  }
  return {};
}

Status SetModeAndTimes(const wire::DirectoryEntry& entry,
                       const std::string& name) {
  struct stat now {};
  if (::lstat(name.c_str(), &now) != 0) {
    return errno == ENOENT && S_ISSOCK(entry.mode())
               ? Status()  // criu creates it
               : FailErrno(errno, "{}", name);
  }
  const bool same_mode = (now.st_mode & ALLPERMS) == (entry.mode() & ALLPERMS);
  if (!S_ISLNK(entry.mode()) && !same_mode &&
      ::chmod(name.c_str(), entry.mode() & ALLPERMS) != 0) {
    return FailErrno(errno, "chmod {}", name);
  }
  const std::array times = {InTimespec(Nanos(entry.read_at())),
                            InTimespec(Nanos(entry.written_at()))};
  if (InNanos(now.st_mtim).count() != entry.written_at() &&
      ::utimensat(AT_FDCWD, name.c_str(), times.data(), AT_SYMLINK_NOFOLLOW) !=
          0) {
    return FailErrno(errno, "set times of {}", name);
  }
  return {};
}

// Makes all subdirectories writable; some programs create read-only ones.
void MakeDirectoriesWritable(const std::string& directory) {
  std::error_code error;
  for (fs::recursive_directory_iterator
           at(directory, fs::directory_options::skip_permission_denied, error),
       end;
       !error && at != end; at.increment(error)) {
    std::error_code ignored;
    if (at->is_directory(ignored) && !at->is_symlink(ignored)) {
      fs::permissions(at->path(), fs::perms::owner_all, fs::perm_options::add,
                      ignored);
    }
  }
}

}  // namespace

Status SaveDirectoryMetadata(const std::string& directory,
                             const std::string& file) {
  wire::DirectoryShape shape;
  std::map<std::pair<dev_t, ino_t>, std::string> first_names;
  std::error_code error;
  for (fs::recursive_directory_iterator
           at(directory, fs::directory_options::skip_permission_denied, error),
       end;
       !error && at != end; at.increment(error)) {
    struct stat info {};
    if (::lstat(at->path().c_str(), &info) != 0) {
      return FailErrno(errno, "{}", at->path().native());
    }
    wire::DirectoryEntry& entry = *shape.add_entries();
    entry.set_path(at->path().lexically_relative(directory));
    entry.set_mode(info.st_mode);
    entry.set_read_at(InNanos(info.st_atim).count());
    entry.set_written_at(InNanos(info.st_mtim).count());
    if (S_ISREG(info.st_mode) && info.st_nlink > 1) {
      auto [known, is_first] =
          first_names.try_emplace({info.st_dev, info.st_ino}, entry.path());
      if (!is_first) {
        entry.set_same_as(known->second);
      }
    }
  }
  return error ? FailErrno(error.value(), "{}", directory)
               : WriteFileAtomically(file, shape.SerializeAsString(), 0600);
}

Status RestoreDirectoryMetadata(const std::string& directory,
                                const std::string& file,
                                const std::function<Status()>& put_files) {
  if (!put_files()) {
    MakeDirectoriesWritable(directory);
    SSI_TRY(put_files());
  }
  SSI_ASSIGN(std::string text, ReadFile(file));
  wire::DirectoryShape shape;
  if (!shape.ParseFromString(text)) {
    return Fail(ErrorCode::kProtocol, "{} is malformed", file);
  }
  for (const auto& entry : shape.entries()) {
    if (!checkpoint::IsPathBelow(entry.path()) ||
        (!entry.same_as().empty() &&
         !checkpoint::IsPathBelow(entry.same_as()))) {
      return Fail(ErrorCode::kProtocol, "{} is outside the directory",
                  entry.path());
    }
    if (!entry.same_as().empty()) {
      SSI_TRY(ReplaceWithHardLink(directory + "/" + entry.same_as(),
                                  directory + "/" + entry.path()));
    }
  }
  // Children before their directory, whose timestamps must be set last and
  // which may become read-only.
  for (int i = shape.entries_size() - 1; i >= 0; --i) {
    const wire::DirectoryEntry& entry = shape.entries(i);
    SSI_TRY(SetModeAndTimes(entry, directory + "/" + entry.path()));
  }
  return {};
}

}  // namespace ssi
