// A system call that changes files, decoded from a stopped thread's arguments,
// and the interface through which CallTracer reports it.
#ifndef SSI_SUPERVISOR_TRACER_FILE_CHANGE_H_
#define SSI_SUPERVISOR_TRACER_FILE_CHANGE_H_

#include <fcntl.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "process/memory/memory.h"
#include "process/tracing/registers.h"

namespace ssi {

// The calls of a process that are trapped only on demand. In a set of fds the
// last bit stands for all higher fds too, so that it fits into
// SECCOMP_RET_DATA.
struct WatchedFds {
  static constexpr int kLastBit = 15;
  static constexpr WatchedFds All() { return {UINT16_MAX}; }
  // What any filter may trap.
  static constexpr WatchedFds Everything() {
    return {UINT16_MAX, UINT16_MAX, true};
  }
  static constexpr WatchedFds Writes(int fd) {
    return {
        static_cast<std::uint16_t>(fd < 0 ? 0 : 1U << std::min(fd, kLastBit))};
  }
  static constexpr WatchedFds Rewinds(int fd) { return {0, Writes(fd).writes}; }

  // A process whose writes are all trapped needs nothing else.
  [[nodiscard]] bool Has(WatchedFds others) const {
    return writes == UINT16_MAX ||
           ((others.writes & ~writes) == 0 &&
            (others.rewinds & ~rewinds) == 0 && (receives || !others.receives));
  }
  void Add(WatchedFds others) {
    writes |= others.writes;
    rewinds |= others.rewinds;
    receives |= others.receives;
  }

  std::uint16_t writes = 0;
  // Only the calls that can go back in the file, and those that copy the fd.
  std::uint16_t rewinds = 0;
  bool receives = false;  // the calls by which fds arrive through a socket
};

// A file as the *at calls name it. An empty path means `fd` itself.
struct FileName {
  int fd = AT_FDCWD;
  std::string path{};
  bool follows = false;  // a symbolic link in the last component
};

struct FileChange {
  enum class Kind : std::uint8_t {
    kOpen,    // up to kRename, these may change directory entries
    kCreate,  // a directory, symbolic link, FIFO or socket
    kLink,
    kRemove,
    kRename,
    kWrite,
    kOverwrite,  // discards or allocates a range, possibly up to the end
    kMap,        // later writes to `fds` will not be trapped
    kSeek,       // or the end of O_APPEND; later writes may go elsewhere
    kDuplicate,
    kUnixSocket,  // through which fds may arrive
    kReceive,     // with room for fds, on a Unix socket
    kLock,
    kUnlock,
    kSetMode,
    kSetOwner,
    kSetTimes,
    kSetXattr,
  };
  static constexpr std::uint64_t kToTheEnd = INT64_MAX;

  Kind kind{};
  HostPid thread{};
  FileName file;  // the new name in a link or rename
  FileName source;
  std::uint64_t flags = 0;              // of the open, rename, write or seek
  std::optional<std::uint64_t> offset;  // nullopt: the file offset
  std::uint64_t length = 0;
  std::int64_t distance = 0;    // of a seek
  std::vector<MemoryRun> data;  // of a write, unless it comes from an fd
  std::vector<int> fds;
};

// Returns nullopt for other calls, and if an argument is unreadable.
std::optional<FileChange> DecodeFileChange(HostPid thread, std::uint64_t nr,
                                           const CallArgs& args);

bool IsUnixSocket(HostPid thread, int fd);

class FileChangeObserver {
 public:
  struct Verdict {
    enum class Action : std::uint8_t {
      kRun,
      kFollow,  // run it, then call After()
      kDefer,   // call Before() again later
      kSkip,    // return `result` without running it
    };
    Action action = Action::kRun;
    std::int64_t result = 0;
    WatchedFds watch{};  // with kRun: from this call on
  };

  virtual ~FileChangeObserver() = default;
  virtual Verdict Before(const FileChange& change) = 0;
  // `result` is unknown if the thread was killed or has another tracer. Returns
  // the fds to watch from now on.
  virtual WatchedFds After(HostPid thread,
                           std::optional<std::int64_t> result) = 0;
  // For connect(2), and for a bind(2) that creates no file.
  virtual Verdict BeforeSocketCall(HostPid /*thread*/, std::uint64_t /*nr*/,
                                   const CallArgs& /*args*/) {
    return {};
  }
  // While the thread still has its files.
  virtual void OnExiting(HostPid thread) = 0;
  // The job may change files unseen from now on.
  virtual void OnUnobservable(const std::string& reason) = 0;
};

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_FILE_CHANGE_H_
