// A state change that a remote process made locally and that home must replay
// in the stand-in. Sent by the guest supervisor (remote/calls, fs/away) and
// applied by deputy/calls/call_server.h.
#ifndef SSI_PROCESS_CHANGE_H_
#define SSI_PROCESS_CHANGE_H_

#include <cstdint>

#include "process/kernel.h"

namespace ssi {

// The payload of a kChange frame, in its in-memory layout. Applied in order of
// arrival, before any later syscall of the same thread.
struct Change {
  enum class Kind : std::uint32_t {
    kMask = 1,      // the signal mask is `mask`
    kAction = 2,    // rt_sigaction(signal, action)
    kPosition = 3,  // lseek(descriptor, position, SEEK_SET)
    kClose = 4,     // close(descriptor)
    kFdFlags = 5,   // fcntl(descriptor, F_SETFD, mask)
  };
  Kind kind{};
  std::int32_t signal = 0;
  std::uint64_t mask = 0;
  KernelSigaction action;
  std::int64_t descriptor = -1;
  std::int64_t position = 0;
};
static_assert(sizeof(Change) == 64);

}  // namespace ssi

#endif  // SSI_PROCESS_CHANGE_H_
