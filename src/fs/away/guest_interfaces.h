// Abstract interfaces to a guest's sandbox, process and calling thread. The
// classes in src/remote implement them, so that the remote file handling in
// src/fs does not depend on that directory.
#ifndef SSI_FS_AWAY_GUEST_INTERFACES_H_
#define SSI_FS_AWAY_GUEST_INTERFACES_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/change.h"
#include "proto/frame.h"
#include "supervisor/notifications.h"

namespace ssi {

class ConfinedTree;
class FileServer;
class LocalFiles;
struct MappedFile;
struct MemorySharers;
struct Vma;

// The sandbox, which all guests of a remote job share.
class SandboxInterface {
 public:
  // Returns null if this user may not open /dev/fuse on this node.
  virtual std::shared_ptr<FileServer> Server() = 0;
  virtual Result<UniqueFd> OpenServed(std::uint64_t name) = 0;
  // Null until a guest has needed it.
  std::shared_ptr<const ConfinedTree>& confined_tree() {
    return confined_tree_;
  }
  std::weak_ptr<MemorySharers>& memory_sharers() { return memory_sharers_; }
  // The shared directories in which a guest has opened a file for writing.
  std::set<std::string>& written_directories() { return written_directories_; }
  // Known fast path call sites in a C library: file offset -> syscall number.
  using Library = std::pair<std::string, std::uint64_t>;  // path, local inode
  using CallSites = std::map<std::uint64_t, int>;
  CallSites& CallSitesIn(const Library& library) {
    return call_sites_[library];
  }

 protected:
  SandboxInterface() = default;
  ~SandboxInterface() = default;

 private:
  std::shared_ptr<const ConfinedTree> confined_tree_;
  std::weak_ptr<MemorySharers> memory_sharers_;
  std::set<std::string> written_directories_;
  std::map<Library, CallSites> call_sites_;
};

// The guest process.
class GuestProcessInterface {
 public:
  [[nodiscard]] virtual HostPid pid() const = 0;
  [[nodiscard]] virtual bool HasThread(HostPid thread) const = 0;
  [[nodiscard]] virtual bool HasOneThread() const = 0;
  // Whether RLIMIT_FSIZE is set at home. The local kernel does not enforce it.
  [[nodiscard]] virtual bool IsSizeLimited() const = 0;
  // Whether the process is about to migrate off this node.
  [[nodiscard]] virtual bool IsFreezing() const = 0;

  virtual void Send(
      proto::FrameType type, std::uint64_t id,
      std::initializer_list<std::span<const std::byte>> parts) = 0;
  // Home applies `change` before the next call of any thread.
  virtual void TellHome(const Change& change) = 0;

  // Makes every thread except `spared` stop before it runs again. The filter is
  // tightened at that stop if the FileTable requires it.
  virtual void HoldThreads(HostPid spared) = 0;
  [[nodiscard]] virtual bool IsStill() const = 0;
  virtual void ReleaseThreads() = 0;

  // Injects a system call into a stopped thread.
  virtual Result<std::int64_t> Inject(HostPid thread, std::uint64_t nr,
                                      const CallArgs& args) = 0;
  // Returns null if `vma` does not map a home file.
  [[nodiscard]] virtual const MappedFile* FileOf(const Vma& vma) const = 0;
  [[nodiscard]] virtual std::span<const MappedFile> mapped_files() const = 0;
  virtual void OnMapped(std::uint64_t address, const MappedFile& file) = 0;
  // Lets home close the data files that the process no longer has mapped.
  virtual void ReleaseUnmappedData() = 0;
  // Reports calls that waited for home because this node owns shared memory.
  virtual void OnSlowedByMemory(int calls) = 0;
  // Called when a pending file operation completes other than by a frame.
  virtual void OnFilesReady() = 0;
  // Whether the seccomp filter lets the fast path make path calls.
  [[nodiscard]] virtual bool AllowsPathCalls() const = 0;

  virtual SandboxInterface& sandbox() = 0;
  virtual LocalFiles& local_files() = 0;

 protected:
  GuestProcessInterface() = default;
  ~GuestProcessInterface() = default;
};

// A guest thread that is waiting in a notified call. Each call finishes with
// exactly one of Answer(), ContinueInKernel, SendHome or ComeHome.
class GuestThreadInterface {
 public:
  using Finish = std::function<void(std::int64_t result)>;

  virtual void Answer(std::int64_t result) = 0;
  virtual void ContinueInKernel() = 0;
  // Forwards the call to home in the usual way.
  virtual void SendHome(const Notification& call) = 0;
  virtual void ComeHome(const Notification& call, std::string_view reason) = 0;

  // Has home execute a call for the thread. Returns false if it cannot be sent.
  [[nodiscard]] virtual bool Ask(int nr, const CallArgs& args,
                                 Finish finish) = 0;
  // Home applies `change` before this thread's next call.
  virtual void Tell(const Change& change) = 0;
  virtual Status AddFd(int fd, int at) = 0;
  // Requests a ptrace stop right after the call, or instead of it.
  virtual void RequestStop() = 0;
  // Whether a stop has interrupted the notification, so that only Answer()
  // works.
  [[nodiscard]] virtual bool IsTorn() const = 0;
  // Whether the call continues a write that was cut short on another node.
  [[nodiscard]] virtual bool IsResumedWrite() const = 0;

  // Counts a call that did not wait for home, for --stats.
  enum class Made : std::uint8_t { kHere, kWriteBehind };
  virtual void Count(const Notification& call, Made made) = 0;

 protected:
  GuestThreadInterface() = default;
  ~GuestThreadInterface() = default;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_GUEST_INTERFACES_H_
