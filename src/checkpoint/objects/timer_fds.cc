#include "checkpoint/objects/timer_fds.h"

#include <sys/ioctl.h>
#include <sys/timerfd.h>

#include <cerrno>
#include <cstdio>

#include "base/clock.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/status_text.h"

namespace ssi::checkpoint {

namespace {

// TFD_IOC_SET_TICKS; <linux/timerfd.h> conflicts with <fcntl.h>.
constexpr unsigned long kSetTimerFdTicks = _IOW('T', 0, std::uint64_t);

bool IsTimerFd(const OpenFile& file) {
  return file.name == "anon_inode:[timerfd]";
}

Result<TimerFd> ReadTimerFd(const JobFd& fd) {
  SSI_ASSIGN(const UniqueFd timer, DuplicateJobFd(fd.Location()));
  // This also counts the overruns of a periodic timer, and restarts it.
  itimerspec setting{};
  if (::timerfd_gettime(timer.get(), &setting) != 0) {
    return FailErrno(errno, "read a timerfd");
  }
  // Only fdinfo has the ticks and the time left of one instant.
  const std::string info = FdInfo::ReadOwn(timer.get()).text;
  const auto clock = StatusNumber(info, "clockid").value_or(0);
  timespec left{};
  timespec now{};
  if (std::sscanf(std::string(StatusField(info, "it_value")).c_str(),
                  "(%ld, %ld)", &left.tv_sec, &left.tv_nsec) != 2 ||
      ::clock_gettime(static_cast<clockid_t>(clock), &now) != 0) {
    return RefuseProcess(fd.pid, "has a timerfd that cannot be read");
  }
  TimerFd saved;
  *saved.mutable_location() = fd.Location();
  saved.set_flags(
      static_cast<int>(StatusNumber(info, "settime flags", 8).value_or(0)));
  saved.set_ticks(StatusNumber(info, "ticks").value_or(0));
  saved.set_interval(InNanos(setting.it_interval).count());
  saved.set_left(InNanos(left).count());
  saved.set_read_at(InNanos(now).count());
  return saved;
}

itimerspec SettingOf(const TimerFd& saved) {
  const bool has_expired = saved.left() == 0 && saved.ticks() > 0;
  Nanos value(has_expired ? saved.interval() : saved.left());
  if (value > Nanos(0) && (saved.flags() & TFD_TIMER_ABSTIME) != 0) {
    value += Nanos(saved.read_at());
  }
  return {InTimespec(Nanos(saved.interval())), InTimespec(value)};
}

}  // namespace

Status SaveTimerFds(const JobFds& fds, KernelObjects& objects) {
  for (const JobFd& fd : DistinctFds(fds, IsTimerFd)) {
    SSI_ASSIGN(*objects.add_timer_fds(), ReadTimerFd(fd));
  }
  return {};
}

void RecountTimerFdTicks(KernelObjects& objects) {
  for (TimerFd& saved : *objects.mutable_timer_fds()) {
    if (saved.left() == 0) {
      const auto info =
          FdInfo::Read(HostPid{saved.location().pid()}, saved.location().fd());
      saved.set_ticks(StatusNumber(info.text, "ticks").value_or(saved.ticks()));
    }
  }
}

Status RestoreTimerFds(const KernelObjects& objects) {
  for (const TimerFd& saved : objects.timer_fds()) {
    SSI_ASSIGN(const UniqueFd timer, DuplicateJobFd(saved.location()));
    const itimerspec setting = SettingOf(saved);
    const std::uint64_t ticks = saved.ticks();
    if (::timerfd_settime(timer.get(), saved.flags(), &setting, nullptr) != 0 ||
        (ticks > 0 && ::ioctl(timer.get(), kSetTimerFdTicks, &ticks) != 0)) {
      return FailErrno(errno, "restore a timerfd");
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
