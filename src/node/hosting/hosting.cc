#include "node/hosting/hosting.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include <spdlog/spdlog.h>

#include "balancer/policy.h"
#include "balancer/switches.h"
#include "base/cpus.h"
#include "base/gpus.h"
#include "migration/memory/retained_pages.h"
#include "node/hosting/speed.h"
#include "node/membership/self.h"
#include "process/procfs/cgroup_limits.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kLoadSampleInterval = 500ms;
// Interval for repeating an eviction request, in case it failed.
constexpr Nanos kEvictionRetryInterval = 2s;
// If less than this fraction of the memory for guests is free, the largest
// guest is evicted. Its home node should react earlier (balancer/policy.h).
constexpr double kMinFree = 0.05;

// Excludes kFull: Arrivals refuses with a message that has the guest count.
constexpr std::uint32_t kClosedToAll = balancer::kNoGuests | balancer::kOwner |
                                       balancer::kHours | balancer::kLeaving;
constexpr std::uint32_t kClosedToOthers = kClosedToAll | balancer::kLoginNode;

// A limit of 0 is none.
template <typename Number>
Number WithinLimit(Number value, Number limit) {
  return limit == 0 ? value : std::min(value, limit);
}

unsigned WholeCpus(double load) {
  return static_cast<unsigned>(std::lround(std::max(0.0, load)));
}

// Returns an empty list for the whole machine, which is cheaper to measure.
std::vector<unsigned> CpusToWatch(const DaemonOptions& options) {
  auto cpus = options.cpus.empty() ? AllowedCpus() : options.cpus;
  bool all = static_cast<long>(cpus.size()) >= ::sysconf(_SC_NPROCESSORS_ONLN);
  return all ? std::vector<unsigned>() : cpus;
}

}  // namespace

std::uint64_t MemoryOfTrees(const std::vector<pid_t>& heads) {
  auto is_head = [&heads](pid_t pid) {
    return std::ranges::contains(heads, pid);
  };
  constexpr std::uint64_t kMuch = std::uint64_t{16} << 20;
  std::uint64_t sum = 0;
  for (pid_t pid : WithDescendants(heads, is_head)) {
    const std::uint64_t memory =
        is_head(pid) && IsOurs(pid) ? 0 : PrivateMemoryOf(HostPid{pid});
    sum += memory >= kMuch && HasRetainedPages(HostPid{pid}) ? 0 : memory;
  }
  return sum;
}

Hosting::Hosting(Loop& loop, const Clock& clock, const DaemonOptions& options,
                 GuestHosts& guests, TaskHosts& tasks, Hooks hooks)
    : clock_(clock),
      options_(options),
      guests_(guests),
      tasks_(tasks),
      hooks_(std::move(hooks)),
      slots_(options.name, tasks.admission().ledger()),
      timer_(loop),
      meter_(CpusToWatch(options)),
      speed_(options.speed > 0 ? options.speed : SpeedOfCpu(SpeedPath())),
      cpus_(static_cast<double>(
          (options.cpus.empty() ? AllowedCpus() : options.cpus).size())),
      memory_total_(MemoryTotal(options)) {
  auto limits = OwnCgroupLimits();
  if (limits.cpus && *limits.cpus < cpus_) {
    // Model a CPU quota as slower CPUs, not as fewer.
    speed_ *= *limits.cpus / cpus_;
  }
  task_cpus_ = static_cast<unsigned>(
      std::max(1.0, std::min(cpus_, limits.cpus.value_or(cpus_))));
  Look();
  Later();
}

unsigned Hosting::GuestCount() const {
  return guests_.guests() + tasks_.admission().Reserved().tasks;
}

void Hosting::Later() {
  constexpr Nanos kRestingSampleInterval = std::chrono::seconds(30);
  timer_.Start(
      kLoadSampleInterval,
      [this] {
        bool owner = options_.owner != OwnerRule::kShare && GuestCount() > 0;
        meter_.Look(clock_.Boot(), owner || !slots_.empty() || hooks_.wanted(),
                    hooks_.heads());
        Look();
        Later();
      },
      kRestingSampleInterval);
}

void Hosting::ReadMemory() {
  if (options_.memory_size == 0) {
    memory_free_ = MemoryFree();
    memory_pressure_ = PressureOf("memory");
    return;
  }
  // For a node that is part of a machine, only its own processes count.
  const std::uint64_t used =
      guests_.memory() + tasks_.memory() + MemoryOfTrees(hooks_.heads());
  memory_free_ = memory_total_ - std::min(used, memory_total_);
}

void Hosting::Look() {
  slots_.Expire(clock_.Boot());
  ReadMemory();
  cpu_pressure_ = PressureOf("cpu");
  balancer::OwnerPriority::Load load;
  load.owner = meter_.owner();
  load.owner_now = meter_.owner_now();
  load.runnable = meter_.runnable();
  load.cpus = cpus_;
  load.memory_pressure = memory_pressure_;
  load.guests = guests_.guests() + tasks_.admission().Reserved().cpus;
  guest_limit_ = options_.max_guests;
  if (options_.owner != OwnerRule::kShare) {
    owner_.Look(load, clock_.Boot());
    owner_room_ = balancer::OwnerPriority::Room(load);
    if (owner_room_ != 0 && (guest_limit_ == 0 || owner_room_ < guest_limit_)) {
      guest_limit_ = owner_room_;
    }
  }
  SetLimits();
  EnforceOwnerPriority();
  EnforceMemoryLimit();
}

// Returns the free memory that is not reserved for processes already here.
std::uint64_t Hosting::MemoryLeft() const {
  const std::uint64_t unreserved = std::min(
      memory_free_, memory_total_ - tasks_.admission().Reserved().memory);
  return unreserved -
         std::min(unreserved, hooks_.promised() + guests_.promised());
}

std::uint64_t Hosting::MemoryForGuests() const {
  if (options_.guest_memory == 0) {
    return MemoryLeft();
  }
  // The margin keeps evicted guests from returning at once.
  const std::uint64_t most = options_.guest_memory - options_.guest_memory / 10;
  const std::uint64_t taken =
      guests_.memory() + tasks_.admission().Reserved().memory;
  return std::min(MemoryLeft(), most - std::min(taken, most));
}

std::uint64_t Hosting::MemoryFreeFor(pid_t pid) const {
  const std::uint64_t free = options_.memory_size == 0
                                 ? MemoryFree()
                                 : std::min(memory_free_, MemoryFree());
  const auto own =
      ReadCgroupLimits(ReadProc(HostPid{pid}, "cgroup").value_or(""));
  return std::min(free, own.memory_free.value_or(free));
}

unsigned Hosting::HomeCpus() const {
  return WithinLimit(task_cpus_,
                     static_cast<unsigned>(options_.home_cpus.size()));
}

balancer::Resources Hosting::LargestSlot() const {
  return {task_cpus_,
          WithinLimit(WithinLimit(memory_total_, options_.guest_memory),
                      options_.memory),
          1, CountGpus()};
}

balancer::Resources Hosting::SlotCapacity() const {
  const GuestUsage others = slots_.Uncovered(guests_.UsageByJob());
  balancer::Resources capacity{
      WithinLimit(task_cpus_, owner_room_),
      WithinLimit(memory_total_, options_.guest_memory),
      WithinLimit(std::numeric_limits<unsigned>::max(),
                  slots_.empty() ? options_.max_guests : guest_limit_),
      CountGpus()};
  capacity.Subtract({0, others.memory, others.guests});
  if (slots_.empty()) {
    return capacity;  // balancers move other work out of the way of tasks
  }
  const double owner = meter_.knows_parts()
                           ? meter_.owner_now()
                           : meter_.runnable() - others.work -
                                 slots_.UsedCpus() -
                                 tasks_.admission().Reserved().cpus;
  // An owner who needs the last CPU closes the node, or has agreed to share it.
  const double left = std::clamp<double>(cpus_ - owner, 1, task_cpus_);
  capacity.cpus =
      std::min(capacity.cpus, WholeCpus(left - others.work - meter_.jobs()));
  return capacity;
}

wire::SlotsResponse Hosting::LeaseSlots(const wire::SlotsRequest& request) {
  slots_.Record(request, clock_.Boot());
  SetLimits();
  // A balancer would move guests off a node that has less.
  const auto margin =
      static_cast<std::uint64_t>(static_cast<double>(memory_total_) *
                                 (1 - balancer::Settings().max_memory_usage));
  GuestSlots::Offer offer{
      balancer::WhyClosed(Switches() & (kClosedToOthers | balancer::kQuiet)),
      LargestSlot(),
      std::min(MemoryForGuests(),
               MemoryLeft() - std::min(MemoryLeft(), margin))};
  if (offer.closed.empty()) {
    offer.closed = hooks_.closed_to(request.home());
  }
  auto response = slots_.Grant(request.job(), offer, clock_.Boot());
  SetLimits();  // passes returned slots on
  return response;
}

void Hosting::SetTaskLimits(const std::string& closed) {
  TaskLimits limits;
  if (!options_.accept_jobs) {
    limits.refused = "it takes no direct tasks (ssid --accept-jobs)";
  }
  limits.closed = closed;
  limits.closed_to = [this](const std::string& home) {
    return home != options_.name &&
                   (hooks_.switches() & balancer::kLoginNode) != 0
               ? balancer::WhyClosed(balancer::kLoginNode)
               : hooks_.closed_to(home);
  };
  limits.largest_task = LargestSlot();
  limits.capacity = SlotCapacity();
  tasks_.admission().SetLimits(std::move(limits));
}

void Hosting::SetLimits() {
  const std::uint32_t switches = Switches();
  balancer::GuestLimits limits;
  limits.closed = balancer::WhyClosed(switches & kClosedToOthers);
  SetTaskLimits(balancer::WhyClosed(switches & kClosedToAll));
  const balancer::Resources reserved = tasks_.admission().Reserved();
  limits.guest_limit = guest_limit_ - std::min(guest_limit_, reserved.tasks);
  if (guest_limit_ != 0 && limits.guest_limit == 0 && limits.closed.empty()) {
    limits.closed = balancer::WhyClosed(balancer::kFull);
  }
  limits.memory_left = MemoryForGuests();
  limits.time_left = TimeLeftInWindow(options_.hours, clock_.Real());
  if (const auto calm = owner_.ExpectedIdleTime(clock_.Boot())) {
    limits.time_left = std::min(*calm, limits.time_left.value_or(*calm));
  }
  guests_.SetLimits(limits);
}

// `ends_with` too indicates a batch job. The batch system may count retained
// pages as used and kill the job for them.
bool Hosting::HasSpareMemory() const {
  return options_.ends_with.empty() && !options_.allocation.exists() &&
         MemoryLeft() > memory_total_ / 4;
}

void Hosting::EnforceOwnerPriority() {
  std::uint32_t now = Switches();
  bool owner = (now & balancer::kOwner) != 0;
  bool freeze = owner && options_.owner == OwnerRule::kFreeze;
  if (freeze || frozen_) {
    guests_.Freeze(freeze);
    frozen_ = freeze;
  }
  bool leave = (owner && !freeze) || (now & balancer::kHours) != 0;
  const bool evicts_guests = leave && guests_.guests() > 0;
  // Tasks are not frozen: once saved, they can continue elsewhere.
  const bool evicts_tasks =
      (leave || freeze) && tasks_.admission().Reserved().tasks > 0;
  if ((!evicts_guests && !evicts_tasks) ||
      clock_.Boot() - asked_ < kEvictionRetryInterval) {
    return;
  }
  asked_ = clock_.Boot();
  const std::string why =
      balancer::WhyClosed(now & (balancer::kOwner | balancer::kHours));
  const std::string reason = fmt::format("{}: {}", options_.name, why);
  tasks_.AskToLeave(LeaveBecause(reason));
  if (evicts_guests) {
    spdlog::info("sending {} guests home: {}", guests_.guests(), why);
    guests_.AskToLeave(LeaveBecause(reason));
  }
}

void Hosting::EnforceMemoryLimit() {
  std::uint64_t guests = guests_.memory();
  auto most = static_cast<double>(options_.guest_memory);
  bool full = static_cast<double>(memory_free_) <
              kMinFree * static_cast<double>(memory_total_);
  bool too_much =
      most > 0 && static_cast<double>(guests) > (1 - kMinFree) * most;
  if (guests > 0 && (full || too_much) &&
      clock_.Boot() - asked_ >= kEvictionRetryInterval) {
    asked_ = clock_.Boot();
    guests_.AskLargestToLeave(
        fmt::format("{} has no memory left for it", options_.name));
  }
}

std::uint32_t Hosting::Switches() {
  std::uint32_t bits = hooks_.switches();
  if (!options_.balance) {
    bits |= balancer::kNoBalance;
  }
  if (options_.owner == OwnerRule::kShare) {
    bits |= balancer::kShares;
  }
  if (options_.accept_jobs) {
    bits |= balancer::kTakesTasks;
  }
  if (owner_.needs()) {
    bits |= balancer::kOwner;
  }
  if (!Within(options_.hours, clock_.Real())) {
    bits |= balancer::kHours;
  }
  if (guest_limit_ != 0 &&
      GuestCount() + guests_.arrivals().count(clock_.Boot()) >= guest_limit_) {
    bits |= balancer::kFull;
  }
  return bits;
}

wire::NodeLoad Hosting::Load() {
  Nanos now = clock_.Boot();
  wire::NodeLoad load;
  load.set_load(LoadAverage());
  auto& arrivals = guests_.arrivals();
  // The meter misses short tasks, and a reserved CPU is taken even if idle.
  const double reserved =
      tasks_.admission().Reserved().cpus + slots_.UsedCpus();
  load.set_runnable(std::max(meter_.runnable(), reserved) + arrivals.work(now));
  load.set_owner(meter_.owner());
  load.set_speed(speed_);
  load.set_cpu_pressure(cpu_pressure_);
  load.set_memory_pressure(memory_pressure_);
  std::uint64_t left = MemoryLeft();
  load.set_memory_free(left - std::min(left, arrivals.memory(now)));
  load.set_guests(GuestCount());
  load.set_switches(Switches());
  return load;
}

}  // namespace ssi
