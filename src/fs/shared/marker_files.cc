#include "fs/shared/marker_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>

#include "base/clock.h"
#include "base/mounts.h"
#include "base/unix_socket.h"

namespace ssi {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds kRemoveLimit{2000};
constexpr time_t kStaleSeconds = 3600;  // seconds; longer than any inquiry
// The scan for stale markers stops after this many directory entries.
constexpr int kMaxScannedEntries = 10'000;

// The guard's report for each marker, sent in order.
struct Made {
  std::int32_t directory = -1;  // index of the candidate used, or -1
  std::uint64_t inode = 0;
  std::uint64_t mount = 0;
  dev_t file_system = 0;
};

Result<std::string> RandomText(std::size_t size) {
  std::string text(size, '\0');
  SSI_TRY(RandomBytes(std::as_writable_bytes(std::span(text))));
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz012345";
  std::transform(text.begin(), text.end(), text.begin(), [&](char byte) {
    return kLetters[static_cast<unsigned char>(byte) % kLetters.size()];
  });
  return text;
}

// The process that creates and removes the markers. It is forked from a
// multithreaded process, so it only makes system calls until the files are
// removed; all memory is allocated beforehand.
class Guard {
 public:
  Guard(const MarkerFiles::Places& places, const std::string& name,
        std::string contents)
      : contents_(std::move(contents)), made_(places.size()) {
    for (const auto& directories : places) {
      auto& paths = paths_.emplace_back();
      for (const auto& directory : directories) {
        paths.push_back((directory == "/" ? "" : directory) + "/" + name);
      }
    }
  }

  [[nodiscard]] Mark MarkOf(std::size_t place, const Made& made) const {
    return {paths_[place][static_cast<std::size_t>(made.directory)], contents_,
            made.inode, made.mount, made.file_system};
  }

  // `socket` connects to the requesting process, and `asker` is its pidfd, if
  // there is one.
  [[noreturn]] void Run(int socket, int asker) {
    ::prctl(PR_SET_NAME, "ssi-marks");
    KeepOnly(socket, asker < 0 ? socket : asker);
    for (std::size_t i = 0; i < paths_.size(); ++i) {
      made_[i] = MakeOne(paths_[i]);
      (void)::send(socket, &made_[i], sizeof made_[i], MSG_NOSIGNAL);
    }
    // Poll the pidfd too: another process may hold the requester's socket end.
    std::array<pollfd, 2> ends = {pollfd{socket, POLLIN, 0},
                                  pollfd{asker, POLLIN, 0}};
    while (::poll(ends.data(), ends.size(), -1) < 0 && errno == EINTR) {
    }
    struct stat last {};
    for (std::size_t i = 0; i < paths_.size(); ++i) {
      if (made_[i].directory >= 0) {
        const char* path = PathOf(i);
        (void)::stat(path, &last);
        (void)::unlink(path);
      }
    }
    for (std::size_t i = 0; i < paths_.size(); ++i) {
      if (made_[i].directory >= 0) {
        RemoveStale(PathOf(i), last.st_mtime - kStaleSeconds);
      }
    }
    ::_exit(0);
  }

 private:
  [[nodiscard]] const char* PathOf(std::size_t place) const {
    return paths_[place][static_cast<std::size_t>(made_[place].directory)]
        .c_str();
  }

  // Closes all other fds and leaves the requester's working directory.
  static void KeepOnly(int one, int other) {
    const auto low = static_cast<unsigned>(std::min(one, other));
    const auto high = static_cast<unsigned>(std::max(one, other));
    if (low > 0) {
      ::close_range(0, low - 1, 0);
    }
    if (high > low + 1) {
      ::close_range(low + 1, high - 1, 0);
    }
    ::close_range(high + 1, ~0U, 0);
    (void)::chdir("/");
  }

  [[nodiscard]] Made MakeOne(const std::vector<std::string>& paths) const {
    for (std::size_t i = 0; i < paths.size(); ++i) {
      const char* path = paths[i].c_str();
      int fd = ::open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
      if (fd < 0) {
        continue;
      }
      struct statx info {};
      const bool written =
          ::write(fd, contents_.data(), contents_.size()) ==
              static_cast<ssize_t>(contents_.size()) &&
          StatWithMount(fd, "", AT_EMPTY_PATH, STATX_INO, info);
      // NFS flushes the data to the server on close at the latest.
      if (::close(fd) == 0 && written) {
        return {static_cast<std::int32_t>(i), info.stx_ino, info.stx_mnt_id,
                ::makedev(info.stx_dev_major, info.stx_dev_minor)};
      }
      ::unlink(path);
    }
    return {};
  }

  // Removes markers left by killed guards. `before` is in the file system's
  // time.
  static void RemoveStale(const std::string& mark, time_t before) {
    const std::string directory = mark.substr(0, mark.rfind('/') + 1);
    DIR* entries = ::opendir(directory.c_str());
    for (int i = 0; entries != nullptr && i < kMaxScannedEntries; ++i) {
      const dirent* entry = ::readdir(entries);
      if (entry == nullptr) {
        break;
      }
      struct stat info {};
      if (std::string_view(entry->d_name).starts_with(kMarkerPrefix) &&
          ::fstatat(::dirfd(entries), entry->d_name, &info,
                    AT_SYMLINK_NOFOLLOW) == 0 &&
          S_ISREG(info.st_mode) && info.st_uid == ::geteuid() &&
          info.st_mtime < before) {
        ::unlinkat(::dirfd(entries), entry->d_name, 0);
      }
    }
  }

  std::string contents_;
  std::vector<std::vector<std::string>> paths_;
  std::vector<Made> made_;
};

// Whether `fd` becomes readable or hangs up before `end`.
bool AwaitUntil(int fd, std::chrono::steady_clock::time_point end) {
  for (;;) {
    auto left =
        std::chrono::ceil<milliseconds>(end - std::chrono::steady_clock::now());
    pollfd ready{fd, POLLIN, 0};
    int polled = ::poll(
        &ready, 1, static_cast<int>(std::max(left, milliseconds(0)).count()));
    if (polled >= 0 || errno != EINTR) {
      return polled > 0;
    }
  }
}

}  // namespace

Result<MarkerFiles> MarkerFiles::Make(const Places& places,
                                      milliseconds limit) {
  MarkerFiles marks;
  if (places.empty()) {
    return marks;
  }
  SSI_ASSIGN(std::string name, RandomText(20));
  SSI_ASSIGN(std::string contents, RandomText(32));
  Guard guard(places, std::string(kMarkerPrefix) + name, std::move(contents));
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  SSI_ASSIGN(const auto asker, ProcessHandle::Open(::getpid()));
  const auto end = std::chrono::steady_clock::now() + limit;
  sigset_t all;
  sigset_t old;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &old);  // the guard has them blocked
  const pid_t pid = ::fork();
  const int failed = errno;
  if (pid == 0) {
    guard.Run(sockets.second.get(), asker.pollable_fd());
  }
  ::pthread_sigmask(SIG_SETMASK, &old, nullptr);
  if (pid < 0) {
    return FailErrno(failed, "fork");
  }
  marks.socket_ = std::move(sockets.first);
  sockets.second.Reset();
  SSI_ASSIGN(marks.guard_, ProcessHandle::Open(pid));
  for (std::size_t i = 0; i < places.size(); ++i) {
    Made made;
    if (!AwaitUntil(marks.socket_.get(), end)) {
      return Fail(ErrorCode::kRetry, "the file system of {} does not answer",
                  places[i].empty() ? "?" : places[i].front());
    }
    if (::recv(marks.socket_.get(), &made, sizeof made, 0) != sizeof made) {
      return Fail(ErrorCode::kSystem,
                  "the process that creates marker files died");
    }
    marks.marks_.push_back(made.directory >= 0
                               ? std::optional(guard.MarkOf(i, made))
                               : std::nullopt);
  }
  return marks;
}

MarkerFiles::~MarkerFiles() {
  if (!guard_.valid()) {
    return;
  }
  ::shutdown(socket_.get(), SHUT_WR);
  if (guard_.AwaitExit(kRemoveLimit)) {
    guard_.Reap();
  }
}

}  // namespace ssi
