#include "supervisor/table_labels.h"

#include <algorithm>
#include <array>

namespace ssi::supervisor {

namespace {

struct Condition {
  std::string_view call;
  std::uint32_t value;
  std::string_view words;
};

constexpr Condition kConditions[] = {
    {"madvise", 100, "MADV_HWPOISON"},
    {"madvise", 101, "MADV_SOFT_OFFLINE"},
    {"clone", 0x10000, "CLONE_THREAD"},
    {"sched_setscheduler", 1, "SCHED_FIFO"},
    {"sched_setscheduler", 2, "SCHED_RR"},
    {"sched_setscheduler", 6, "SCHED_DEADLINE"},
    {"arch_prctl", 0x1012, "ARCH_SET_CPUID"},
    {"arch_prctl", 0x4002, "ARCH_ENABLE_TAGGED_ADDR"},
    {"arch_prctl", 0x4004, "ARCH_FORCE_TAGGED_SVA"},
    {"arch_prctl", 0x5001, "ARCH_SHSTK_ENABLE"},
    {"arch_prctl", 0x5002, "ARCH_SHSTK_DISABLE"},
    {"arch_prctl", 0x5003, "ARCH_SHSTK_LOCK"},
    {"arch_prctl", 0x5004, "ARCH_SHSTK_UNLOCK"},
    {"fanotify_init", 4, "FAN_CLASS_CONTENT"},
    {"fanotify_init", 8, "FAN_CLASS_PRE_CONTENT"},
    {"clock_gettime", 0, "CLOCK_REALTIME"},
    {"clock_gettime", 1, "MONOTONIC"},
    {"clock_gettime", 4, "MONOTONIC_RAW"},
    {"clock_gettime", 5, "REALTIME_COARSE"},
    {"clock_gettime", 6, "MONOTONIC_COARSE"},
    {"clock_gettime", 7, "BOOTTIME"},
    {"clock_gettime", 11, "TAI"},
    {"clock_getres", 11, "TAI"},
    {"clock_getres", 0xfffffff8, "CPU time"},
    {"clock_nanosleep", 7, "BOOTTIME"},
    {"clock_nanosleep", 11, "TAI"},
};

}  // namespace

std::string_view ConditionOf(const CallRow& row, const ArgRule& rule) {
  const auto* found =
      std::ranges::find_if(kConditions, [&](const Condition& condition) {
        return condition.call == row.name && condition.value == rule.value;
      });
  return found != std::end(kConditions) ? found->words : "";
}

std::span<const DocSection> AllDocSections() {
  static const std::vector<DocSection> kAll = {
      {"Mapped files", {"mmap", "mremap"}},
      {"Unwritable buffers",
       {"read", "readv", "recvfrom", "recvmsg", "getdents", "getdents64"}},
      {"Partly accessible arguments",
       {"capget", "capset", "sched_setaffinity", "open_by_handle_at",
        "rt_sigqueueinfo", "rt_tgsigqueueinfo", "pidfd_send_signal", "waitid",
        "msgsnd", "semctl"}},
      {"Interrupted transfers",
       {"read", "write", "writev", "sendto", "sendmsg", "recvfrom", "recvmsg",
        "sendmmsg", "recvmmsg", "sendfile", "splice", "tee",
        "copy_file_range"}},
      {"Timed waits",
       {"rt_sigtimedwait", "epoll_wait", "epoll_pwait", "epoll_pwait2",
        "semtimedop", "futex", "connect"}},
      {"Time of day",
       {"clock_gettime", "clock_nanosleep", "gettimeofday", "time",
        "futex_wait", "futex_waitv"}},
      {"CPU time",
       {"times", "getrusage", "clock_gettime", "setrlimit", "prlimit64",
        "setitimer", "timer_create", "timer_getoverrun"}},
      {"Memory locking and placement",
       {"mlockall", "mbind", "set_mempolicy", "get_mempolicy"}},
      {"Memory of other processes",
       {"process_vm_readv", "process_vm_writev", "process_madvise"}},
      {"Priorities and CPUs", {"setpriority", "getcpu", "sched_getaffinity"}},
      {"Large IPC", {"msgsnd", "msgrcv", "mq_timedsend", "semctl"}},
      {"/proc", {"open", "openat", "openat2"}},
  };
  return kAll;
}

std::string AnchorOf(std::string_view heading) {
  std::string anchor;
  for (char c : heading) {
    if (c == ' ') {
      anchor += '-';
    } else if (c != '/' && c != ',') {
      anchor += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
  }
  return anchor;
}

}  // namespace ssi::supervisor
