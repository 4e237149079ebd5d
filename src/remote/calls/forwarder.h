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

// What was done of a call elsewhere.
struct Before {
  std::optional<Nanos> left;  // its time limit, instead of the caller's
  std::uint64_t done = 0;     // bytes of a transfer
  // It completes a call that home has made, so no signal or move may cancel it.
  bool is_sequel = false;
};

// Sends the calls of one thread of a guest home and brings back their results.
//
// Owner:      the remote; one call at a time (the thread waits for it).
// Borrows:    what reads and writes the files about its own memory.
// Threads:    the loop's.
// Invariants: `finish` comes exactly once for each call, unless the forwarder
//             is destroyed first; with a value, -errno, or a restart code when
//             the call was cancelled before it had a result.
class Forwarder {
 public:
  using Finish = std::function<void(std::int64_t result)>;
  // May change the bytes of an output buffer of a reply before they go to the
  // guest: argument, and its bytes.
  using Adjust =
      std::function<void(std::uint8_t argument, std::span<std::byte> bytes)>;

  // How far the guest's clocks are behind home's of a moment that is over.
  using Behind = std::function<Nanos(const ClockFloor& home)>;

  // Puts a frame on its way home, where all come in this order, each once.
  using Send = std::function<void(
      proto::FrameType type, std::uint16_t flags, std::uint64_t id,
      std::initializer_list<std::span<const std::byte>> parts)>;

  struct Parts {
    Loop& loop;
    const Clock& clock;
    Send send;
    std::unique_ptr<supervisor::GuestMemory> memory;  // the guest's
    HomePid tid;  // the thread's number at home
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

  // Marshals and sends. False, and nothing was sent, where the arguments turn
  // out to be such that the call must come home.
  [[nodiscard]] bool Forward(const supervisor::CallRow& row,
                             const CallArgs& args, Finish finish,
                             Adjust adjust = {}, const Before& before = {});
  // Lets the stand-in finish a call that was interrupted at home when the
  // process left (restart_syscall). Of a poll, `pending` says where the
  // results go.
  void ForwardRestart(const PendingCall& pending, Finish finish);

  // Of a thread that is stopped. Nothing comes back where home could not.
  void ForwardRemoteAccess(
      const RemoteAccess& remote_access,
      std::function<void(const std::optional<RemoteAccess::State>&)> then);

  // Sets the stand-in's signal mask; finishes when all that becomes deliverable
  // by that has been offered.
  void ChangeMask(std::uint64_t mask, Finish finish);

  // How long until the guest's monotonic clock shows `time`.
  [[nodiscard]] Nanos Until(Nanos time) const {
    return behind_({time, Nanos(0)});
  }
  // Asks home to interrupt the call that is under way. Its finish comes as
  // for any other.
  void Cancel();
  [[nodiscard]] bool Outstanding() const { return static_cast<bool>(finish_); }

  // A kReply frame. kProtocol for one that fits nothing.
  Status OnReply(std::uint64_t id, std::span<const std::byte> payload);

  // Of the call that finished last with a restart code: with how much of its
  // time limit left it must be issued again.
  [[nodiscard]] std::optional<PendingCall> TakePending();

  // Of the call that finished last: a transfer, and how much of it was done
  // when it was cancelled.
  [[nodiscard]] const std::optional<PendingCall>& cut() const { return cut_; }

  [[nodiscard]] std::uint64_t calls() const { return calls_; }

 private:
  // What the reply to come belongs to.
  enum class Kind : std::uint8_t {
    kCall,
    kRestart,
    kMask,
    kUndo,
    kMove,
    kRemoteAccess
  };

  // Sends what home answers; the reply has the new id_.
  void Ask(proto::FrameType type, std::uint16_t flags,
           std::initializer_list<std::span<const std::byte>> parts);
  void SendRequest(std::uint16_t flags);
  Status TakeCallReply(const supervisor::ReplyView& given);
  Status MakeHere(const supervisor::ReplyView& allowed);
  Status TakeRestartReply(const supervisor::ReplyView& reply);
  void End(std::int64_t result);
  void NoteTimeLeft();
  void NoteCut(bool of_file);
  void Undo(const supervisor::UndoHint& undo, std::int64_t result);
  void SendUndo(const char* name, const CallArgs& args, std::int64_t result);
  void BeginFurther(Kind kind, const char* name, const CallArgs& args);
  void SendFurther();

  Loop& loop_;
  HomePid tid_;
  Send send_;
  std::unique_ptr<supervisor::GuestMemory> memory_;
  const Clock& clock_;
  Behind behind_;
  OwnFileAccess& own_files_;
  Timer catch_up_;
  Timer time_limit_;  // of a socket, for a call that began elsewhere
  bool time_is_up_ = false;
  supervisor::CallRequest request_;
  supervisor::CallRequest further_;  // kUndo, kMove
  std::vector<std::byte> adjusted_;
  Finish finish_;
  Adjust adjust_;
  Kind kind_ = Kind::kCall;
  std::optional<RemoteAccess::State> touched_;  // kRemoteAccess
  PendingCall restarting_;               // kRestart
  std::int64_t undo_result_ = 0;         // kUndo
  // A read or write of the guest's own memory, made here, in the form of a
  // reply from home. kMove: its descriptor's position follows.
  supervisor::ReplyView made_;
  std::vector<std::byte> made_bytes_;
  bool of_file_ = false;  // kCall: a later piece of a regular file's transfer
  bool receives_all_ = false;  // kCall: from a stream
  std::optional<Nanos> limit_;
  Nanos started_{};
  std::optional<PendingCall> pending_;
  bool cancelled_ = false;  // the call under way
  std::optional<PendingCall> cut_;
  std::uint64_t id_ = 0;
  std::uint64_t calls_ = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_FORWARDER_H_
