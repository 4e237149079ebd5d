// Offsets in the x86-64 signal frame that rt_sigreturn(2) restores
// (arch/x86/kernel/signal_64.c, struct rt_sigframe): the handler's return
// address, then struct ucontext. Used by the guest supervisor and
// cpu/foreign_state.cc.
#ifndef SSI_PROCESS_SIGNALS_SIGNAL_FRAME_H_
#define SSI_PROCESS_SIGNALS_SIGNAL_FRAME_H_

#include <ucontext.h>

#include <cstddef>
#include <cstdint>

namespace ssi {

// Offset of the ucontext from the stack pointer at handler entry. At
// rt_sigreturn the return address has been popped, so the offset is 0.
constexpr std::uint64_t kFrameContext = 8;

// Offsets in the ucontext: the saved signal mask, ip and sp, and the pointer to
// the XSAVE area.
constexpr std::uint64_t kContextMask = offsetof(ucontext_t, uc_sigmask);
constexpr std::uint64_t kContextIp =
    offsetof(ucontext_t, uc_mcontext.gregs) + REG_RIP * sizeof(greg_t);
constexpr std::uint64_t kContextSp =
    offsetof(ucontext_t, uc_mcontext.gregs) + REG_RSP * sizeof(greg_t);
constexpr std::uint64_t kContextState =
    offsetof(ucontext_t, uc_mcontext.fpregs);
static_assert(kContextMask == 8 + 8 + 24 + 256);  // libc's struct is longer

}  // namespace ssi

#endif  // SSI_PROCESS_SIGNALS_SIGNAL_FRAME_H_
