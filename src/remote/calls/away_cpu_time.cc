// AwayCalls: CPU clocks, as the sum of the stand-in's time and remote time.
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>

#include <cstring>

#include "process/procfs/peak_rss.h"
#include "process/time/added_cpu_time.h"
#include "process/time/cpu_time.h"
#include "process/time/cpu_timers.h"
#include "remote/calls/away_calls.h"

namespace ssi {

using supervisor::Decision;

CpuTime AwayCalls::UsedAway() const {
  auto here = CpuTimeOf(parts_.guest);
  return here ? *here + parts_.followed.cpu_elsewhere
              : parts_.followed.cpu_elsewhere;
}

CpuTime AwayCalls::UsedByThread() const {
  return UsedByThread(parts_.tid, parts_.thread_id);
}

CpuTime AwayCalls::UsedByThread(HomePid tid, HostPid here) const {
  CpuTime used = CpuTimeOfThread(here).value_or(CpuTime{});
  for (const auto& thread : parts_.followed.threads) {
    if (thread.tid == tid) {
      used = used + thread.cpu_elsewhere;
    }
  }
  return used;
}

// Returns the thread whose CPU time `call` queries, or nullopt if it does not
// query a single thread.
std::optional<HomePid> AwayCalls::ThreadOfClock(
    const Notification& call) const {
  auto which = static_cast<clockid_t>(call.args[0]);
  if (call.number == SYS_getrusage && which == RUSAGE_THREAD) {
    return parts_.tid;
  }
  if (call.number != SYS_clock_gettime) {
    return std::nullopt;
  }
  auto clock = CpuClockOf(which);
  if (!clock || !clock->thread) {
    return std::nullopt;
  }
  return clock->id == 0 ? parts_.tid : HomePid{clock->id};
}

namespace {

// Adds remote CPU time to the home kernel's result for the stand-in.
void AddCpuTime(int nr, const CpuTime& more, std::span<std::byte> bytes) {
  switch (nr) {
    case SYS_times:  // struct tms begins with utime and stime
      AddToTicks(bytes, more);
      break;
    case SYS_getrusage:
      AddToRusage(bytes, more);
      break;
    case SYS_clock_gettime:
      AddToTimespec(bytes, more.user + more.system);
      break;
    default:
      break;
  }
}

}  // namespace

void AwayCalls::AddPeakRss(int nr, std::span<std::byte> bytes) const {
  rusage used{};
  if (nr != SYS_getrusage || bytes.size() < sizeof used) {
    return;
  }
  std::memcpy(&used, bytes.data(), sizeof used);
  const std::uint64_t peak =
      std::max(parts_.followed.peak_rss, PeakRssOf(parts_.thread_id));
  used.ru_maxrss = std::max(used.ru_maxrss, static_cast<long>(peak >> 10));
  std::memcpy(bytes.data(), &used, sizeof used);
}

void AwayCalls::CpuClock(const Notification& call, const Decision& decision) {
  // Home adds the children's remote time itself (deputy/calls/child_usage.h).
  bool own = call.number != SYS_getrusage ||
             static_cast<int>(call.args[0]) != RUSAGE_CHILDREN;
  int nr = call.number;
  Forwarder::Adjust adjust;
  if (auto thread = ThreadOfClock(call)) {
    auto here = hooks_.thread_of(*thread);
    if (here) {
      adjust = [this, nr, tid = *thread, here = *here](
                   std::uint8_t, std::span<std::byte> bytes) {
        AddCpuTime(nr, UsedByThread(tid, here), bytes);
        AddPeakRss(nr, bytes);
      };
    }
  } else if (own) {
    adjust = [this, nr](std::uint8_t, std::span<std::byte> bytes) {
      AddCpuTime(nr, UsedAway(), bytes);
      AddPeakRss(nr, bytes);
    };
  }
  (void)parts_.forwarder.Forward(
      *decision.row, call.args, [this](std::int64_t result) { Answer(result); },
      std::move(adjust));
}

}  // namespace ssi
