// Enforces a guest's AccessOrder: sends fences to home, and tracks the accesses
// that the supervisor does not see. FileCalls consults it before each local
// call; Guest reports stops, mappings and shared memory.
#ifndef SSI_FS_ORDER_FENCES_H_
#define SSI_FS_ORDER_FENCES_H_

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>

#include "fs/away/guest_interfaces.h"
#include "fs/fast_path/write_ring.h"
#include "fs/file_table.h"
#include "fs/order/access_order.h"
#include "fs/shared/shared_directories.h"

namespace ssi {

class Fences;

// The guests of a remote job that share memory which their node owns. What one
// of them acquires, all may know.
struct MemorySharers {
  std::set<Fences*> members;
  bool has_acquired = false;  // until the last member leaves
};

// Untrapped accesses have these sources:
//
//   an fd that the filter lets through    until the filter is tightened
//   a read continued in the kernel        until its thread is seen again
//   a mapping of a file in a channel      until it is unmapped
//   memory that this node owns            until it returns home
//
// Each is cheap to keep and costly to end, so it ends only once it has made
// many calls wait.
//
// Owner:   the guest's RemoteFiles.
// Threads: event loop thread only.
class Fences {
 public:
  struct Parts {
    Loop& loop;
    GuestProcessInterface& guest;
    const SharedDirectories& directories;
    FileTable& table;
    AccessOrder& order;
    WriteRing& ring;
  };
  explicit Fences(Parts parts) : parts_(parts) {}
  ~Fences() { LeaveSharers(); }
  Fences(const Fences&) = delete;
  Fences& operator=(const Fences&) = delete;

  // ---- fences ----
  using Then = std::function<void(AccessOrder::Cache)>;
  // Calls `then` after a fence for the call `nr`, if `thread` still exists.
  void Await(HostPid thread, int nr, Then then);
  void OnReply(AccessOrder::Cache cache);
  [[nodiscard]] bool IsBusy() const { return !sent_.empty(); }

  // ---- calls ----
  [[nodiscard]] bool HasChannels() const;
  // While DFSA is suspended, no call may acquire.
  [[nodiscard]] bool IsSuspended() const { return is_suspended_; }
  void SetSuspended(bool is_suspended);
  // Returns false if the filter must first trap cached reads. The call is then
  // to be restarted.
  [[nodiscard]] bool MayAcquire();
  void OnAcquired();
  // Records an acquire that `thread` is about to make in the kernel.
  void BeginAcquire(HostPid thread);
  // Records that the thread's last call is over.
  void OnThreadSeen(HostPid thread);
  // Counts a call that waits because of the untrapped accesses of this kind.
  // Returns true if all threads should stop once, which ends some of them.
  [[nodiscard]] bool CountWait(AccessEffects cause);

  // ---- sources of untrapped accesses ----
  void OnLetThrough(std::span<const int> fds);
  // Call when the process has mapped or unmapped a file.
  void OnMappingsChanged();
  // `mapped` describes shared memory that both nodes map.
  void OnSharedMemory(AccessEffects mapped, bool is_owned_here);
  // From now on other guests may access the process's private memory.
  void ExposeMemory();
  // The parent resumes before home has seen the child's last frame.
  void OnVforkChild();
  // Whether the fence that must precede the use of such memory is complete.
  [[nodiscard]] bool MayShareMemory() const {
    return sharing_ != Sharing::kDraining;
  }
  // Call when a thread has stopped or waits in a notified call.
  void OnThreadQuiescent();
  // Call before a directory is used: the node may have found it only now.
  void Update();

 private:
  enum class Sharing : std::uint8_t { kNone, kDraining, kDrained };
  struct Sent {
    AccessOrder::Fence fence;
    HostPid thread{};
    Then then;
  };

  void Publish();
  [[nodiscard]] AccessEffects OwnUntrapped() const;
  bool TrapFds(AccessEffects effects);
  void JoinSharers();
  void LeaveSharers();
  void TellSharers();
  void Drain();

  Parts parts_;
  std::deque<Sent> sent_;
  std::map<int, AccessEffects> let_through_;  // by fd
  std::set<HostPid> acquiring_;
  AccessEffects of_mapped_files_;
  AccessEffects of_shared_memory_;
  AccessEffects of_vfork_;
  Sharing sharing_ = Sharing::kNone;
  std::shared_ptr<MemorySharers> sharers_;  // null in Sharing::kNone
  bool is_exposed_ = false;
  bool is_suspended_ = false;
  int waits_ = 0;  // in the current burst
  int patience_ = 16;
  std::chrono::steady_clock::time_point last_wait_;
};

}  // namespace ssi

#endif  // SSI_FS_ORDER_FENCES_H_
