// file_server BACKING MOUNTPOINT STATE: shows a directory through FUSE, as a
// file server that can become slow or read-only while its files are open. The
// first byte of the file STATE says which it is now (scripts/hosts server).
//
// Like NFS version 3, it has no extended attributes, O_TMPFILE or flags of
// rename(2). Unlike NFS, its hosts share one cache, and so one view.
#define FUSE_USE_VERSION 312  // NOLINT: libfuse's name
#include <dirent.h>
#include <fcntl.h>
#include <fuse3/fuse_lowlevel.h>
#include <sys/fsuid.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace {

constexpr char kSlow = 's';
constexpr char kReadOnly = 'r';
constexpr std::chrono::milliseconds kSlowAnswer{100};
constexpr double kCacheSeconds = 86400;

// A node's id is the number of its O_PATH descriptor, but for the root's.
struct Server {
  struct Node {
    int fd = -1;
    std::uint64_t lookups = 0;
  };

  int root = -1;
  const volatile char* state = nullptr;
  std::mutex mutex;
  std::map<ino_t, Node> nodes;
};

Server& TheServer() {
  static Server server;
  return server;
}

int FdOf(fuse_ino_t id) {
  return id == FUSE_ROOT_ID ? TheServer().root : static_cast<int>(id);
}

int FdOf(const fuse_file_info* file) {
  return static_cast<int>(file->fh);
}

std::string PathOf(fuse_ino_t id) {
  return "/proc/self/fd/" + std::to_string(FdOf(id));
}

void Delay() {
  if (*TheServer().state == kSlow) {
    std::this_thread::sleep_for(kSlowAnswer);
  }
}

// Returns false, with errno set, if the server refuses changes.
bool MayChange() {
  Delay();
  errno = EROFS;
  return *TheServer().state != kReadOnly;
}

void Reply(fuse_req_t request, bool has_succeeded) {
  fuse_reply_err(request, has_succeeded ? 0 : errno);
}

bool FindEntry(fuse_ino_t parent, const char* name, fuse_entry_param& entry) {
  const int fd = ::openat(FdOf(parent), name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0 || ::fstat(fd, &entry.attr) != 0) {
    return false;
  }
  const std::scoped_lock lock(TheServer().mutex);
  Server::Node& node = TheServer().nodes[entry.attr.st_ino];
  if (node.lookups++ == 0) {
    node.fd = fd;
  } else {
    ::close(fd);
  }
  entry.ino = static_cast<fuse_ino_t>(node.fd);
  entry.attr_timeout = entry.entry_timeout = kCacheSeconds;
  return true;
}

void ReplyEntry(fuse_req_t request, bool exists, fuse_ino_t parent,
                const char* name) {
  fuse_entry_param entry{};
  if (exists && FindEntry(parent, name, entry)) {
    fuse_reply_entry(request, &entry);
  } else {
    Reply(request, false);
  }
}

// Runs `create` as the caller, who then owns what it makes.
int AsCaller(fuse_req_t request, const auto& create) {
  if (!MayChange()) {
    return -1;
  }
  ::setfsgid(fuse_req_ctx(request)->gid);
  ::setfsuid(fuse_req_ctx(request)->uid);
  const int result = create();
  ::setfsuid(0);
  ::setfsgid(0);
  return result;
}

void Forget(fuse_req_t request, fuse_ino_t id, std::uint64_t lookups) {
  if (struct stat info{}; id != FUSE_ROOT_ID && ::fstat(FdOf(id), &info) == 0) {
    const std::scoped_lock lock(TheServer().mutex);
    auto& left = TheServer().nodes[info.st_ino].lookups;
    left -= lookups;
    if (left == 0) {
      TheServer().nodes.erase(info.st_ino);
      ::close(FdOf(id));
    }
  }
  fuse_reply_none(request);
}

void ReplyAttributes(fuse_req_t request, fuse_ino_t id) {
  if (struct stat info{}; ::fstat(FdOf(id), &info) == 0) {
    fuse_reply_attr(request, &info, kCacheSeconds);
  } else {
    Reply(request, false);
  }
}

void SetAttributes(fuse_req_t request, fuse_ino_t id, struct stat* to, int mask,
                   fuse_file_info* /*file*/) {
  const auto has = [mask](int bits) {
    return (mask & bits) != 0;
  };
  const auto time_for = [&has](int given, int now, timespec time) {
    return has(now)     ? timespec{0, UTIME_NOW}
           : has(given) ? time
                        : timespec{0, UTIME_OMIT};
  };
  const std::array times = {
      time_for(FUSE_SET_ATTR_ATIME, FUSE_SET_ATTR_ATIME_NOW, to->st_atim),
      time_for(FUSE_SET_ATTR_MTIME, FUSE_SET_ATTR_MTIME_NOW, to->st_mtim)};
  const std::string path = PathOf(id);
  if (MayChange() &&
      (!has(FUSE_SET_ATTR_MODE) || ::chmod(path.c_str(), to->st_mode) == 0) &&
      (!has(FUSE_SET_ATTR_UID | FUSE_SET_ATTR_GID) ||
       ::fchownat(FdOf(id), "", has(FUSE_SET_ATTR_UID) ? to->st_uid : -1U,
                  has(FUSE_SET_ATTR_GID) ? to->st_gid : -1U,
                  AT_EMPTY_PATH) == 0) &&
      (!has(FUSE_SET_ATTR_SIZE) ||
       ::truncate(path.c_str(), to->st_size) == 0) &&
      ::utimensat(FdOf(id), "", times.data(), AT_EMPTY_PATH) == 0) {
    ReplyAttributes(request, id);
  } else {
    Reply(request, false);
  }
}

// The kernel gives the offset of an append.
int FlagsOf(const fuse_file_info* file) {
  return file->flags & (O_ACCMODE | O_TRUNC | O_EXCL);
}

void Open(fuse_req_t request, fuse_ino_t id, fuse_file_info* file) {
  const bool is_allowed = MayChange() || FlagsOf(file) == O_RDONLY;
  const int fd = is_allowed ? ::open(PathOf(id).c_str(), FlagsOf(file)) : -1;
  file->fh = static_cast<std::uint64_t>(fd);
  file->keep_cache = 1;
  if (fd < 0) {
    Reply(request, false);
  } else if (fuse_reply_open(request, file) != 0) {
    ::close(fd);
  }
}

void Create(fuse_req_t request, fuse_ino_t parent, const char* name,
            mode_t mode, fuse_file_info* file) {
  const int fd = AsCaller(request, [&] {
    return ::openat(FdOf(parent), name, FlagsOf(file) | O_CREAT, mode);
  });
  file->fh = static_cast<std::uint64_t>(fd);
  if (fuse_entry_param entry{}; fd >= 0 && FindEntry(parent, name, entry)) {
    fuse_reply_create(request, &entry, file);
  } else {
    Reply(request, false);
  }
}

void Read(fuse_req_t request, fuse_ino_t /*id*/, std::size_t size, off_t offset,
          fuse_file_info* file) {
  Delay();
  std::vector<char> data(size);
  if (const auto count = ::pread(FdOf(file), data.data(), size, offset);
      count >= 0) {
    fuse_reply_buf(request, data.data(), static_cast<std::size_t>(count));
  } else {
    Reply(request, false);
  }
}

void Write(fuse_req_t request, fuse_ino_t /*id*/, const char* data,
           std::size_t size, off_t offset, fuse_file_info* file) {
  if (const auto count =
          MayChange() ? ::pwrite(FdOf(file), data, size, offset) : -1;
      count >= 0) {
    fuse_reply_write(request, static_cast<std::size_t>(count));
  } else {
    Reply(request, false);
  }
}

void ReadDirectory(fuse_req_t request, fuse_ino_t /*id*/, std::size_t size,
                   off_t offset, fuse_file_info* file) {
  Delay();
  alignas(dirent64) std::array<char, 4096> found{};
  ::lseek(FdOf(file), offset, SEEK_SET);
  const auto count = ::getdents64(FdOf(file), found.data(), found.size());
  std::vector<char> answer(size);
  std::size_t used = 0;
  for (ssize_t at = 0; at < count;) {
    const auto* entry = reinterpret_cast<const dirent64*>(found.data() + at);
    struct stat info{};
    info.st_ino = entry->d_ino;
    info.st_mode = static_cast<mode_t>(DTTOIF(entry->d_type));
    const std::size_t needed =
        fuse_add_direntry(request, answer.data() + used, size - used,
                          entry->d_name, &info, entry->d_off);
    if (needed > size - used) {
      break;
    }
    used += needed;
    at += entry->d_reclen;
  }
  fuse_reply_buf(request, answer.data(), used);
}

void AddCallsOnNames(fuse_lowlevel_ops& calls) {
  using Id = fuse_ino_t;
  using Name = const char*;
  calls.lookup = [](fuse_req_t request, Id parent, Name name) {
    Delay();
    ReplyEntry(request, true, parent, name);
  };
  calls.mknod = [](fuse_req_t request, Id parent, Name name, mode_t mode,
                   dev_t /*device*/) {
    const int made = AsCaller(
        request, [&] { return ::mknodat(FdOf(parent), name, mode, 0); });
    ReplyEntry(request, made == 0, parent, name);
  };
  calls.mkdir = [](fuse_req_t request, Id parent, Name name, mode_t mode) {
    const int made =
        AsCaller(request, [&] { return ::mkdirat(FdOf(parent), name, mode); });
    ReplyEntry(request, made == 0, parent, name);
  };
  calls.symlink = [](fuse_req_t request, Name target, Id parent, Name name) {
    const int made = AsCaller(
        request, [&] { return ::symlinkat(target, FdOf(parent), name); });
    ReplyEntry(request, made == 0, parent, name);
  };
  calls.link = [](fuse_req_t request, Id id, Id parent, Name name) {
    ReplyEntry(request,
               MayChange() && ::linkat(FdOf(id), "", FdOf(parent), name,
                                       AT_EMPTY_PATH) == 0,
               parent, name);
  };
  calls.unlink = [](fuse_req_t request, Id parent, Name name) {
    Reply(request, MayChange() && ::unlinkat(FdOf(parent), name, 0) == 0);
  };
  calls.rmdir = [](fuse_req_t request, Id parent, Name name) {
    Reply(request,
          MayChange() && ::unlinkat(FdOf(parent), name, AT_REMOVEDIR) == 0);
  };
  calls.rename = [](fuse_req_t request, Id from, Name name, Id to,
                    Name new_name, unsigned flags) {
    errno = EINVAL;
    Reply(request, flags == 0 && MayChange() &&
                       ::renameat(FdOf(from), name, FdOf(to), new_name) == 0);
  };
  calls.readlink = [](fuse_req_t request, Id id) {
    std::array<char, 4097> target{};
    (void)!::readlinkat(FdOf(id), "", target.data(), target.size() - 1);
    fuse_reply_readlink(request, target.data());
  };
}

fuse_lowlevel_ops AllCalls() {
  fuse_lowlevel_ops calls{};
  AddCallsOnNames(calls);
  calls.forget = Forget;
  calls.getattr = [](fuse_req_t request, fuse_ino_t id, fuse_file_info*) {
    Delay();
    ReplyAttributes(request, id);
  };
  calls.setattr = SetAttributes;
  calls.open = calls.opendir = Open;
  calls.create = Create;
  calls.read = Read;
  calls.write = Write;
  calls.readdir = ReadDirectory;
  calls.fsync = calls.fsyncdir = [](fuse_req_t request, fuse_ino_t, int,
                                    fuse_file_info*) {
    Delay();
    Reply(request, true);
  };
  calls.release = calls.releasedir = [](fuse_req_t request, fuse_ino_t,
                                        fuse_file_info* file) {
    Reply(request, ::close(FdOf(file)) == 0);
  };
  calls.statfs = [](fuse_req_t request, fuse_ino_t) {
    struct statvfs info{};
    ::fstatvfs(TheServer().root, &info);
    fuse_reply_statfs(request, &info);
  };
  return calls;
}

}  // namespace

int main(int argc, char** argv) {
  constexpr unsigned kMaxThreads = 500;
  if (argc != 4) {
    return 2;
  }
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  ::umask(0);
  void* state = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED,
                       ::open(argv[3], O_RDONLY | O_CLOEXEC), 0);
  TheServer().state = static_cast<const char*>(state);
  TheServer().root = ::open(argv[1], O_PATH | O_DIRECTORY | O_CLOEXEC);
  std::string option = "-oallow_other,default_permissions";
  std::array words = {argv[0], option.data()};
  fuse_args arguments = FUSE_ARGS_INIT(words.size(), words.data());
  const fuse_lowlevel_ops calls = AllCalls();
  fuse_session* session =
      fuse_session_new(&arguments, &calls, sizeof calls, nullptr);
  if (state == MAP_FAILED || TheServer().root < 0 || session == nullptr ||
      fuse_session_mount(session, argv[2]) != 0 || fuse_daemonize(0) != 0) {
    std::perror("file_server");
    return 1;
  }
  fuse_loop_config* threads = fuse_loop_cfg_create();
  fuse_loop_cfg_set_max_threads(threads, kMaxThreads);
  return fuse_session_loop_mt(session, threads);
}
