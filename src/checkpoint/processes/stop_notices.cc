#include "checkpoint/processes/stop_notices.h"

#include <signal.h>
#include <sys/syscall.h>
#include <time.h>

#include <cstddef>

#include "checkpoint/processes/held_process.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"

namespace ssi::checkpoint {

namespace {

constexpr std::uint64_t kChild = std::uint64_t{1} << (SIGCHLD - 1);

bool HasNotice(HostPid process) {
  return (StatusNumber(ReadStatus(process), "ShdPnd", 16).value_or(0) &
          kChild) != 0;
}

Status ReplaceNotice(HostPid parent) {
  struct Arguments {
    std::uint64_t set = kChild;
    timespec no_time{};
    siginfo_t notice{};
  };
  SSI_ASSIGN(auto held, HeldProcess::Hold(parent));
  const Arguments arguments;
  SSI_ASSIGN(RemoteAddr at,
             held->Place(std::as_bytes(std::span(&arguments, 1))));
  const RemoteAddr notice = at + offsetof(Arguments, notice);
  SSI_TRY(held->calls().MustCall(
      "sigtimedwait", SYS_rt_sigtimedwait,
      {Raw(at), Raw(notice), Raw(at + offsetof(Arguments, no_time)),
       sizeof arguments.set}));
  SSI_ASSIGN(auto taken, ReadObject<siginfo_t>(parent, notice));
  if (taken.si_code != CLD_STOPPED) {
    SSI_TRY(held->calls().MustCall(
        "sigqueueinfo", SYS_rt_sigqueueinfo,
        {static_cast<std::uint64_t>(Raw(parent)), SIGCHLD, Raw(notice)}));
  } else {
    ::kill(Raw(parent), SIGCHLD);
  }
  return {};
}

}  // namespace

void ReplaceStopNotices(std::span<const HostPid> processes) {
  for (HostPid pid : processes) {
    if (HasNotice(pid)) {
      (void)ReplaceNotice(pid);
    }
  }
}

}  // namespace ssi::checkpoint
