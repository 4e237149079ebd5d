// Marshalling of forwarded system calls, driven only by the call table. The
// remote Forwarder copies arguments out of guest memory and results back;
// home's CallServer places them in the window that it shares with the agent.
//
// On the remote node, in order:
//
//   MarshalIn     guest memory -> CallRequest             (then it is sent)
//   MarshalOut    reply -> guest memory, final result
//   MarshalNext   while MarshalOut sets `more`
//
// At home:
//
//   LayOut        request -> window, number and registers  (then it is called)
//   Collect       window and result -> CallReply
//
// Home's kernel judges bad pointers and lengths, so errors keep their native
// precedence. An unreadable input is sent as a pointer that faults at home too
// (kPoison, kUnmapped), and NULL stays NULL. A partly readable write buffer is
// sent as its readable prefix, which gives a short write, as it would natively.
// An unwritable output is detected only after the call. The result is then
// -EFAULT (for a read, the bytes before the fault), and UndoHint says what home
// must undo.
#ifndef SSI_SUPERVISOR_ARGS_H_
#define SSI_SUPERVISOR_ARGS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "supervisor/call_payload.h"
#include "supervisor/call_table.h"
#include "supervisor/guest_memory.h"

namespace ssi::supervisor {

// ---- remote side ------------------------------------------------------------

// Fills `request` for a call that IsForwarded. Reads each byte of guest memory
// once. Never fails: home's kernel rejects unreadable arguments.
void MarshalIn(const CallRow& row, const CallArgs& args, GuestMemory& memory,
               CallRequest& request);

// Refines the class once the arguments have been read. sched_setattr with a
// real-time policy and socket options with nested pointers come home; all other
// calls keep their class.
CallClass ReclassifyMarshalled(const CallRequest& request,
                               CallClass call_class);

// Effects that home should undo because the guest cannot receive the output.
struct UndoHint {
  std::int64_t seek_back = 0;  // lseek(fd, -seek_back, SEEK_CUR), if seekable
  std::vector<int> close{};    // new fds that the guest never learns of
  int timer = -1;              // likewise, a new timer
  [[nodiscard]] bool Any() const {
    return seek_back != 0 || !close.empty() || timer >= 0;
  }
  friend bool operator==(const UndoHint&, const UndoHint&) = default;
};

struct CallResult {
  std::int64_t value = 0;  // for rax, unless `more`
  bool more = false;       // another piece follows (MarshalNext)
  UndoHint undo{};
};

// Fails with kProtocol, and writes nothing, if the reply does not match the
// request.
Result<CallResult> MarshalOut(CallRequest& request, const ReplyView& reply,
                              GuestMemory& memory);

// Prepares the next piece of a large read or write. Returns false if the
// guest's memory ends here; the call then finishes with MarshalOut's last
// value.
bool MarshalNext(CallRequest& request, GuestMemory& memory);

// ---- home ------------------------------------------------------------------

// A call that is ready to execute, with its buffers in the window.
struct LaidOutCall {
  int nr = -1;
  CallArgs args{};
  const CallRow* row = nullptr;
  std::uint8_t buffer_count = 0;
  std::array<BufferEntry, kMaxBuffers> buffers{};
  std::array<std::uint32_t, kMaxBuffers> offsets{};  // in the window
  std::array<OutRule, kMaxBuffers> rules{};
  std::array<std::uint32_t, kMaxBuffers> units{};
  // Offset of the message headers in the window; 0 if there are none.
  std::uint32_t message_headers = 0;
  // The data is one piece of a larger send, which is valid only on a stream.
  bool needs_stream = false;
};

// Validates `request` against the table and places it in `window`, which the
// executing process maps at `address`. Fails with kProtocol for a call that is
// not forwarded, a pointer that is not NULL, a bad-pointer marker or a buffer,
// or a length that disagrees with the table. Fails with kInvalid if the window
// is too small (kMaxWindow always suffices).
//
// Every pointer in the result's `args` is NULL, bad, or points to a part of the
// window that is large enough for any access by the kernel.
Result<LaidOutCall> LayOut(const RequestView& request,
                           std::span<std::byte> window, RemoteAddr address);

// Home's reply to a call that turns out to target the caller's own memory, and
// so must run on the remote node. No real call has this result.
inline constexpr std::int64_t kExecuteRemotely = -4096;

// Builds the reply, with spans into the window. `flags` may include
// kRegularFile, which matters only if a read filled its whole buffer.
void Collect(const LaidOutCall& call, std::int64_t result,
             std::span<std::byte> window, std::uint8_t flags, CallReply& reply);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_ARGS_H_
