// Call table rows for calls that make the process migrate home first: those
// that a later version could forward, and those that can only ever run at home.
// Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_COME_HOME_H_
#define SSI_SUPERVISOR_CALLS_COME_HOME_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr Note kShm = "attaches System V shared memory";
inline constexpr CallRow kComesHomeForNow[] = {
    ForNow(30, "shmat", {}, kShm),
};

inline constexpr Note kMounts = "changes the home node's mounts";
inline constexpr Note kModules = "changes the home node's kernel";
inline constexpr Note kSwap = "changes the home node's swap";
inline constexpr Note kReboot = "reboots the home node";
inline constexpr Note kNamespaces = "enters or creates namespaces at home";
inline constexpr Note kFilters =
    "installs its own filter, which would apply to ssi's calls and stack with "
    "the guest filter";
inline constexpr Note kIoUring =
    "the ring is shared with the home node's kernel and would bypass "
    "interception";
inline constexpr Note kAioRing =
    "an AIO ring is shared with the home node's kernel";
inline constexpr Note kPorts = "I/O ports belong to the home node";

inline constexpr CallRow kComesHomeAlways[] = {
    Permanent(101, "ptrace", "traces processes at home"),
    Permanent(155, "pivot_root", kMounts),
    Permanent(165, "mount", kMounts).With(Does::kSetsPathState),
    Permanent(166, "umount2", kMounts).With(Does::kSetsPathState),
    Permanent(167, "swapon", kSwap),
    Permanent(168, "swapoff", kSwap),
    Permanent(169, "reboot", kReboot),
    Permanent(172, "iopl", kPorts),
    Permanent(173, "ioperm", kPorts),
    Permanent(175, "init_module", kModules),
    Permanent(176, "delete_module", kModules),
    Permanent(206, "io_setup", kAioRing),
    Permanent(246, "kexec_load", kReboot),
    Permanent(272, "unshare", kNamespaces),
    Permanent(298, "perf_event_open", "measures a task at home"),
    Permanent(308, "setns", kNamespaces),
    Permanent(313, "finit_module", kModules),
    Permanent(317, "seccomp", kFilters),
    Permanent(320, "kexec_file_load", kReboot),
    Permanent(321, "bpf", "runs programs in the home node's kernel"),
    Permanent(323, "userfaultfd", "handles page faults at home"),
    Permanent(425, "io_uring_setup", kIoUring),
    Permanent(426, "io_uring_enter", kIoUring),
    Permanent(427, "io_uring_register", kIoUring),
    Permanent(428, "open_tree", kMounts),
    Permanent(429, "move_mount", kMounts).With(Does::kSetsPathState),
    Permanent(430, "fsopen", kMounts),
    Permanent(431, "fsconfig", kMounts),
    Permanent(432, "fsmount", kMounts),
    Permanent(433, "fspick", kMounts),
    Permanent(442, "mount_setattr", kMounts),
    Permanent(444, "landlock_create_ruleset", kFilters),
    Permanent(445, "landlock_add_rule", kFilters),
    Permanent(446, "landlock_restrict_self", kFilters),
    Permanent(467, "open_tree_attr", kMounts),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_COME_HOME_H_
