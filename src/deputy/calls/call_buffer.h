// Locates a pointer argument of a forwarded syscall in the agent's window. Used
// by ChildUsage and TimerCalls, which edit such buffers.
#ifndef SSI_DEPUTY_CALLS_CALL_BUFFER_H_
#define SSI_DEPUTY_CALLS_CALL_BUFFER_H_

#include <cstddef>
#include <cstdint>
#include <span>

#include "supervisor/args.h"

namespace ssi {

// Returns the buffer of argument `arg`, or an empty span if it has none.
inline std::span<std::byte> BufferOf(const supervisor::LaidOutCall& call,
                                     std::uint8_t arg,
                                     std::span<std::byte> window) {
  for (std::size_t i = 0; i < call.buffer_count; ++i) {
    if (call.buffers[i].arg == arg) {
      return window.subspan(call.offsets[i], call.buffers[i].length);
    }
  }
  return {};
}

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_CALL_BUFFER_H_
