// Dispatches one guest thread's system calls on files, which arrive as seccomp
// user notifications. Each call runs locally, at home, or on both nodes.
// AwayCalls passes every notified call through here first.
#ifndef SSI_FS_AWAY_FILE_CALLS_H_
#define SSI_FS_AWAY_FILE_CALLS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "base/loop.h"
#include "base/worker_threads.h"
#include "fs/away/guest_interfaces.h"
#include "fs/away/path_calls.h"
#include "fs/away/remote_files.h"
#include "supervisor/file_use.h"

namespace ssi {

// The route depends on the call's FileUse in the call table
// (supervisor/file_use.h) and on the state of its fd (fs/file_table.h).
//
// Owner:   the thread's AwayCalls.
// Threads: event loop thread only.
class FileCalls {
 public:
  FileCalls(Loop& loop, RemoteFiles& files, GuestThreadInterface& thread)
      : files_(files), table_(files.table()), thread_(thread), workers_(loop) {}
  ~FileCalls();
  FileCalls(const FileCalls&) = delete;
  FileCalls& operator=(const FileCalls&) = delete;
  FileCalls(FileCalls&&) = delete;
  FileCalls& operator=(FileCalls&&) = delete;

  // First step for every call. Returns true if the call will be restarted so
  // that the fast path can be set up.
  bool WaitsForFastPath(const Notification& call);
  // Second step. Returns false if the call needs no special handling.
  bool Take(const Notification& call);
  // Passes the call to FileMapper::Begin.
  void Map(const Notification& call);
  // Answers a call that Take() declined and home has executed.
  void OnHomeResult(std::int64_t result);
  // Decides on a data call in a seccomp stop (FileTable::IsTraced). Returns
  // false if it must be notified instead.
  bool MayRunTraced(const Notification& call);
  // A signal handler may acquire between a fence and the restarted call.
  void BeforeSignal() { traced_ = Traced::kNo; }

 private:
  using Finish = GuestThreadInterface::Finish;
  // A traced call on a local fd that is notified instead is then restarted.
  enum class Traced : std::uint8_t { kNo, kToNotify, kNotified, kCleared };

  void Follow(const Notification& call);
  [[nodiscard]] std::optional<FileTable::Selection> FilesToReturn() const;
  bool Route();
  bool OnDeferred();
  // These hold for deferred opens too.
  [[nodiscard]] bool IsLocal(int fd) const;
  [[nodiscard]] bool IsInMount(int fd) const;
  [[nodiscard]] FileTable::Opened OpenedOf(int fd) const;
  void RestartWhenAllStopped(HostPid thread);
  void SendHome();
  void ExecuteLocally();
  void Ask(Finish finish);
  void Leave(FileTable::Selection some, std::int64_t result);
  void SendOffset(int fd);
  void SendAwaitedOffsets(int first, int last);
  void SendOffsetForFdinfo();

  bool WaitsForOrder(AccessEffects effects);
  void ExecuteInOrder();
  [[nodiscard]] AccessEffects EffectsOfDataCall(const Notification& call) const;
  [[nodiscard]] AccessEffects EffectsOfPathCall(const PathCall& call) const;
  void AnswerAfterFence(std::int64_t result);

  bool OnData();
  [[nodiscard]] bool IsWorthReturningHome() const;
  bool TryWriteBehind();
  [[nodiscard]] bool MayMoveLocally() const;
  bool OnMove();
  void FetchOffset(int fd, std::int64_t result);

  void AnswerHere(std::int64_t result);
  bool OnList();
  bool OnFlags();
  bool OnControl();
  bool OnFdFlags();
  bool OnClone();

  [[nodiscard]] bool WaitsForFilter(int first, int last);
  [[nodiscard]] bool CanCloseAsync() const;
  bool OnClose();
  void OnClosed(const std::vector<int>& had, std::int64_t result);
  bool OnCopy();
  void OnCopied(int copy);
  [[nodiscard]] bool Put(const FileTable::Opened& opened, int fd);
  void OnOpened(std::int64_t result);
  void OpenOffered(const SharedFile& file,
                   std::function<void(FileTable::Opened)> then);

  bool RequestPathState();
  void InstallDirectories();
  void BeforeOpen();
  bool OnPathCall();
  bool DeliverPathResult(RemoteAddr to, AccessEffects effects,
                         const std::optional<PathCall::Made>& made);

  RemoteFiles& files_;
  FileTable& table_;
  GuestThreadInterface& thread_;
  // The current or most recent call.
  Notification call_;
  supervisor::FileCall file_call_;
  Traced traced_ = Traced::kNo;
  bool is_fenced_ = false;          // a fence has been made for this call
  AccessOrder::Fence before_open_;  // the accesses that precede an open at home
  bool has_pending_close_ = false;  // home may not have executed it yet
  WorkerThreads workers_;           // for work that may block on a file server
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_FILE_CALLS_H_
