#ifndef SSI_FILES_FAST_PATH_FAST_PATH_H_
#define SSI_FILES_FAST_PATH_FAST_PATH_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "files/away/ties.h"
#include "files/fast_path/syscall_patcher.h"
#include "files/fast_path/shared_page.h"
#include "process/tracing/tracee.h"

namespace ssi {

// Calls in place: code of ours in a guest, to which the places of its C library
// lead that make calls on files. It makes those that need nobody else, by what
// a page says that it shares with the supervisor, at the one `syscall` that the
// filter lets them through at (supervisor/file_filter.h). All others it leaves
// to the program's own `syscall`, where they are notified.
//
//   kUnwanted ──enough calls──> kToMap ──a stop──> kOpen <──vfork──> kLeased
//       a child begins here, with its parent's code shut; that of vfork: kNone
//
// A place is patched when a call from it has been notified, in this guest or in
// another one of the camp. The program never sees any of it: a thread is taken
// out at each stop, and the places are its own again before it moves.
//
// Owner:      the guest's AwayFiles.
// Threads:    the tracer's.
// Invariants: what the program does to page or code harms only itself.
class FastPath {
 public:
  static constexpr std::uint64_t kSize =
      SSI_FAST_PATH_CODE_SIZE + (sizeof(fast_path::Page) + 4095) / 4096 * 4096;

  // `on_open`: there is a page from now on.
  FastPath(FileHolder& guest, std::function<void(fast_path::Page&)> on_open)
      : guest_(guest), on_open_(std::move(on_open)) {}

  // Where it may be; without this there is none.
  void PlaceAt(RemoteAddr code);
  // Maps its pages, by a stopped thread, so that the program cannot put code
  // where the filter lets calls pass.
  Status Reserve(HostPid thread);
  [[nodiscard]] fast_path::Page* page() const { return page_.get(); }
  [[nodiscard]] std::vector<MemoryRun> NotOfProgram() const;

  // A call was notified that it could have made, for so many notifications.
  void CountMissed(int cost = 1) { missed_ += cost; }
  // Sees each call first. But for kNothing that is to be made again: behind a
  // stop, or once all threads have stood still.
  enum class Next : std::uint8_t { kNothing, kStops, kAllStandStill };
  Next OnNotified(const Notification& call, FileCaller& thread);
  // In a stop in which calls can be injected.
  void OnStopped(HostPid thread);
  // No thread runs.
  void PatchWaiting();
  // In a stop in the signal path. True where it was in code of ours.
  bool Leave(const Tracee& thread);
  // Before its memory is read.
  void Undo();

  // What a call without arguments gives in each thread.
  void Know(int number, std::int64_t answer);
  void ForgetAnswers();
  void CountMade(const std::function<void(int number, FileCaller::Made,
                                          std::uint64_t count)>& count) const;

  struct Inherited {
    RemoteAddr code{};
    std::uint64_t mapped = 0;
    fast_path::SyscallPatcher places;
    std::shared_ptr<const int> loan;  // of the memory, by vfork
  };
  Inherited ForChild(bool shares_memory);
  void Inherit(Inherited inherited);

 private:
  enum class State : std::uint8_t { kNone, kUnwanted, kToMap, kOpen, kLeased };
  Next BeginToMap(FileCaller& thread);
  Status Map(HostPid thread);
  Status MapAt(HostPid thread, const CallArgs& args);
  void SetOpen(bool open) const;
  Next LookAtPlace(const Notification& call);
  bool WantPlace(std::uint64_t call, int number);
  void MapTrampolines(HostPid thread, std::uint64_t call);

  FileHolder& guest_;
  std::function<void(fast_path::Page&)> on_open_;
  State state_ = State::kNone;
  RemoteAddr code_{};
  std::uint64_t mapped_ = 0;  // from there on
  std::shared_ptr<fast_path::Page> page_;
  std::shared_ptr<fast_path::Page> new_page_;  // kToMap
  std::shared_ptr<const int> loan_;
  int missed_ = 0;
  fast_path::SyscallPatcher places_;
  std::map<std::uint64_t, int> seen_;     // `syscall`s, and how often
  std::map<std::uint64_t, int> waiting_;  // to be patched, with their calls
};

}  // namespace ssi

#endif  // SSI_FILES_FAST_PATH_FAST_PATH_H_
