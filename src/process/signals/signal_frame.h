// Where the kernel puts things into the frame of a signal handler, which it
// finds again in rt_sigreturn (arch/x86/kernel/signal_64.c, struct
// rt_sigframe): the handler's return address, then struct ucontext.
#ifndef SSI_PROCESS_SIGNALS_SIGNAL_FRAME_H_
#define SSI_PROCESS_SIGNALS_SIGNAL_FRAME_H_

#include <ucontext.h>

#include <cstddef>
#include <cstdint>

namespace ssi {

// From the stack pointer at the handler's entry. At its rt_sigreturn, which
// finds the return address popped, the stack pointer is that of the context.
constexpr std::uint64_t kFrameContext = 8;

// In the context: the mask to be in force afterwards, where it goes on and with
// which stack, and where the other registers are.
constexpr std::uint64_t kContextMask = offsetof(ucontext_t, uc_sigmask);
constexpr std::uint64_t kContextIp =
    offsetof(ucontext_t, uc_mcontext.gregs) + REG_RIP * sizeof(greg_t);
constexpr std::uint64_t kContextSp =
    offsetof(ucontext_t, uc_mcontext.gregs) + REG_RSP * sizeof(greg_t);
constexpr std::uint64_t kContextState =
    offsetof(ucontext_t, uc_mcontext.fpregs);
static_assert(kContextMask == 8 + 8 + 24 + 256);  // the C library's is longer

}  // namespace ssi

#endif  // SSI_PROCESS_SIGNALS_SIGNAL_FRAME_H_
