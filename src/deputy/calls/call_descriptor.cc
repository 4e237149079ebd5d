#include "deputy/calls/call_descriptor.h"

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

bool IsShortWrite(const LaidOutCall& call, std::int64_t result) {
  return (call.nr == SYS_write || call.nr == SYS_writev) && result > 0 &&
         call.buffer_count > 0 && result < call.buffers[0].length;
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
  // After a full piece the remote asks for the next one (pieces.h). A short
  // write to a file is final: resuming it after a migration would raise
  // SIGXFSZ.
  bool full = result == static_cast<std::int64_t>(supervisor::kMaxCallData);
  if ((full || IsShortWrite(call, result)) &&
      NeverWaits(caller, DescriptorOf(call))) {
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
