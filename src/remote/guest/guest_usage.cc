// Guest: usage reports (CPU time, memory, syscall counts).
#include <sys/syscall.h>

#include "process/procfs/peak_rss.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/sched_time.h"
#include "process/time/cpu_time.h"
#include "remote/guest/guest.h"

namespace ssi {

wire::Usage Guest::UsedCpu() const {
  wire::Usage usage;
  if (body_) {
    if (auto used = CpuTimeOf(body_->pid())) {
      usage.set_cpu_user_ns(used->user.count());
      usage.set_cpu_system_ns(used->system.count());
    }
  }
  return usage;
}

// A `thread` of 0 means the whole process.
CpuTime Guest::UsedAwayBy(std::int32_t thread) const {
  if (thread == 0) {
    return tasks_.begin()->second->calls.UsedAway();
  }
  const auto* task = FindTask(HomePid{thread});
  return task == nullptr ? CpuTime{} : task->calls.UsedByThread();
}

std::uint64_t Guest::PeakRss() const {
  return std::max(tracked_image_.peak_rss,
                  body_ && !tasks_.empty() ? PeakRssOf(body_->living()) : 0);
}

wire::Usage Guest::CpuUsage() const {
  wire::Usage usage = UsedCpu();
  usage.set_cpu_only(true);
  if (body_) {
    usage.set_busy_ns(BusyTimeOf(body_->living()).count());
  }
  for (const auto& [here, task] : tasks_) {
    CpuTime used = task->calls.UsedByThread();
    auto& thread = *usage.add_threads();
    thread.set_thread(Raw(task->tid));
    thread.set_cpu_user_ns(used.user.count());
    thread.set_cpu_system_ns(used.system.count());
  }
  return usage;
}

wire::Usage Guest::Usage() const {
  wire::Usage usage = Counted();
  if (body_) {
    usage.set_host_pid(Raw(body_->pid()));
    usage.set_memory(PrivateMemoryOf(body_->living()));
    usage.set_busy_ns(BusyTimeOf(body_->living()).count());
  }
  return usage;
}

wire::Usage Guest::Counted() const {
  wire::Usage usage = UsedCpu();
  usage.set_peak_rss(PeakRss());
  auto counts = exited_thread_counts_;
  for (const auto& [here, task] : tasks_) {
    for (const auto& [key, counted] : task->calls.counts()) {
      counts[key] += counted;
    }
  }
  files_.fast_path().ReportCallCounts(
      [&counts](int nr, GuestThreadInterface::Made made, std::uint64_t count) {
        const auto* row = supervisor::FindCall(nr);
        const bool is_known =
            supervisor::IsResultCached(nr) || nr == SYS_getpid;
        using supervisor::CallClass;
        counts[{is_known ? CallClass::kHomeKnown
                : made == GuestThreadInterface::Made::kHere || row == nullptr
                    ? CallClass::kSharedFile
                    : row->call_class,
                nr}] += {count, count};
      });
  for (const auto& [key, counted] : counts) {
    auto& call = *usage.add_calls();
    call.set_class_(static_cast<std::uint32_t>(key.first));
    call.set_number(key.second);
    call.set_count(counted.calls);
    call.set_answered_here(counted.answered_here);
  }
  return usage;
}

}  // namespace ssi
