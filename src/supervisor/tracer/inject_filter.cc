#include "supervisor/tracer/inject_filter.h"

#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "supervisor/tracer/real_ids.h"
#include "supervisor/tracer/trapped_calls.h"

namespace ssi {

namespace {

// Returns the result of seccomp(2). Without SPEC_ALLOW, kernels before 5.16
// would slow the process down with a mitigation.
Result<std::uint64_t> LoadFilter(HostPid thread, const InjectedCall& call,
                                 const std::vector<sock_filter>& filter,
                                 std::uint64_t flags) {
  const auto code = std::as_bytes(std::span(filter));
  const std::uint64_t size = code.size() + sizeof(sock_fprog);
  SSI_ASSIGN(const std::uint64_t at,
             call(SYS_mmap, {0, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS, UINT64_MAX, 0}));
  const sock_fprog program{static_cast<unsigned short>(filter.size()),
                           reinterpret_cast<sock_filter*>(at)};
  SSI_TRY(WriteMemory(thread, RemoteAddr{at}, code));
  SSI_TRY(WriteObject(thread, RemoteAddr{at + code.size()}, program));
  const CallArgs args = {SECCOMP_SET_MODE_FILTER,
                         flags | SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                         at + code.size(),
                         0,
                         0,
                         kOwnFilterMark};
  auto result = call(SYS_seccomp, args);
  if (!result && result.error().sys_errno == EACCES) {
    SSI_TRY(call(SYS_prctl, {PR_SET_NO_NEW_PRIVS, 1}));
    result = call(SYS_seccomp, args);
  }
  if (result || result.error().code != ErrorCode::kGone) {
    SSI_TRY(call(SYS_munmap, {at, size}));
  }
  return result;
}

std::vector<sock_filter> IdFilterFor(const Tracee& thread,
                                     std::uint32_t action) {
  constexpr std::size_t kStartBrk = 47;
  const auto stat = StatFields::Read(thread.pid());
  return BuildIdFilter(action,
                       stat ? stat->Unsigned(kStartBrk).value_or(0) : 0);
}

}  // namespace

Status InjectTraceFilter(const Tracee& thread, WatchedFds watched) {
  return InjectCalls(thread, [&](const InjectedCall& call) -> Status {
    SSI_ASSIGN(const std::uint64_t other,
               LoadFilter(thread.pid(), call,
                          BuildTrapFilter(SECCOMP_RET_TRACE, watched),
                          SECCOMP_FILTER_FLAG_TSYNC));
    return other == 0 ? Status()
                      : Fail(ErrorCode::kDenied,
                             "thread {} has another seccomp filter", other);
  });
}

Status InjectIdFilter(const Tracee& thread) {
  return InjectCalls(thread, [&](const InjectedCall& call) -> Status {
    SSI_TRY(LoadFilter(thread.pid(), call,
                       IdFilterFor(thread, SECCOMP_RET_TRACE),
                       SECCOMP_FILTER_FLAG_TSYNC));
    return {};
  });
}

Status InjectIdFilterAtExec(const Tracee& thread) {
  SSI_TRY(FinishCurrentCall(thread));
  return InjectIdFilter(thread);
}

bool HasSeccompNotifications() {
  const std::uint32_t action = SECCOMP_RET_USER_NOTIF;
  return ::syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &action) == 0;
}

Result<UniqueFd> InjectNotifyFilter(const Tracee& thread) {
  SSI_ASSIGN(const UniqueFd process, PidFdOpen(Raw(ProcessOf(thread.pid()))));
  // A call that only an earlier filter traps would fail with ENOSYS.
  auto filter =
      BuildTrapFilter(SECCOMP_RET_USER_NOTIF, WatchedFds::Everything());
  if (ReadsRealIds(thread.pid())) {
    filter.pop_back();  // it allows all other calls
    std::ranges::copy(IdFilterFor(thread, SECCOMP_RET_USER_NOTIF),
                      std::back_inserter(filter));
  }
  Result<UniqueFd> listener;
  const auto inject = [&](const InjectedCall& call) -> Status {
    SSI_ASSIGN(const std::uint64_t fd,
               LoadFilter(thread.pid(), call, filter,
                          SECCOMP_FILTER_FLAG_NEW_LISTENER));
    listener = PidFdGetFd(process.get(), static_cast<int>(fd));
    SSI_TRY(call(SYS_close, {fd}));
    return {};
  };
  SSI_TRY(InjectCalls(thread, inject));
  return listener;
}

}  // namespace ssi
