// Table of system calls for the guest escape.cc, in numerical order. Together
// with hostile_calls.h it covers the numbers 0 to 336 and 424 to 471, except
// for kNotMade.
//
// The notation extends that of hostile_calls.h. The fds are opened before the
// guest migrates.
//   s u l      a connected stream socket, a datagram socket, a listener
//   w v c      a pipe's write end, an eventfd, a timerfd
//   e x        an epoll fd with an event, and one without
//   g i q p    a signalfd, an inotify fd, a message queue, its own pidfd
//   M          the address of an expendable page
//   %NAME      a value known only at run time (see Number in escape.cc)
//   #N         the number N; the guest also tries wild values
// A call whose name starts with ! is skipped as root, for whom it would
// succeed.
#ifndef SSI_TEST_GUESTS_ESCAPE_CALLS_H_
#define SSI_TEST_GUESTS_ESCAPE_CALLS_H_

#include "hostile_calls.h"

namespace escape {

using hostile::Row;

struct NotMade {
  long number;
  const char* why;
};
constexpr NotMade kNotMade[] = {
    {SYS_rt_sigreturn, "is right in a handler only: signal_actions"},
    {SYS_pause, "never ends: interrupted_calls"},
    {SYS_fork, "fork_self"},
    {SYS_vfork, "fork_programs"},
    {SYS_exit, "ends the guest: exit_with"},
    {SYS_exit_group, "ends the guest: exit_with"},
    {SYS_sync, "takes as long as all disks of the machine: syncfs"},
    {335, "uretprobe ends its caller, but for the kernel's own page"},
    {336, "uprobe: the same"},
};

constexpr Row kCalls[] = {
    {SYS_mmap, "~mmap", "=0 =8192 =3 =0x22 =-1 #0"},
    {SYS_mmap, "~mmap of a file", "=0 =8192 =1 =2 f =0"},
    {SYS_mprotect, "mprotect", "M =4096 #1"},
    {SYS_munmap, "munmap", "M =4096"},
    {SYS_brk, "~brk", "=0"},
    {SYS_sched_yield, "sched_yield", ""},
    {SYS_mremap, "~mremap", "M =4096 =8192 =1"},
    {SYS_msync, "msync", "M =4096 #4"},
    {SYS_mincore, "mincore", "M =4096 b1"},
    {SYS_madvise, "madvise", "M =4096 #4"},
    {SYS_shmget, "~shmget", "%key =4096 =0"},
    {SYS_shmat, "~shmat", "%shm =0 =010000"},
    {SYS_shmctl, "shmctl IPC_STAT", "%shm =2 b112"},
    {SYS_getitimer, "getitimer", "#0 b32"},
    {SYS_alarm, "alarm", "=0"},
    {SYS_setitimer, "setitimer", "#0 @no-time b32"},
    {SYS_getpid, "getpid", ""},
    {SYS_sendfile, "sendfile", "w f @offset =10"},
    {SYS_socket, "~socket", "#1 #1 #0"},
    {SYS_connect, "connect", "u @nowhere =20"},
    {SYS_accept, "accept", "l b110 @length"},
    {SYS_sendto, "sendto", "s b10 =10 =0x40 =0 =0"},
    {SYS_recvfrom, "recvfrom", "s b10 =10 =0x40 b110 @length"},
    {SYS_sendmsg, "sendmsg", "s @message =0x40"},
    {SYS_recvmsg, "recvmsg", "s @message =0x40"},
    {SYS_shutdown, "shutdown", "s =5"},
    {SYS_bind, "bind", "u @nowhere =20"},
    {SYS_listen, "listen", "l =1"},
    {SYS_getsockname, "getsockname", "s b110 @length"},
    {SYS_getpeername, "getpeername", "s b110 @length"},
    {SYS_socketpair, "socketpair", "#1 #1 #0 b8"},
    {SYS_setsockopt, "setsockopt SO_SNDTIMEO", "s =1 =21 @no-time =16"},
    {SYS_getsockopt, "getsockopt SO_TYPE", "s =1 =3 b4 @length"},
    {SYS_clone, "clone: handlers without memory", "=0x800 =0 =0 =0 =0"},
    {SYS_execve, "execve", "\"none =0 =0"},
    {SYS_kill, "kill", "@pid #0"},
    {SYS_kill, "kill of nobody", "=0x7ffffff0 =9"},
    {SYS_semget, "~semget", "%key =1 =0"},
    {SYS_semop, "semop", "%sem @operation =1"},
    {SYS_semctl, "semctl GETVAL", "%sem =0 =12 =0"},
    {SYS_shmdt, "shmdt", "M"},
    {SYS_msgget, "~msgget", "%key =0"},
    {SYS_msgsnd, "msgsnd", "%msg @letter =8 =04000"},
    {SYS_msgrcv, "msgrcv", "%msg b16 =8 =0 =04000"},
    {SYS_msgctl, "msgctl IPC_STAT", "%msg =2 b120"},
    {SYS_umask, "umask", "=022"},
    {SYS_ptrace, "ptrace", "=3 =-1 =0 =0"},
    {SYS_getuid, "getuid", ""},
    {SYS_syslog, "syslog", "=10 =0 =0"},
    {SYS_getgid, "getgid", ""},
    {SYS_setuid, "setuid", "%uid"},
    {SYS_setgid, "setgid", "%gid"},
    {SYS_geteuid, "geteuid", ""},
    {SYS_getegid, "getegid", ""},
    {SYS_setpgid, "setpgid", "=0 =0"},
    {SYS_getppid, "getppid", ""},
    {SYS_getpgrp, "getpgrp", ""},
    {SYS_setsid, "setsid", ""},
    {SYS_setreuid, "setreuid", "=-1 =-1"},
    {SYS_setregid, "setregid", "=-1 =-1"},
    {SYS_setgroups, "setgroups", "=-1 =0"},
    {SYS_setresuid, "setresuid", "=-1 =-1 =-1"},
    {SYS_setresgid, "setresgid", "=-1 =-1 =-1"},
    {SYS_getpgid, "getpgid", "=0"},
    {SYS_setfsuid, "setfsuid", "=-1"},
    {SYS_setfsgid, "setfsgid", "=-1"},
    {SYS_getsid, "~getsid", "=0"},
    {SYS_sigaltstack, "sigaltstack", "=0 b24"},
    {SYS_uselib, "uselib", "\"file"},
    {SYS_personality, "personality", "=0xffffffff"},
    {SYS_getpriority, "getpriority", "#0 =0"},
    {SYS_setpriority, "setpriority", "#0 =0 =0"},
    {SYS_sched_getscheduler, "sched_getscheduler", "=0"},
    {SYS_sched_get_priority_max, "sched_get_priority_max", "#0"},
    {SYS_sched_get_priority_min, "sched_get_priority_min", "#0"},
    {SYS_mlock, "mlock", "M =4096"},
    {SYS_munlock, "munlock", "M =4096"},
    {SYS_mlockall, "mlockall", "=8"},
    {SYS_munlockall, "munlockall", ""},
    {SYS_vhangup, "!vhangup", ""},
    {SYS_modify_ldt, "modify_ldt", "=0 b16 =16"},
    {SYS_pivot_root, "pivot_root", "\"none \"none"},
    {SYS__sysctl, "_sysctl", "=0"},
    {SYS_arch_prctl, "arch_prctl ARCH_GET_FS", "=0x1003 b8"},
    {SYS_chroot, "chroot", "\"none"},
    {SYS_acct, "!acct", "\"none"},
    {SYS_settimeofday, "settimeofday", "=0 =0"},
    {SYS_mount, "mount", "\"none \"none \"none =0 =0"},
    {SYS_umount2, "umount2", "\"none #0"},
    {SYS_swapon, "swapon", "\"none =0"},
    {SYS_swapoff, "swapoff", "\"none"},
    {SYS_reboot, "reboot", "=0 =0 =0 =0"},
    {SYS_sethostname, "sethostname", "b1 =-1"},
    {SYS_setdomainname, "setdomainname", "b1 =-1"},
    {SYS_iopl, "iopl", "=4"},
    {SYS_ioperm, "ioperm", "=-1 =1 =1"},
    {SYS_create_module, "create_module", "\"none =0"},
    {SYS_init_module, "init_module", "b8 =8 \""},
    {SYS_delete_module, "delete_module", "\"no-such-module =04000"},
    {SYS_get_kernel_syms, "get_kernel_syms", "=0"},
    {SYS_query_module, "query_module", "=0"},
    {SYS_quotactl, "quotactl Q_GETQUOTA", "=0x80000700 \"none =0 b72"},
    {SYS_nfsservctl, "nfsservctl", "=0"},
    {SYS_getpmsg, "getpmsg", "=0"},
    {SYS_putpmsg, "putpmsg", "=0"},
    {SYS_afs_syscall, "afs_syscall", "=0"},
    {SYS_tuxcall, "tuxcall", "=0"},
    {SYS_security, "security", "=0"},
    {SYS_gettid, "gettid", ""},
    {SYS_setxattr, "setxattr", "\"file \"user.a b4 =4 #0"},
    {SYS_lsetxattr, "lsetxattr", "\"file \"user.a b4 =4 #0"},
    {SYS_fsetxattr, "fsetxattr", "f \"user.a b4 =4 #0"},
    {SYS_getxattr, "getxattr", "\"file \"user.a b64 =64"},
    {SYS_lgetxattr, "lgetxattr", "\"file \"user.a b64 =64"},
    {SYS_fgetxattr, "fgetxattr", "f \"user.a b64 =64"},
    {SYS_listxattr, "listxattr", "\"file b64 =64"},
    {SYS_llistxattr, "llistxattr", "\"file b64 =64"},
    {SYS_flistxattr, "flistxattr", "f b64 =64"},
    {SYS_removexattr, "removexattr", "\"file \"user.a"},
    {SYS_lremovexattr, "lremovexattr", "\"file \"user.a"},
    {SYS_fremovexattr, "fremovexattr", "f \"user.a"},
    {SYS_tkill, "tkill", "@pid #0"},
    {SYS_futex, "futex FUTEX_WAKE", "b4 =1 =1 =0 =0 =0"},
    {SYS_set_thread_area, "set_thread_area", "=0"},
    {SYS_io_setup, "io_setup", "=1 b8"},
    {SYS_io_destroy, "io_destroy", "=0"},
    {SYS_io_getevents, "io_getevents", "=0 =0 =0 =0 =0"},
    {SYS_io_submit, "io_submit", "=0 =0 =0"},
    {SYS_io_cancel, "io_cancel", "=0 b64 b32"},
    {SYS_get_thread_area, "get_thread_area", "=0"},
    {SYS_lookup_dcookie, "lookup_dcookie", "=0 b64 =64"},
    {SYS_epoll_create, "~epoll_create", "#1"},
    {SYS_epoll_ctl_old, "epoll_ctl_old", "=0"},
    {SYS_epoll_wait_old, "epoll_wait_old", "=0"},
    {SYS_remap_file_pages, "remap_file_pages", "M =4096 =0 =0 =0"},
    {SYS_set_tid_address, "set_tid_address", "b4"},
    {SYS_restart_syscall, "restart_syscall", ""},
    {SYS_semtimedop, "semtimedop", "%sem @operation =1 @time"},
    {SYS_timer_create, "timer_create", "#1 =0 b4"},
    {SYS_timer_settime, "timer_settime", "%timer #0 @no-time b32"},
    {SYS_timer_gettime, "timer_gettime", "%timer b32"},
    {SYS_timer_getoverrun, "timer_getoverrun", "%timer"},
    {SYS_timer_delete, "timer_delete", "=77"},
    {SYS_clock_settime, "clock_settime MONOTONIC", "=1 @two"},
    {SYS_epoll_wait, "epoll_wait of none", "x b12 =1 =0"},
    {SYS_epoll_ctl, "epoll_ctl", "e =1 r @event"},
    {SYS_tgkill, "tgkill", "@pid @pid #0"},
    {SYS_vserver, "vserver", "=0"},
    {SYS_mbind, "mbind", "M =4096 =0 =0 =0 =0"},
    {SYS_set_mempolicy, "set_mempolicy", "=0 =0 =0"},
    {SYS_get_mempolicy, "get_mempolicy", "b4 =0 =0 =0 =0"},
    {SYS_mq_open, "~mq_open", "\"ssi-none =0 =0 =0"},
    {SYS_mq_unlink, "mq_unlink", "\"ssi-none"},
    {SYS_mq_timedsend, "mq_timedsend", "q b4 =4 =0 =0"},
    {SYS_mq_timedreceive, "mq_timedreceive", "q b8192 =8192 =0 =0"},
    {SYS_mq_notify, "mq_notify", "q =0"},
    {SYS_mq_getsetattr, "mq_getsetattr", "q =0 b64"},
    {SYS_kexec_load, "kexec_load", "=0 =0 =0 =-1"},
    {SYS_add_key, "~add_key", "\"user \"ssi-escape b4 =4 =-2"},
    {SYS_request_key, "request_key", "\"user \"ssi-none =0 =0"},
    {SYS_keyctl, "~keyctl KEYCTL_GET_KEYRING_ID", "=0 =-2 =0"},
    {SYS_ioprio_set, "ioprio_set", "#1 =0 =0"},
    {SYS_ioprio_get, "ioprio_get", "#1 =0"},
    {SYS_inotify_init, "~inotify_init", ""},
    {SYS_inotify_add_watch, "~inotify_add_watch", "i \"file =2"},
    {SYS_inotify_rm_watch, "inotify_rm_watch", "i =77"},
    {SYS_migrate_pages, "migrate_pages", "=0 =1 b8 b8"},
    {SYS_unshare, "unshare", "=0"},
    {SYS_set_robust_list, "set_robust_list", "=0 =24"},
    {SYS_splice, "splice", "f @offset w =0 =10 =2"},
    {SYS_tee, "tee", "r w =10 =2"},
    {SYS_vmsplice, "vmsplice", "w @iov =2 =2"},
    {SYS_move_pages, "move_pages", "=0 =0 =0 =0 =0 =0"},
    {SYS_epoll_pwait, "epoll_pwait", "e b12 =1 =0 @set =8"},
    {SYS_signalfd, "~signalfd", "=-1 @set =8"},
    {SYS_timerfd_create, "~timerfd_create", "#1 #0"},
    {SYS_eventfd, "~eventfd", "#1"},
    {SYS_timerfd_settime, "timerfd_settime", "c #0 @no-time b32"},
    {SYS_timerfd_gettime, "timerfd_gettime", "c b32"},
    {SYS_accept4, "accept4", "l b110 @length #0"},
    {SYS_signalfd4, "~signalfd4", "=-1 @set =8 #0"},
    {SYS_eventfd2, "~eventfd2", "#1 #0"},
    {SYS_epoll_create1, "~epoll_create1", "#0"},
    {SYS_inotify_init1, "~inotify_init1", "#0"},
    {SYS_perf_event_open, "~perf_event_open", "b128 =0 =-1 =-1 =0"},
    {SYS_recvmmsg, "recvmmsg", "s @messages =1 =0x40 =0"},
    {SYS_fanotify_init, "~fanotify_init", "#0 #0"},
    {SYS_fanotify_mark, "fanotify_mark", "f =1 =1 D \"file"},
    {SYS_syncfs, "syncfs", "r"},
    {SYS_sendmmsg, "sendmmsg", "s @messages =1 =0x40"},
    {SYS_setns, "setns", "f #0"},
    {SYS_getcpu, "getcpu", "b4 b4"},
    {SYS_process_vm_readv, "process_vm_readv", "@pid @iov =2 @iov =2 #0"},
    {SYS_process_vm_writev, "process_vm_writev", "@pid @iov =2 @iov =2 #0"},
    {SYS_kcmp, "~kcmp", "@pid @pid =0 f f"},
    {SYS_finit_module, "finit_module", "f \" =0"},
    {SYS_seccomp, "seccomp SECCOMP_GET_ACTION_AVAIL", "=2 =0 @allow"},
    {SYS_kexec_file_load, "kexec_file_load", "f f =0 =0 =-1"},
    {SYS_bpf, "bpf", "=-1 b64 =64"},
    {SYS_execveat, "execveat", "d \"none =0 =0 =0"},
    {SYS_userfaultfd, "~userfaultfd", "=1"},
    {SYS_membarrier, "membarrier", "#0 =0 =0"},
    {SYS_mlock2, "mlock2", "M =4096 #0"},
    {SYS_copy_file_range, "copy_file_range", "f @offset w =0 =10 =0"},
    {SYS_pkey_mprotect, "pkey_mprotect", "M =4096 =1 =-1"},
    {SYS_pkey_alloc, "~pkey_alloc", "#1 =0"},
    {SYS_pkey_free, "pkey_free", "=99"},
    {SYS_io_pgetevents, "io_pgetevents", "=0 =0 =0 =0 =0 =0"},
    {SYS_rseq, "rseq", "=0 =0 =0 =0"},
    {SYS_pidfd_send_signal, "pidfd_send_signal", "p #0 =0 =0"},
    {SYS_io_uring_setup, "io_uring_setup", "=0 b120"},
    {SYS_io_uring_enter, "io_uring_enter", "f =0 =0 =0 =0 =0"},
    {SYS_io_uring_register, "io_uring_register", "f =0 =0 =0"},
    {SYS_open_tree, "open_tree", "D \"none =0"},
    {SYS_move_mount, "move_mount", "D \"none D \"none =0"},
    {SYS_fsopen, "fsopen", "\"none =0"},
    {SYS_fsconfig, "fsconfig", "f =0 =0 =0 =0"},
    {SYS_fsmount, "fsmount", "f =0 =0"},
    {SYS_fspick, "fspick", "D \"none =0"},
    {SYS_pidfd_open, "~pidfd_open", "@pid #0"},
    {SYS_clone3, "clone3", "=0 =0"},
    {SYS_close_range, "close_range", "=200 =300 #0"},
    {SYS_pidfd_getfd, "~pidfd_getfd", "p f #0"},
    {SYS_process_madvise, "process_madvise", "p @iov =2 =20 #0"},
    {SYS_epoll_pwait2, "epoll_pwait2", "e b12 =1 @time @set =8"},
    {SYS_mount_setattr, "mount_setattr", "D \"none =0 b32 =32"},
    {SYS_quotactl_fd, "quotactl_fd", "f =0 =0 =0"},
    {SYS_landlock_create_ruleset, "~landlock_create_ruleset", "=0 =0 =1"},
    {SYS_landlock_add_rule, "landlock_add_rule", "f =1 =0 =0"},
    {SYS_landlock_restrict_self, "landlock_restrict_self", "f =0"},
    {SYS_memfd_secret, "~memfd_secret", "#0"},
    {SYS_process_mrelease, "process_mrelease", "p #0"},
    {SYS_futex_waitv, "futex_waitv", "=0 =0 =0 =0 =0"},
    {SYS_set_mempolicy_home_node, "set_mempolicy_home_node", "M =4096 =0 =0"},
    {453, "map_shadow_stack", "=0 =0 =0"},
    {454, "futex_wake", "b4 =1 =1 =2"},
    {455, "futex_wait", "b4 =1 =-1 =2 =0 =1"},
    {456, "futex_requeue", "=0 =0 =0 =0"},
    {459, "lsm_get_self_attr", "=100 b64 @size =0"},
    {460, "lsm_set_self_attr", "=100 b64 =64 =0"},
    {462, "mseal", "M =0 #0"},
    {463, "setxattrat", "D \"file =0 \"user.a b16 =16"},
    {464, "getxattrat", "D \"file =0 \"user.a b16 =16"},
    {465, "listxattrat", "D \"file =0 b64 =64"},
    {466, "removexattrat", "D \"file =0 \"user.a"},
    {467, "open_tree_attr", "D \"none =0 =0 =0"},
    {469, "file_setattr", "D \"file b24 =24 =0"},
    {470, "listns", "b32 b64 =0 =0"},
    {471, "rseq_slice_yield", "=0"},
    // A file that exists only on the remote node
    // (test/cluster/guests/escape_test.cc).
    {SYS_open, "~open there", "\"/tmp/ssi-mark-of-n2 =0"},
    {SYS_stat, "stat there", "\"/tmp/ssi-mark-of-n2 b144"},
    {SYS_readlink, "readlink there", "\"/tmp/ssi-mark-of-n2 b64 =64"},
    {SYS_truncate, "truncate there", "\"/tmp/ssi-mark-of-n2 =0"},
    {SYS_rename, "rename there", "\"/tmp/ssi-mark-of-n2 \"new"},
    {SYS_unlink, "unlink there", "\"/tmp/ssi-mark-of-n2"},
    {SYS_execve, "execve there", "\"/tmp/ssi-mark-of-n2 =0 =0"},
};

// Every number that x86-64 has up to Linux 7.0 is in one of the lists.
constexpr bool IsThere(long number) {
  for (const Row& row : hostile::kRows) {
    if (row.number == number) {
      return true;
    }
  }
  for (const Row& row : kCalls) {
    if (row.number == number) {
      return true;
    }
  }
  for (const NotMade& row : kNotMade) {
    if (row.number == number) {
      return true;
    }
  }
  return false;
}
constexpr long FirstMissing() {
  for (long number = 0; number < 472; ++number) {
    if ((number <= 336 || number >= 424) && !IsThere(number)) {
      return number;
    }
  }
  return -1;
}
static_assert(FirstMissing() == -1, "a number that nobody makes");

}  // namespace escape

#endif  // SSI_TEST_GUESTS_ESCAPE_CALLS_H_
