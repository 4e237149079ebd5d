// Operations on names and attributes. The old calls are made by number, because
// the C library may replace them with their *at forms.
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <utime.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "state.h"

namespace file_changes {
namespace {

char AnyKind(State& s) {
  return s.OneOf({'f', 'f', 'd'});
}

// Calls `old_form`(path, rest...) or `at_form`(dirfd, path, rest...).
template <typename... Rest>
void CallEither(State& s, const Path& path, long old_form, long at_form,
                Rest... rest) {
  if (path.directory == AT_FDCWD && s.Below(3) != 0) {
    s.Observe("old", syscall(old_form, path.c_str(), rest...));
  } else {
    s.Observe("at", syscall(at_form, path.directory, path.c_str(), rest...));
  }
}

void MakeDirectory(State& s) {
  CallEither(s, s.RandomPathAt('d'), SYS_mkdir, SYS_mkdirat, 0755);
}

void RemoveDirectory(State& s) {
  CallEither(s, s.RandomPathAt('d'), SYS_rmdir, SYS_unlinkat, AT_REMOVEDIR);
}

void MakeNode(State& s) {
  const int type = s.OneOf({S_IFIFO, S_IFIFO, S_IFREG});
  CallEither(s, s.RandomPathAt('f'), SYS_mknod, SYS_mknodat, type | 0640, 0);
}

void Unlink(State& s) {
  const Path path = s.RandomPathAt(AnyKind(s));
  s.BeforeRemoval(path);
  CallEither(s, path, SYS_unlink, SYS_unlinkat, 0);
}

void Rename(State& s) {
  const char kind = AnyKind(s);
  const Path from = s.RandomPathAt(kind);
  const Path to = s.RandomPathAt(kind);
  s.BeforeRemoval(to);
  if (from.directory == AT_FDCWD && to.directory == AT_FDCWD) {
    s.Observe("old", syscall(SYS_rename, from.c_str(), to.c_str()));
  } else {
    s.Observe("at", syscall(SYS_renameat, from.directory, from.c_str(),
                            to.directory, to.c_str()));
  }
}

void RenameWithFlags(State& s) {
  const char kind = AnyKind(s);
  const Path from = s.RandomPathAt(kind);
  const Path to = s.RandomPathAt(kind);
  const bool exchange = s.Below(3) != 0;
  s.Observe(exchange ? "exchange" : "noreplace",
            renameat2(from.directory, from.c_str(), to.directory, to.c_str(),
                      exchange ? RENAME_EXCHANGE : RENAME_NOREPLACE));
}

void Link(State& s) {
  const Path from = s.RandomPathAt('f');
  const Path to = s.RandomPathAt('f');
  if (from.directory == AT_FDCWD && to.directory == AT_FDCWD) {
    s.Observe("old", syscall(SYS_link, from.c_str(), to.c_str()));
  } else {
    s.Observe("at", linkat(from.directory, from.c_str(), to.directory,
                           to.c_str(), s.OneOf({0, AT_SYMLINK_FOLLOW})));
  }
}

void Symlink(State& s) {
  const char kind = AnyKind(s);
  std::string target = s.OneOf({"", "../elsewhere/", "../work/"});
  target += s.Name(kind);
  const Path path = s.RandomPathAt(kind);
  s.Observe(target,
            path.directory == AT_FDCWD
                ? syscall(SYS_symlink, target.c_str(), path.c_str())
                : symlinkat(target.c_str(), path.directory, path.c_str()));
}

void OpenDirectory(State& s) {
  const unsigned slot = s.Below(s.directories.size());
  const std::string path =
      s.Below(2) == 0 ? s.CommonDirectory() : s.RandomPath('d').name;
  const int fd =
      open(path.c_str(), O_DIRECTORY | O_CLOEXEC | s.OneOf({O_RDONLY, O_PATH}));
  if (s.Observe("dirfd", fd < 0 ? -1L : slot)) {
    close(std::exchange(s.directories[slot], fd));
  }
}

void ChangeMode(State& s) {
  const int mode = s.OneOf({0700, 0750, 0755, 0711, 0775, 0555});
  s.Observe("mode", mode);
  if (s.Below(4) == 0) {
    s.Observe("fchmod", fchmod(s.files[s.Below(s.files.size())], mode));
  } else {
    CallEither(s, s.RandomPathAt(AnyKind(s)), SYS_chmod, SYS_fchmodat, mode);
  }
}

void ChangeTimes(State& s) {
  const timespec time{s.Below(kOldTimes), s.Below(1'000'000'000)};
  const std::array times = {time, time};
  const std::array<timeval, 2> coarse = {{{time.tv_sec, 1}, {time.tv_sec, 2}}};
  const utimbuf seconds{time.tv_sec, time.tv_sec};
  switch (s.Below(4)) {
    case 0:
      s.Observe("futimens",
                futimens(s.files[s.Below(s.files.size())], times.data()));
      break;
    case 1:
      s.Observe("utime",
                syscall(SYS_utime, s.RandomPath('f').c_str(), &seconds));
      break;
    case 2:
      CallEither(s, s.RandomPathAt('f'), SYS_utimes, SYS_futimesat,
                 coarse.data());
      break;
    default:
      const Path path = s.RandomPathAt(AnyKind(s));
      s.Observe("utimensat",
                utimensat(path.directory, path.c_str(), times.data(),
                          s.OneOf({0, AT_SYMLINK_NOFOLLOW})));
  }
}

void ChangeXattr(State& s) {
  const char* name = s.OneOf({"user.a", "user.b"});
  const std::string value = s.Bytes().substr(0, 30);
  const int flags = s.OneOf<int>({0, XATTR_CREATE, XATTR_CREATE});
  const bool removes = s.Below(3) == 0;
  if (s.Below(3) == 0) {
    const int fd = s.files[s.Below(s.files.size())];
    s.Observe(removes ? "fremove" : "fset",
              removes ? fremovexattr(fd, name)
                      : fsetxattr(fd, name, value.data(), value.size(), flags));
    return;
  }
  const long call = removes ? s.OneOf({SYS_removexattr, SYS_lremovexattr})
                            : s.OneOf({SYS_setxattr, SYS_lsetxattr});
  s.Observe(removes ? "remove" : "set",
            syscall(call, s.RandomPath(AnyKind(s)).c_str(), name, value.data(),
                    value.size(), flags));
}

void Stat(State& s) {
  const Path path = s.RandomPath(AnyKind(s));
  struct stat status {};
  if (!s.Observe("lstat", lstat(path.c_str(), &status))) {
    return;
  }
  s.Observe("mode", status.st_mode);
  s.Observe("xattr", lgetxattr(path.c_str(), "user.a", nullptr, 0));
  if (!S_ISDIR(status.st_mode)) {
    s.Observe("size", status.st_size);
    s.Observe("links", static_cast<long>(status.st_nlink));
    s.Observe("mtime", status.st_mtime < kOldTimes ? status.st_mtime : 0);
  }
}

// Like mv(1): $TMPDIR may be on another mount.
int Move(const std::string& from, const std::string& to) {
  const int result = rename(from.c_str(), to.c_str());
  if (result == 0 || errno != EXDEV) {
    return result;
  }
  const int in = open(from.c_str(), O_RDONLY | O_CLOEXEC);
  const int out =
      open(to.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  while (sendfile(out, in, nullptr, 1 << 20) > 0) {
  }
  close(in);
  close(out);
  return unlink(from.c_str());
}

void MoveThroughTmpdir(State& s) {
  const char* tmpdir = std::getenv("TMPDIR");
  if (tmpdir == nullptr) {
    std::abort();
  }
  std::string from = s.CommonDirectory() + s.owner + "moved";
  s.trace += " " + from;
  std::string to = std::string(tmpdir) + "/" + s.owner + s.OneOf({"0", "1"});
  const bool inwards = s.Below(2) == 0;
  if (!inwards) {
    std::swap(from, to);
  }
  const int fd =
      open(from.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  const std::string bytes = s.Bytes();
  s.Observe("write", write(fd, bytes.data(), bytes.size()));
  s.ObserveContents(fd);
  close(fd);
  s.Observe(inwards ? "in" : "out", Move(from, to));
}

}  // namespace

std::vector<Operation> NameOperations() {
  return {{"mkdir", 3, MakeDirectory}, {"rmdir", 2, RemoveDirectory},
          {"mknod", 1, MakeNode},      {"unlink", 4, Unlink},
          {"rename", 4, Rename},       {"renameat2", 3, RenameWithFlags},
          {"link", 3, Link},           {"symlink", 1, Symlink},
          {"dirfd", 1, OpenDirectory}, {"chmod", 2, ChangeMode},
          {"times", 2, ChangeTimes},   {"xattr", 2, ChangeXattr},
          {"stat", 5, Stat},           {"tmpdir", 1, MoveThroughTmpdir}};
}

}  // namespace file_changes
