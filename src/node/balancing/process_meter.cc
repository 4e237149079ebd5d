#include "node/balancing/process_meter.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "process/procfs/program.h"
#include "process/procfs/sched_time.h"
#include "process/procfs/stat_fields.h"
#include "proto/states.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Minimum measurement interval, because the kernel accounts in ticks.
constexpr Nanos kMinTime = 400ms;
constexpr Nanos kFirstTime = 100ms;
// The rate of forwarded syscalls needs a shorter interval.
constexpr Nanos kForwardingSampleTime = 200ms;
// A process that repeatedly returns home for syscalls remains there for up to
// two seconds each time.
constexpr Nanos kMaxTemporaryReturn = 3s;
// Weight of the newest sample in a moving average.
constexpr double kNewPart = 0.6;

double ThreadsOf(std::int32_t pid) {
  constexpr std::size_t kThreadsField = 20;
  auto stat = StatFields::Read(HostPid{pid});
  return stat ? static_cast<double>(stat->Number(kThreadsField).value_or(1))
              : 1;
}

// Returns the start time on CLOCK_BOOTTIME, or `now` if the process is gone.
Nanos StartOf(std::int32_t pid, Nanos now) {
  auto stat = StatFields::Read(HostPid{pid});
  return stat ? stat->started().value_or(now) : now;
}

// Returns whether the local /proc reflects the entry's activity. It does not
// for an entry that represents a whole job.
bool IsVisibleInProc(const wire::ProcessStatus& process) {
  return GetState(process) == ProcessState::kHome && process.whole() == 0;
}

// Returns the age of the CPU time, which remote nodes report once a second.
Nanos AgeOf(const wire::ProcessStatus& process) {
  return InNanos(process.cpu_age());
}

}  // namespace

// The list does not say whether a process is at home only for a syscall. That
// is inferred if it was remote before and its count of returns has grown.
std::string ProcessMeter::AssignedNode(const wire::ProcessStatus& process,
                                       Nanos now, Known& known) {
  const std::string& before = known.rates.place;
  bool left = !process.guest() && process.where() == process.home() &&
              !before.empty() && before != process.home();
  if (!left) {
    known.left = {};
    return process.where();
  }
  if (process.came_home() > known.asked.returns) {
    known.left = now;
  }
  return known.left != Nanos(0) && now - known.left < kMaxTemporaryReturn
             ? before
             : process.where();
}

void ProcessMeter::OnSentHome(std::int32_t pid) {
  for (auto& [key, known] : known_) {
    if (key.second == pid) {
      known.rates.place.clear();
    }
  }
}

void ProcessMeter::OnWaited(std::int32_t pid, const std::string& node,
                            balancer::MountWait waited) {
  for (auto& [key, known] : known_) {
    if (key.second == pid) {
      known.mount_waits[node].time += waited.time;
      known.mount_waits[node].requests += waited.requests;
    }
  }
}

void ProcessMeter::SampleMountWaits(const wire::ProcessStatus& process,
                                    Nanos now, Known& known) {
  if (process.guest() || now - known.mount_sampled_at < kMinTime) {
    return;
  }
  const Nanos before = std::exchange(known.mount_sampled_at, now);
  Rates& rates = known.rates;
  rates.data.Add({.time = before == Nanos(0) ? Nanos(0) : now - before,
                  .where = rates.place,
                  .is_at_home = rates.place == process.home(),
                  .cpus = rates.cpu,
                  .waiting = rates.call_rates.waiting(),
                  .waits = std::exchange(known.mount_waits, {})});
}

ProcessMeter::Counted ProcessMeter::Count(const wire::ProcessStatus& process,
                                          Nanos now) const {
  bool home = IsVisibleInProc(process);
  Counted counted;
  counted.at = now - AgeOf(process);
  counted.cpu = process.cpu_home() + process.cpu_away();
  counted.busy =
      home ? BusyTimeOf(HostPid{process.pid()}) : InNanos(process.busy_away());
  counted.calls = process.home_calls();
  counted.memory = process.memory();
  if (home) {
    counted.home = HomeCounters::Read(process.pid(), shared_);
  }
  return counted;
}

// A process seen for the first time is measured from its start.
void ProcessMeter::Begin(const wire::ProcessStatus& process, Nanos now,
                         Known& known) const {
  known.where = process.where();
  known.state = process.state();
  known.program = ExecIdOf(process.pid());
  known.counted = Count(process, now);
  Nanos start = StartOf(process.pid(), now);
  if (start < now) {
    known.counted = {};
    known.counted.at = start;
    known.counted.memory = process.memory();
  }
}

void ProcessMeter::Measure(const Counted& before, const Counted& now, bool home,
                           double crowd, Known& known) {
  double passed = InSeconds(now.at - before.at);
  auto mix = [&known](double& average, double latest) {
    average += (latest - average) * (known.rates.measured ? kNewPart : 1);
  };
  double used = std::max(0.0, now.cpu - before.cpu);
  // The run queue time of a whole job is unknown. Estimate its runnable threads
  // from its CPU time and the contention on the node.
  double work = now.busy > Nanos(0)
                    ? InSeconds(std::max(Nanos(0), now.busy - before.busy))
                    : used * crowd;
  Rates& rates = known.rates;
  mix(rates.cpu, used / passed);
  mix(rates.work, work / passed);
  mix(rates.calls,
      static_cast<double>(now.calls - std::min(before.calls, now.calls)) /
          passed);
  // Ignore the first interval, because every program grows at startup.
  double growth =
      (static_cast<double>(now.memory) - static_cast<double>(before.memory)) /
      passed;
  rates.growth += rates.measured ? (growth - rates.growth) * kNewPart : 0;
  rates.measured = true;
  if (home) {
    rates.call_rates.AtHome(Since(before.home, now.home, now.at - before.at,
                                  std::exchange(known.children, 0)));
  }
}

void ProcessMeter::CountForwarded(const wire::ProcessStatus& process, Nanos now,
                                  const balancer::Costs& costs, Known& known) {
  ForwardingCounters asked{now, process.home_calls(), process.came_home()};
  ForwardingCounters before = known.asked;
  if (before.at != Nanos(0) && now - before.at < kForwardingSampleTime) {
    return;
  }
  known.asked = asked;
  if (before.at == Nanos(0)) {
    return;
  }
  balancer::RemoteCounts did;
  did.time = now - before.at;
  did.cpus = known.rates.cpu;
  did.calls = asked.calls - std::min(before.calls, asked.calls);
  did.returns = asked.returns - std::min(before.returns, asked.returns);
  did.link = static_cast<std::int64_t>(did.calls) * costs.call +
             static_cast<std::int64_t>(2 * did.returns) *
                 costs.MigrationTime(process.memory());
  known.rates.call_rates.Away(did, InNanos(known.rates.used));
}

// Counts a newly listed process as a child of its parent.
void ProcessMeter::CountChild(const wire::ProcessStatus& process) {
  auto found =
      known_.find(Key(process.job(), ParentOf(HostPid{process.pid()})));
  if (found != known_.end()) {
    ++found->second.children;
  }
}

bool ProcessMeter::IsNewProgram(const wire::ProcessStatus& process,
                                Known& known) {
  auto program = ExecIdOf(process.pid());
  return program != 0 && std::exchange(known.program, program) != program;
}

void ProcessMeter::SampleProcess(const wire::ProcessStatus& process,
                                 const FindNode& node) {
  Nanos now = clock_.Boot();
  bool home = IsVisibleInProc(process);
  auto [entry, is_new] = known_.try_emplace(Key(process.job(), process.pid()));
  Known& known = entry->second;
  known.look = looks_;
  std::string place = AssignedNode(process, now, known);
  known.rates.place = place;
  if (is_new && home) {
    Begin(process, now, known);
    CountChild(process);
  }
  if (!is_new && known.where != place) {
    known.rates.came = now;
    known.rates.call_rates.Arrive();
    known.asked = {};
  }
  SampleMountWaits(process, now, known);
  if (!process.guest() && place != process.home()) {
    CountForwarded(process, now, node(place).costs, known);
    if (place != process.where()) {
      known.where = place;
      return;  // home for a syscall; measured on its assigned node
    }
  }
  bool same = known.where == place && known.state == process.state();
  known.where = place;
  if (same && now - AgeOf(process) - known.counted.at <
                  (known.rates.measured ? kMinTime : kFirstTime)) {
    known.rates.used =
        process.cpu_home() + process.cpu_away() - known.cpu_before;
    return;
  }
  Counted counted = Count(process, now);
  const bool may_have_run = home || !same || counted.cpu != known.counted.cpu;
  if (!process.guest() && may_have_run && IsNewProgram(process, known)) {
    known.cpu_before = is_new ? 0 : counted.cpu;
    known.rates = {.place = place, .came = known.rates.came};
    known.children = 0;
    same = false;
  }
  if (same) {
    // For a whole job, the CPU usage indicates the number of running threads.
    double most = process.guest() || !may_have_run ? 1
                  : process.whole() > 0            ? known.rates.cpu + 1
                                                   : ThreadsOf(process.pid());
    Measure(known.counted, counted, home, node(place).crowd, known);
    known.rates.work = std::min(known.rates.work, std::max(1.0, most));
  }
  known.rates.used = counted.cpu - known.cpu_before;
  known.state = process.state();
  known.counted = counted;
}

void ProcessMeter::Look(wire::ProcessesResponse& processes,
                        const FindNode& node) {
  ++looks_;
  for (auto& process : *processes.mutable_processes()) {
    SampleProcess(process, node);
    if (const Rates* rates = Find(process)) {
      process.set_cpu(rates->cpu);
      process.set_calls_per_second(
          GetState(process) == ProcessState::kHome ? 0 : rates->calls);
    }
  }
  std::erase_if(known_, [this](const auto& entry) {
    return entry.second.look != looks_;
  });
}

const ProcessMeter::Rates* ProcessMeter::Find(
    const wire::ProcessStatus& process) const {
  auto found = known_.find(Key(process.job(), process.pid()));
  return found == known_.end() ? nullptr : &found->second.rates;
}

}  // namespace ssi
