#include "node/hosting/load_meter.h"

#include <fcntl.h>

#include <algorithm>
#include <numeric>
#include <string_view>

#include "process/procfs/proc_files.h"
#include "process/procfs/sched_time.h"
#include "process/procfs/stat_fields.h"

namespace ssi {

namespace {

double Part(Nanos time, Nanos of) {
  return static_cast<double>(time.count()) / static_cast<double>(of.count());
}

}  // namespace

bool LoadMeter::IsHere(pid_t thread) const {
  if (cpus_.empty()) {
    return true;
  }
  constexpr std::size_t kProcessor = 39;
  auto stat = StatFields::ReadThread(HostPid{thread});
  return stat && cpus_.contains(static_cast<unsigned>(
                     stat->Number(kProcessor).value_or(-1)));
}

void LoadMeter::Busy::Add(ProcessOrigin::Kind kind, double part) {
  all += part;
  owner += kind == ProcessOrigin::Kind::kOwner ? part : 0;
  jobs += kind == ProcessOrigin::Kind::kJob ? part : 0;
}

LoadMeter::Busy LoadMeter::Count(Nanos passed, bool first,
                                 const std::vector<pid_t>& heads) {
  // A smaller load is noise and not worth walking the ancestors for.
  constexpr double kLeast = 0.02;
  Busy busy;
  auto look_at = [&](pid_t process, int tasks, pid_t thread) {
    auto time = BusyTimeOf(tasks, thread);
    if (!time) {
      return;
    }
    auto [seen, is_new] = seen_.try_emplace(thread);
    // All time of a new thread falls into this interval. A counter that has
    // decreased means that the tid was reused.
    Nanos more =
        *time - (*time >= seen->second.busy ? seen->second.busy : Nanos(0));
    seen->second = {*time, looks_};
    if (more <= Nanos(0) || first) {
      return;
    }
    double part = Part(std::min(more, passed), passed);
    ProcessOrigin employer = part >= kLeast
                                 ? ClassifyProcess(process, heads)
                                 : ProcessOrigin{ProcessOrigin::Kind::kSsi};
    // If the node is part of a machine, its jobs may run on any CPU but count
    // only toward its own load.
    bool here = employer.kind == ProcessOrigin::Kind::kJob && !cpus_.empty()
                    ? std::ranges::contains(heads, employer.head)
                    : IsHere(thread);
    if (here) {
      busy.Add(employer.kind, part);
    }
  };
  for (const HostPid pid : AllProcesses()) {
    (void)ForEachNumericEntry(
        ProcPath(pid, "task"),
        [&](int tasks, pid_t thread) { look_at(Raw(pid), tasks, thread); });
  }
  return busy;
}

void LoadMeter::Look(Nanos now, bool closely, const std::vector<pid_t>& heads) {
  Nanos passed = now - std::exchange(looked_, now);
  Busy latest{.all = busy_.Look()};
  bool counted = false;
  if (!closely || passed <= Nanos(0)) {
    seen_.clear();
    owner_ = {};
  } else {
    bool first = seen_.empty();
    ++looks_;
    Busy threads = Count(passed, first, heads);
    std::erase_if(seen_, [this](const auto& entry) {
      return entry.second.look != looks_;
    });
    counted = !first;
    latest = counted ? threads : latest;
    owner_[looks_ % owner_.size()] = latest.owner;
  }
  jobs_ = latest.jobs;
  // Moving average, so that one short burst does not count as load.
  constexpr double kNew = 0.6;
  bool as_before = std::exchange(counted_, counted) || !counted;
  runnable_ += (latest.all - runnable_) * (as_before ? kNew : 1);
}

double LoadMeter::owner() const {
  return std::accumulate(owner_.begin(), owner_.end(), 0.0) /
         static_cast<double>(owner_.size());
}

}  // namespace ssi
