// The system call table. One row per x86-64 call says where the call runs when
// the process is remote, and describes its arguments. The seccomp filter, the
// forwarder, home's call server, the documentation and the tests all derive
// from it.
//
// To add a system call or change its handling:
// 1. Put its row in the matching file in calls/, in numeric order: number,
//    kernel name, class, arguments, note. If the class depends on the
//    arguments, add a list of ArgRules; the filter and ClassOf both follow it.
// 2. If no ArgKind describes an argument, add a kind to arg.h, read it in
//    marshal_in.cc, and validate and place it in lay_out.cc.
// 3. ioctl requests, prctl options, and fcntl and quota commands have their own
//    tables (calls/ioctls.h, calls/prctls.h, option_args.cc).
// 4. If the call has a timeout, set its Timeout. If it takes an fd or a path,
//    set its FileUse (file_use.h), and its AtForm if it has one.
// 5. Update the row count and the come-home lists in
//    test/unit/supervisor/call_table_test.cc, and add a round trip against the
//    kernel to a round_trip_*_test.cc.
// 6. Describe any difference that a program can observe in the note;
//    docs/reference/system-calls.md is rendered from the rows (table_docs.h).
// 7. If the wire format changes, increment kPayloadVersion (call_payload.h).
#ifndef SSI_SUPERVISOR_CALL_TABLE_H_
#define SSI_SUPERVISOR_CALL_TABLE_H_

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "supervisor/arg.h"
#include "supervisor/at_form.h"
#include "supervisor/file_use.h"

namespace ssi::supervisor {

// How a call of a remote process is handled.
enum class CallClass : std::uint8_t {
  kLocal,       // native; if notified anyway, answered with CONTINUE
  kLocalTold,   // notified + CONTINUE, then reported to home in order
  kBoth,        // at home and on the remote node, in one step
  kHome,        // forwarded and executed at home
  kHomeKnown,   // answered from cached state, else forwarded
  kSharedFile,  // native on a file that both nodes see; rows say kHome
  kLife,        // lifecycle call; both nodes act together
  kComeHome,    // the process migrates home, then the call runs there
  kAdapted,     // trapped, then run locally with modified arguments
};

// Extra handling that the forwarder must apply in addition to the class.
enum class Special : std::uint8_t {
  kNone,
  kMapFile,       // private file mapping of data fetched from home
  kRemap,         // mremap: a file mapping that grows needs more bytes
  kCpuTime,       // the sum of the CPU time used on both nodes
  kDumpable,      // recorded, and applied when the process is back at home
  kRestart,       // issue the interrupted call again
  kSignalMask,    // rt_sigprocmask
  kSignalAction,  // rt_sigaction
  kSignalReturn,  // rt_sigreturn: the mask is in the frame
  kSleep,         // the start time is recorded, to compute the time left
  kUmask,
  kLimits,
  kPriority,
  kCredentials,  // no remote action: the sandbox has its own credentials
  kName,
  kNoNewPrivs,
  kPersonality,
  kTimer,      // the remote CPU time is reported first
  kOwnMemory,  // local for the caller's own memory, otherwise at home
};

// Whether a call that brings the process home could be supported remotely
// later.
enum class ComesHome : std::uint8_t { kNot, kForNow, kPermanent };

enum RowFlags : std::uint32_t {
  kNoFlags = 0,
  kPositioned = 1U << 0,     // argument 3 is the file offset
  kConsumes = 1U << 1,       // a read that moves the offset: can be undone
  kCreatesFd = 1U << 2,      // the result is a new descriptor
  kCreatesFdPair = 1U << 3,  // outputs two new descriptors
  kTemporaryMask = 1U << 4,  // sets a signal mask while it waits
  kEintrAtFreeze = 1U << 5,  // may fail with EINTR after a freeze (signal(7))
  kOwnPid = 1U << 6,         // argument 0 = own pid is the same as 0
  kUnimplemented = 1U << 7,  // ENOSYS on every x86-64 kernel
  kPositionMinusOne = 1U << 8,  // offset -1 means the current offset
  // Accesses another process's memory. A full piece is followed by the next, at
  // the addresses given by the iovecs in argument 3.
  kWholePieces = 1U << 9,
  kCreatesTimer = 1U << 10,  // argument 2 receives the timer id
  // The fast path handler executes it natively. Any guest can therefore use it
  // on its local fds (file_filter.h).
  kOnFastPath = 1U << 11,
  // The remote node caches the result: the user and group ids, which only the
  // process can change. A parent at home may set its process group and session.
  kResultCached = 1U << 12,
};

// The timeout argument of a blocking call (supervisor/waits/timeouts.h).
struct Timeout {
  enum Unit : std::uint8_t {
    kNone,
    kMillis,    // an int; negative: no limit
    kTimeval,   // a pointer; NULL: no limit
    kTimespec,  // the same
  };
  Unit unit = kNone;
  std::uint8_t arg = 0;
  // After a stop the kernel continues the call by restart_syscall(2).
  bool has_restart_block = false;
  std::uint8_t remaining = 0;  // if not 0, the argument that gets the time left
};

// A rule that selects the class by an argument. The first matching rule wins;
// if none matches, the row's own class applies. Values are compared in their
// low 32 bits, since the kernel ignores the rest for every argument tested
// here.
struct ArgRule {
  enum class Test : std::uint8_t { kMasked, kIsNull };
  Test test = Test::kMasked;
  std::uint8_t arg = 0;
  std::uint32_t mask = 0xffffffff;
  std::uint32_t value = 0;
  CallClass call_class = CallClass::kLocal;
  Special special = Special::kNone;
  ComesHome comes_home = ComesHome::kNot;
  std::string_view note{};
};

struct CallRow {
  int nr = -1;
  std::string_view name{};
  CallClass call_class = CallClass::kComeHome;
  std::array<Arg, 6> args{};
  std::string_view note{};  // remote differences, or why it comes home
  Special special = Special::kNone;
  ComesHome comes_home = ComesHome::kNot;
  std::uint32_t flags = kNoFlags;
  std::span<const ArgRule> rules{};
  FileUse files = FileUse::kNone;
  Timeout timeout{};

  // Chainable setters, so that a row fits on one line.
  [[nodiscard]] constexpr CallRow With(Special value) const {
    CallRow row = *this;
    row.special = value;
    return row;
  }
  [[nodiscard]] constexpr CallRow With(RowFlags value) const {
    CallRow row = *this;
    row.flags |= value;
    return row;
  }
  [[nodiscard]] constexpr CallRow With(std::span<const ArgRule> value) const {
    CallRow row = *this;
    row.rules = value;
    return row;
  }
  [[nodiscard]] constexpr CallRow With(FileUse value) const {
    CallRow row = *this;
    row.files = value;
    return row;
  }
  [[nodiscard]] constexpr CallRow With(Timeout value) const {
    CallRow row = *this;
    row.timeout = value;
    return row;
  }
  [[nodiscard]] constexpr bool Has(RowFlags flag) const {
    return (flags & flag) != 0;
  }
};

// Every row, in number order.
std::span<const CallRow> AllCalls();
std::span<const AtForm, AtForm::kCount> AllAtForms();

// Returns the row for a syscall number, or nullptr if no x86-64 kernel up to
// 7.0 has it (337-423, above 471, negative, x32).
const CallRow* FindCall(int nr);
const CallRow* FindCall(std::string_view name);

// The handling chosen for one call.
struct Decision {
  const CallRow* row = nullptr;  // nullptr: unknown number
  CallClass call_class = CallClass::kComeHome;
  Special special = Special::kNone;
  ComesHome comes_home = ComesHome::kPermanent;
  std::string_view note{};
};

// Classifies a call exactly as the filter does. `self` is the caller's pid, or
// 0 if unknown; a pid argument equal to it is treated like 0.
Decision Decide(int nr, const CallArgs& args, HomePid self = HomePid{0});
inline CallClass ClassOf(int nr, const CallArgs& args,
                         HomePid self = HomePid{0}) {
  return Decide(nr, args, self).call_class;
}

// Returns the ioctl request or prctl option if the call comes home because the
// table lacks it.
std::optional<std::uint32_t> UnknownOption(const Decision& decision,
                                           const CallArgs& args);
// Formats the reason why a call comes home, including any unknown option.
std::string ReasonOf(std::string_view note,
                     std::optional<std::uint32_t> unknown_option);

// Whether home executes such a call from a CallRequest. The home side refuses
// all others, whatever a peer sends.
bool IsForwarded(const Decision& decision);

inline bool IsResultCached(int nr) {
  const CallRow* row = FindCall(nr);
  return row != nullptr && row->Has(kResultCached);
}

// ---- `ssirun --home-clock` ----
// Returns the row for forwarding a call that reads CLOCK_REALTIME or sleeps
// until an absolute time on it, and nullptr for any other call.
const CallRow* FindHomeClockCall(int nr, const CallArgs& args);
// Returns the row that replaces `row` in the filter, or `row` itself.
const CallRow& WithHomeClock(const CallRow& row);
const CallRow& WithHomeClock(CallRow&& row) = delete;

// ---- a sandbox without namespaces ----
// Returns the rules that take precedence over those of the call's row.
std::span<const ArgRule> PlainRules(int nr);
// Applies those rules. Returns nullopt if none matches and Decide() applies.
std::optional<Decision> DecidePlain(int nr, const CallArgs& args);

std::string_view NameOf(CallClass call_class);
std::string_view NameOf(ComesHome comes_home);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_CALL_TABLE_H_
