// Reads the syscall that a thread is blocked in from /proc/TID/syscall
// (proc(5)). This needs ptrace permission, but no ptrace stop. Used by the
// freeze code, the guest supervisor and checkpoints.
#ifndef SSI_PROCESS_PROCFS_THREAD_CALL_H_
#define SSI_PROCESS_PROCFS_THREAD_CALL_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.h"
#include "process/tracing/registers.h"

namespace ssi {

struct ThreadCall {
  bool running = false;                 // if so, the other fields are unset
  std::optional<std::uint64_t> number;  // nullopt: not blocked in a syscall
  CallArgs args{};
  RemoteAddr sp{};
};

// Returns nullopt if the thread is gone.
std::optional<ThreadCall> ReadThreadCall(HostPid thread);
// Parses the contents of that file. Returns nullopt if they are malformed.
std::optional<ThreadCall> ParseThreadCall(std::string_view line);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_THREAD_CALL_H_
