// In-process fast path for file system calls. Patches libc's syscall sites to
// jump to a handler (handler.cc) that is mapped into the guest, which avoids
// the cost of a seccomp notification. This is the supervisor's side; it uses
// ptrace and /proc/PID/mem, and is driven by FileCalls and Guest.
#ifndef SSI_FS_FAST_PATH_FAST_PATH_H_
#define SSI_FS_FAST_PATH_FAST_PATH_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "fs/away/guest_interfaces.h"
#include "fs/fast_path/shared_page.h"
#include "fs/fast_path/syscall_patcher.h"
#include "process/tracing/tracee.h"

namespace ssi {

// The handler executes the calls that need neither home nor the supervisor,
// based on a page that it shares with the supervisor. It uses the one `syscall`
// instruction at which the filter allows them (supervisor/file_filter.h). Other
// calls fall back to the program's own `syscall` and are notified.
//
//   kUnwanted ──enough calls──> kToMap ──a stop──> kOpen <──vfork──> kVforked
//
// A child starts in kUnwanted with the inherited handler disabled; a vfork
// child starts in kNone.
//
// A call site is patched once a call from it has been notified, in this guest
// or in another guest of the remote job. The program sees none of this: a
// thread is unwound out of the handler at every stop, and the patches are
// undone before a migration.
//
// Owner:      the guest's RemoteFiles.
// Threads:    tracer thread only.
// Invariants: a program that corrupts the page or the code harms only itself.
class FastPath {
 public:
  static constexpr std::uint64_t kSize =
      SSI_FAST_PATH_CODE_SIZE + (sizeof(fast_path::Page) + 4095) / 4096 * 4096;

  // `on_open` is called once the shared page exists.
  FastPath(GuestProcessInterface& guest,
           std::function<void(fast_path::Page&)> on_open)
      : guest_(guest), on_open_(std::move(on_open)) {}

  // Sets the handler's address. Without this call the fast path stays off.
  void PlaceAt(RemoteAddr code);
  // Maps the handler's address range through a stopped thread, so that the
  // program cannot put code where the filter lets calls pass.
  Status Reserve(HostPid thread);
  [[nodiscard]] fast_path::Page* page() const { return page_.get(); }
  [[nodiscard]] std::vector<MemoryRun> RuntimeRanges() const;

  // Counts a notified call that the fast path could have handled. `cost` is in
  // notifications.
  void CountMissed(int cost = 1) { missed_ += cost; }
  // OnNotified sees each call first. Unless it returns kNothing, the call must
  // be restarted after this thread, or all threads, have stopped.
  enum class Next : std::uint8_t { kNothing, kStops, kStopAllThreads };
  Next OnNotified(const Notification& call, GuestThreadInterface& thread);
  // Whether a call in a seccomp stop should be notified, to get its site
  // patched.
  [[nodiscard]] bool WantsToSee(const Notification& call) const;
  // Called at a stop in which calls can be injected.
  void OnStopped(HostPid thread);
  // Patches the queued call sites. No thread may be running.
  void PatchWaiting();
  // Unwinds a thread out of the handler or a trampoline, at a stop in the
  // kernel's signal path. Returns true if the thread was in such code.
  bool Leave(const Tracee& thread);
  // Removes all patches. Call before the process's memory is captured.
  void Undo();

  // Caches the result of a call without arguments, for all threads.
  void CacheResult(int nr, std::int64_t answer);
  void ClearCachedResults();
  void ReportCallCounts(
      const std::function<void(int nr, GuestThreadInterface::Made,
                               std::uint64_t count)>& count) const;

  struct Inherited {
    RemoteAddr code{};
    std::uint64_t mapped = 0;
    fast_path::SyscallPatcher patcher;
    std::shared_ptr<const int>
        vfork_token;  // held while vfork shares the memory
  };
  Inherited ForChild(bool shares_memory);
  void Inherit(Inherited inherited);

 private:
  enum class State : std::uint8_t { kNone, kUnwanted, kToMap, kOpen, kVforked };
  Next BeginToMap(GuestThreadInterface& thread);
  Status Map(HostPid thread);
  Status MapAt(HostPid thread, const CallArgs& args);
  void SetOpen(bool open) const;
  Next ConsiderCallSite(const Notification& call);
  bool QueueCallSite(std::uint64_t call, int nr);
  void MapTrampolines(HostPid thread, std::uint64_t call);

  GuestProcessInterface& guest_;
  std::function<void(fast_path::Page&)> on_open_;
  State state_ = State::kNone;
  RemoteAddr code_{};
  std::uint64_t mapped_ = 0;  // bytes mapped at code_
  std::shared_ptr<fast_path::Page> page_;
  std::shared_ptr<fast_path::Page> new_page_;  // only in kToMap
  std::shared_ptr<const int> vfork_token_;
  int missed_ = 0;
  fast_path::SyscallPatcher patcher_;
  std::map<std::uint64_t, int> seen_;     // call site -> notification count
  std::map<std::uint64_t, int> waiting_;  // sites to patch -> syscall number
};

}  // namespace ssi

#endif  // SSI_FS_FAST_PATH_FAST_PATH_H_
