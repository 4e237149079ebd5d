// Forwards the syscalls of one guest thread to home: marshals the arguments
// from guest memory, splits large transfers, and copies the results back.
// Called by AwayCalls; the peer is deputy/calls/call_server.h.
#ifndef SSI_REMOTE_CALLS_FORWARDER_H_
#define SSI_REMOTE_CALLS_FORWARDER_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>

#include "base/clock.h"
#include "base/loop.h"
#include "process/image.h"
#include "process/tracing/remote_access.h"
#include "proto/frame.h"
#include "remote/guest/own_file_access.h"
#include "supervisor/args.h"
#include "supervisor/guest_memory.h"

namespace ssi {

// Progress that a syscall has already made elsewhere.
struct Before {
  std::optional<Nanos> left;  // remaining timeout; overrides the caller's
  std::uint64_t done = 0;     // bytes already transferred
  // The syscall completes one that home has executed, so neither a signal nor a
  // migration may cancel it.
  bool is_follow_up = false;
};

// Owner:      GuestTask. One syscall at a time, since the thread blocks in it.
// Borrows:    the OwnFileAccess.
// Threads:    event loop thread only.
// Invariants: `finish` is called exactly once per syscall, unless the forwarder
//             is destroyed first. It gets a value, -errno, or a restart code if
//             the syscall was cancelled before it had a result.
class Forwarder {
 public:
  using Finish = std::function<void(std::int64_t result)>;
  // May modify an output buffer of a reply before it is copied to the guest.
  using Adjust =
      std::function<void(std::uint8_t argument, std::span<std::byte> bytes)>;

  // Returns how far the guest's clocks lag behind a past reading of home's.
  using Behind = std::function<Nanos(const ClockFloor& home)>;

  // Sends a frame to home. Frames arrive in order and exactly once.
  using Send = std::function<void(
      proto::FrameType type, std::uint16_t flags, std::uint64_t id,
      std::initializer_list<std::span<const std::byte>> parts)>;

  struct Parts {
    Loop& loop;
    const Clock& clock;
    Send send;
    std::unique_ptr<supervisor::GuestMemory> memory;  // the guest's
    HomePid tid;                                      // home tid
    Behind behind;
    OwnFileAccess& own_files;
  };

  explicit Forwarder(Parts parts)
      : loop_(parts.loop),
        tid_(parts.tid),
        send_(std::move(parts.send)),
        memory_(std::move(parts.memory)),
        clock_(parts.clock),
        behind_(std::move(parts.behind)),
        own_files_(parts.own_files),
        catch_up_(parts.loop),
        time_limit_(parts.loop) {}

  // Marshals and sends a syscall. Returns false and sends nothing if its
  // arguments require the process to return home.
  [[nodiscard]] bool Forward(const supervisor::CallRow& row,
                             const CallArgs& args, Finish finish,
                             Adjust adjust = {}, const Before& before = {});
  // Lets the stand-in resume (restart_syscall) a syscall that the departure
  // from home interrupted. For poll, `pending` locates the results.
  void ForwardRestart(const PendingCall& pending, Finish finish);

  // Has home execute one instruction for a stopped thread. `then` gets the
  // reply, which is empty if that failed.
  void ForwardRemoteAccess(
      const RemoteAccess& remote_access, std::span<const std::byte> operands,
      std::function<void(std::span<const std::byte>)> then);

  // Sets the stand-in's signal mask. Finishes when all signals that this
  // unblocks have been offered.
  void ChangeMask(std::uint64_t mask, Finish finish);

  // How long until the guest's monotonic clock shows `time`.
  [[nodiscard]] Nanos Until(Nanos time) const {
    return behind_({time, Nanos(0)});
  }
  // Asks home to interrupt the current syscall. `finish` is still called.
  void Cancel();
  [[nodiscard]] bool Outstanding() const { return static_cast<bool>(finish_); }

  // Handles a kReply frame. Fails with kProtocol if it matches no request.
  Status OnReply(std::uint64_t id, std::span<const std::byte> payload);

  // Returns the last syscall that finished with a restart code, and the
  // remaining timeout with which to reissue it.
  [[nodiscard]] std::optional<PendingCall> TakePending();

  // The progress of the last syscall, if it was a transfer cancelled midway.
  [[nodiscard]] const std::optional<PendingCall>& cut() const { return cut_; }

  [[nodiscard]] std::uint64_t calls() const { return calls_; }

 private:
  // The kind of the outstanding request.
  enum class Kind : std::uint8_t {
    kCall,
    kRestart,
    kMask,
    kUndo,
    kMove,
    kRemoteAccess
  };

  // Sends a request under a new `id_`, which the reply will carry.
  void Ask(proto::FrameType type, std::uint16_t flags,
           std::initializer_list<std::span<const std::byte>> parts);
  void SendRequest(std::uint16_t flags);
  Status TakeCallReply(const supervisor::ReplyView& given);
  Status MakeHere(const supervisor::ReplyView& allowed);
  Status TakeRestartReply(const supervisor::ReplyView& reply);
  void End(std::int64_t result);
  void NoteTimeLeft();
  void RecordPartialTransfer(bool of_file);
  void Undo(const supervisor::UndoHint& undo, std::int64_t result);
  void SendUndo(const char* name, const CallArgs& args, std::int64_t result);
  void BeginFollowUp(Kind kind, const char* name, const CallArgs& args);
  void SendFollowUp();

  Loop& loop_;
  HomePid tid_;
  Send send_;
  std::unique_ptr<supervisor::GuestMemory> memory_;
  const Clock& clock_;
  Behind behind_;
  OwnFileAccess& own_files_;
  Timer catch_up_;
  Timer time_limit_;  // socket timeout of a syscall that began elsewhere
  bool time_is_up_ = false;
  supervisor::CallRequest request_;
  supervisor::CallRequest follow_up_;  // kUndo, kMove
  std::vector<std::byte> adjusted_;
  Finish finish_;
  Adjust adjust_;
  Kind kind_ = Kind::kCall;
  std::span<const std::byte> access_result_;  // kRemoteAccess, during End()
  PendingCall restarting_;                    // kRestart
  std::int64_t undo_result_ = 0;              // kUndo
  // The result of a local access to the guest's own /proc files, in the form of
  // a reply from home. kMove then updates the file position at home.
  supervisor::ReplyView made_;
  std::vector<std::byte> made_bytes_;
  bool of_file_ = false;  // kCall: a later piece of a regular file's transfer
  bool receives_all_ = false;  // kCall: receives from a stream until full
  std::optional<Nanos> limit_;
  Nanos started_{};
  std::optional<PendingCall> pending_;
  bool cancelled_ = false;  // the current syscall
  std::optional<PendingCall> cut_;
  std::uint64_t id_ = 0;
  std::uint64_t calls_ = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_FORWARDER_H_
