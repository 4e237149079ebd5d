#include "home_calls/call_descriptor.h"

#include <sys/syscall.h>

#include <cerrno>
#include <chrono>

#include "process/descriptors/file_kind.h"
#include "process/descriptors/pidfd_target.h"
#include "process/descriptors/socket_state.h"
#include "process/kernel.h"
#include "supervisor/pieces.h"
#include "supervisor/transfers.h"

namespace ssi {

using supervisor::LaidOutCall;

namespace {

int DescriptorOf(const LaidOutCall& call) {
  return static_cast<int>(call.args[0]);
}

}  // namespace

std::optional<std::int64_t> RefusedByDescriptor(HostPid process, HostPid caller,
                                                const LaidOutCall& call) {
  if (call.nr == SYS_process_madvise) {
    auto target = TargetOfPidFd(caller, DescriptorOf(call));
    if (target && target->process == process) {
      return supervisor::kExecuteRemotely;  // advice about its own memory
    }
  }
  if (call.needs_stream && KeepsMessageBoundaries(caller, DescriptorOf(call))) {
    return -EMSGSIZE;  // a message cannot be split
  }
  return std::nullopt;
}

std::uint8_t ReplyFlagsOf(HostPid caller, const LaidOutCall& call,
                          std::int64_t result) {
  // Only a read that filled the whole buffer is continued.
  bool full = result == static_cast<std::int64_t>(supervisor::kMaxCallData);
  // The remote then asks for the next piece (pieces.h).
  if (full && NeverWaits(caller, DescriptorOf(call))) {
    return supervisor::kRegularFile;
  }
  bool receives_all = result > 0 &&
                      supervisor::ReceivesAll(call.nr, call.args) &&
                      IsStreamSocket(caller, DescriptorOf(call));
  return receives_all ? supervisor::kReceivingAll : supervisor::kNoReplyFlags;
}

std::uint32_t SocketTimeoutMillis(HostPid caller, const LaidOutCall& call,
                                  std::int64_t result) {
  using Millis = std::chrono::duration<std::uint32_t, std::milli>;
  auto limit = IsRestart(result)
                   ? SocketTimeout(caller, static_cast<std::uint64_t>(call.nr),
                                   DescriptorOf(call))
                   : std::nullopt;
  return limit && *limit < Millis::max()
             ? std::chrono::ceil<Millis>(*limit).count()
             : 0;
}

}  // namespace ssi
