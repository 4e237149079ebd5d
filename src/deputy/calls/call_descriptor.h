// Decisions about a forwarded syscall that depend on the file behind its fd
// (type, socket options), which only the home node can inspect. Called by
// CallServer before and after the agent executes the syscall.
#ifndef SSI_DEPUTY_CALLS_CALL_DESCRIPTOR_H_
#define SSI_DEPUTY_CALLS_CALL_DESCRIPTOR_H_

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "supervisor/args.h"

namespace ssi {

// If `caller`, a thread of `process`, must not execute `call`, returns the
// result to reply with instead.
std::optional<std::int64_t> RefusedByDescriptor(
    HostPid process, HostPid caller, const supervisor::LaidOutCall& call);

// Returns the supervisor::ReplyFlags for `result`: whether and how the remote
// continues a partial transfer.
std::uint8_t ReplyFlagsOf(HostPid caller, const supervisor::LaidOutCall& call,
                          std::int64_t result);

// For an interrupted call, returns its socket's timeout in milliseconds; 0 if
// there is none or it does not fit.
std::uint32_t SocketTimeoutMillis(HostPid caller,
                                  const supervisor::LaidOutCall& call,
                                  std::int64_t result);

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_CALL_DESCRIPTOR_H_
