// The table of the system calls that CallTracer traps, and the seccomp filter
// that is generated from it.
//
// CRIU's parasite runs under this filter without a tracer, so nothing that it
// needs can be trapped: close, sendmsg, and executable shared mappings. Its
// recvmsg is known by its address (process/tracing/parasite_address.h).
#ifndef SSI_SUPERVISOR_TRACER_TRAPPED_CALLS_H_
#define SSI_SUPERVISOR_TRACER_TRAPPED_CALLS_H_

#include <linux/filter.h>

#include <array>
#include <span>
#include <vector>

#include "supervisor/tracer/file_change.h"
#include "supervisor/tracer/id_proxy.h"

namespace ssi {

// A test of the lower half of an argument, unless it says otherwise.
struct ArgumentTest {
  enum class Kind : std::uint8_t {
    kNone,
    kEquals,
    kDiffers,
    kAnyBit,
    kNegative,  // all 64 bits
    // These depend on WatchedFds.
    kWrittenFd,
    kRewoundFd,
    kEitherFd,
    kReceives,
  };
  Kind kind = Kind::kNone;
  std::uint32_t arg = 0;
  std::uint32_t value = 0;
  std::uint32_t mask = UINT32_MAX;
  bool operator==(const ArgumentTest&) const = default;
};

// The indexes of the arguments that name a file; -1 if there is none.
struct NameArguments {
  int fd = -1;
  int path = -1;
  bool follows = false;
  int at_flags = -1;
};

struct TrappedCall {
  std::uint32_t nr = 0;
  // nullopt if it concerns the tracer itself.
  std::optional<FileChange::Kind> kind{};
  NameArguments file{};
  std::array<ArgumentTest, 3> tests{};  // all must hold
  NameArguments source{};
};

// A call that reads or sets the ids of users and groups; see real_ids.h.
struct IdNamingCall {
  std::uint32_t nr = 0;
  IdCall::Kind kind = IdCall::Kind::kGetOwner;
  NameArguments file{};
  std::size_t value = 0;  // the argument with the buffer or the owner
};
const IdNamingCall* FindIdNamingCall(std::uint64_t nr);
// Traps these calls in a process whose heap begins at `heap`.
std::vector<sock_filter> BuildIdFilter(std::uint32_t action,
                                       std::uint64_t heap);

// Returns nullopt if the path is unreadable.
std::optional<FileName> ReadFileName(HostPid thread, const NameArguments& where,
                                     const CallArgs& args);

// The last argument of the tracer's own seccomp calls, which are not trapped.
constexpr std::uint32_t kOwnFilterMark = 0x73736966;

// Returns null if the call is not trapped, whichever fds are watched.
const TrappedCall* FindTrappedCall(std::uint64_t nr, const CallArgs& args);

// `action` is SECCOMP_RET_TRACE or SECCOMP_RET_USER_NOTIF; its data is
// `watched.writes`.
std::vector<sock_filter> BuildTrapFilter(std::uint32_t action,
                                         WatchedFds watched);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_TRAPPED_CALLS_H_
