// Call table rows for system-wide calls such as uname and sysinfo, which show
// the home machine, and for unimplemented calls. Merged into the table by
// call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_SYSTEM_H_
#define SSI_SUPERVISOR_CALLS_SYSTEM_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr std::uint32_t kMaxHostName = 64;  // __NEW_UTS_LEN

inline constexpr CallRow kSystemCalls[] = {
    Home(63, "uname", {Out(390)}),
    Home(99, "sysinfo", {Out(112)}),
    Home(103, "syslog",
         {kInt, BytesOut(2, 512 << 10, LengthType::kInt), kLength}),
    Unimplemented(156, "_sysctl"),
    Home(170, "sethostname",
         {ArrayIn(1, 1, kMaxHostName, LengthType::kInt), kLength}),
    Home(171, "setdomainname",
         {ArrayIn(1, 1, kMaxHostName, LengthType::kInt), kLength}),
    Unimplemented(174, "create_module"),
    Unimplemented(177, "get_kernel_syms"),
    Unimplemented(178, "query_module"),
    Unimplemented(180, "nfsservctl"),
    Unimplemented(181, "getpmsg"),
    Unimplemented(182, "putpmsg"),
    Unimplemented(183, "afs_syscall"),
    Unimplemented(184, "tuxcall"),
    Unimplemented(185, "security"),
    Unimplemented(205, "set_thread_area"),
    Unimplemented(211, "get_thread_area"),
    Unimplemented(212, "lookup_dcookie"),
    Unimplemented(214, "epoll_ctl_old"),
    Unimplemented(215, "epoll_wait_old"),
    Unimplemented(236, "vserver"),
    Local(318, "getrandom"),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_SYSTEM_H_
