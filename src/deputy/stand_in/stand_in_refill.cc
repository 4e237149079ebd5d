// StandIn: restoring the image of a process that returns home.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "deputy/stand_in/reopen_file.h"
#include "deputy/stand_in/stand_in.h"
#include "migration/memory/page_reader.h"
#include "migration/memory/retained_pages.h"
#include "process/capture.h"
#include "process/cpu/foreign_state.h"
#include "process/signals/signal_order.h"
#include "process/signals/signal_queues.h"
#include "process/time/cpu_clocks.h"
#include "process/time/cpu_offsets.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/site_address.h"

namespace ssi {

namespace {

bool Overlaps(const Vma& vma, std::uint64_t start, std::uint64_t end) {
  return vma.start < end && start < vma.end;
}

}  // namespace

// Temporarily raises the process's rlimits, which would otherwise count the
// memory and fds that only ssi needs.
void StandIn::LiftLimits() {
  for (int resource : {RLIMIT_AS, RLIMIT_DATA, RLIMIT_NOFILE}) {
    auto which = static_cast<__rlimit_resource>(resource);
    rlimit limit{};
    if (::prlimit(Raw(pid_), which, nullptr, &limit) != 0) {
      continue;
    }
    constexpr rlim_t kMany = 1 << 20;  // default of fs.nr_open
    bool lifted = false;
    for (rlim_t high :
         {RLIM_INFINITY, std::max(limit.rlim_max, kMany), limit.rlim_max}) {
      rlimit value{high, std::max(high, limit.rlim_max)};
      lifted = lifted || ::prlimit(Raw(pid_), which, &value, nullptr) == 0;
    }
    if (lifted) {
      lifted_.push_back({resource, limit});
    }
  }
}

void StandIn::RestoreLimits() {
  for (const auto& lifted : lifted_) {
    ::prlimit(Raw(pid_), static_cast<__rlimit_resource>(lifted.resource),
              &lifted.limit, nullptr);
  }
  lifted_.clear();
}

Status StandIn::MakeRoomForAgent(const std::vector<ImageArea>& areas) {
  for (const auto& site : sites_) {
    std::uint64_t code = Raw(site->code());
    bool clear =
        std::none_of(areas.begin(), areas.end(), [&](const ImageArea& area) {
          return Overlaps(area.vma, code, code + site->size());
        });
    if (clear) {
      continue;
    }
    SSI_ASSIGN(auto mine, ReadVmaRanges(living()));
    for (const auto& area : areas) {
      mine.push_back(area.vma);
    }
    std::sort(mine.begin(), mine.end(),
              [](const Vma& a, const Vma& b) { return a.start < b.start; });
    auto to = FindSiteAddress(mine, site->size());
    if (!to) {
      return Fail(ErrorCode::kUnsupported, "no room for the agent");
    }
    SSI_TRY(MoveSite(*site, RemoteAddr{*to}));
  }
  return {};
}

Status StandIn::MoveSite(AgentSite& site, RemoteAddr to) {
  SSI_TRY(StopAll());
  SSI_ASSIGN(auto injector,
             Injector::Begin(first().tracee, RemoteAddr{syscall_instruction_}));
  RemoteAddr from = site.code();
  std::uint64_t windows = site.size() - kAgentCodeSize;
  for (auto [offset, size] : {std::pair(std::uint64_t{0}, kAgentCodeSize),
                              std::pair(kAgentCodeSize, windows)}) {
    SSI_TRY(
        injector.MustCall("mremap of the agent", SYS_mremap,
                          {Raw(from + offset), size, size,
                           MREMAP_MAYMOVE | MREMAP_FIXED, Raw(to + offset)}));
  }
  (void)injector.KeepBlocked();
  site.MoveTo(to);
  SSI_TRY(first().tracee.SetRegisters(injector.saved()));
  for (const auto& thread : threads_) {
    SSI_ASSIGN(auto registers, thread->tracee.GetRegisters());
    // Threads of other sites simply continue.
    SSI_TRY(sites_[thread->site].get() == &site
                ? StartAgent(thread->tracee, registers, site, *thread->window)
                : thread->tracee.Continue());
  }
  return {};
}

Status StandIn::Refill(const CapturedProcess& incoming,
                       const MappedFiles& files) {
  SSI_TRY(CheckThreads(incoming.image));
  incoming_ = incoming;
  const MemoryRun retained = retained_.Whole();
  auto is_in_the_way = [&retained](const ImageArea& area) {
    return Overlaps(area.vma, retained.address,
                    retained.address + retained.size);
  };
  if (retained.size != 0 &&
      (!unmapped_ || !HasUnlimitedAddressSpace(pid_) ||
       std::ranges::any_of(incoming.image.areas, is_in_the_way))) {
    SSI_TRY(UnmapRetainedPages());
  }
  LiftLimits();
  if (!unmapped_) {
    SSI_ASSIGN(auto now, ReadVmaRanges(living()));
    SSI_TRY(UnmapRest(now));
  }
  SSI_TRY(MakeRoomForAgent(incoming.image.areas));
  SSI_TRY(MatchKept());
  KeepSealed(incoming_.image.areas);
  AgentRunner runner = RunnerOf(first());
  CallBatch batch(runner);
  std::map<std::uint32_t, FileToMap> fds_by_id;
  auto number_of = [&](std::uint32_t id) -> Result<FileToMap> {
    if (auto known = fds_by_id.find(id); known != fds_by_id.end()) {
      return known->second;
    }
    if (files.fd(id) < 0) {
      return Fail(ErrorCode::kProtocol, "mapped file {} is not known", id);
    }
    const MappedFile& file = *files.Get(id);
    SSI_ASSIGN(const int fd,
               ReopenInStandIn(runner, living(), files.fd(id), file.path));
    return fds_by_id[id] = FileToMap{fd, file.shared};
  };
  auto mapped =
      MapAreas(runner, incoming_.image, incoming_.memory.contents, number_of);
  for (const auto& [id, file] : fds_by_id) {
    batch.Add("close", SYS_close, {static_cast<std::uint64_t>(file.number)});
  }
  SSI_TRY(batch.Flush());
  stop_pending_ |= runner.stop_pending();
  return mapped;
}

Status StandIn::MoveStagedIntoPlace(const StagingArea& staging,
                                    const Staged& staged) {
  AgentRunner runner = RunnerOf(first());
  Status taken =
      ssi::MoveStagedIntoPlace(runner, staging, staged, incoming_.image);
  stop_pending_ |= runner.stop_pending();
  return taken;
}

Status StandIn::AbortRefill() {
  RestoreLimits();
  AgentRunner runner = RunnerOf(first());
  CallBatch batch(runner);
  for (const auto& area : incoming_.image.areas) {
    if (area.source == ImageArea::Source::kAnonymous ||
        area.source == ImageArea::Source::kFile) {
      batch.Add("munmap", SYS_munmap, {area.vma.start, area.vma.size()});
    }
  }
  for (std::size_t i = 0; i < preserved_.size(); ++i) {
    if (!preserved_bytes_[i].empty()) {
      batch.Add(
          "mmap", SYS_mmap,
          {preserved_[i].address, preserved_[i].size, PROT_READ | PROT_WRITE,
           MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, ~std::uint64_t{0}, 0});
    }
  }
  SSI_TRY(batch.Flush());
  SSI_TRY(EmptyKept());
  for (std::size_t i = 0; i < preserved_.size(); ++i) {
    SSI_TRY(WriteMemory(living(), RemoteAddr{preserved_[i].address},
                        preserved_bytes_[i]));
  }
  incoming_ = {};
  return {};
}

// The image must have exactly the stand-in's threads.
Status StandIn::CheckThreads(const ProcessImage& image) const {
  std::size_t living = 0;
  for (const auto& thread : image.threads) {
    bool there = Find(HostPid{Raw(thread.tid)}) != nullptr;
    if (there == thread.exited) {
      return Fail(ErrorCode::kProtocol, "thread {} {}", Raw(thread.tid),
                  there ? "has not exited here" : "is not known here");
    }
    living += thread.exited ? 0U : 1U;
  }
  if (living != threads_.size()) {
    return Fail(ErrorCode::kProtocol, "{} of {} threads returned home", living,
                threads_.size());
  }
  return {};
}

// Requeues signals that the remote accepted but did not deliver. They stay
// pending until the thread's mask is restored. If the kernel refuses one
// (RLIMIT_SIGPENDING), the signal is lost rather than the process.
void StandIn::RequeueUndelivered() {
  for (const auto& thread : threads_) {
    auto status = Requeue(*thread);
    if (!status && status.error().code != ErrorCode::kGone) {
      spdlog::warn("process {}: a signal is lost: {}", Raw(pid_),
                   status.error().message);
    }
  }
}

Status StandIn::Requeue(StandInThread& thread) {
  if (thread.image.undelivered.empty()) {
    return {};
  }
  auto waiting = ReadSignalQueues(thread.tid());
  AgentRunner runner = RunnerOf(thread);
  CallBatch batch(runner);
  Task task{pid_, thread.tid()};
  for (const auto& signal : thread.image.undelivered) {
    // If the process's queue cannot be used, the thread's is as good: this
    // thread was already chosen for the signal.
    bool of_thread = signal.of_thread || !CanQueue(task, signal.info, false);
    SSI_TRY(AddToQueue(batch, task, signal.info, of_thread));
  }
  Status queued = batch.Flush();
  stop_pending_ |= runner.stop_pending();
  SSI_TRY(queued);
  return PutUndeliveredInFront(thread, waiting ? waiting->pending : 0);
}

// Undelivered signals are older than those in `pending`, so they go ahead of
// others with the same number.
Status StandIn::PutUndeliveredInFront(StandInThread& thread,
                                      std::uint64_t pending) {
  std::map<int, QueuedSignals> older;
  for (const auto& signal : thread.image.undelivered) {
    int signo = signal.info.si_signo;
    if (signo >= kFirstRealTime && (pending & SignalBit(signo)) != 0) {
      auto& queues = older[signo];
      (signal.of_thread ? queues.of_thread : queues.of_process)
          .push_back(signal.info);
    }
  }
  if (older.empty()) {
    return {};
  }
  SSI_TRY(StopAgent(thread.tracee, stop_pending_));
  SSI_ASSIGN(auto injector,
             Injector::Begin(thread.tracee, RemoteAddr{syscall_instruction_}));
  InjectingRunner runner(injector, thread.tid(), thread.window->remote_data(),
                         thread.window->data().size());
  for (const auto& [signal, queues] : older) {
    SSI_TRY(PutInFront(runner, {pid_, thread.tid()}, signal, queues));
  }
  (void)injector.KeepBlocked();
  SSI_TRY(thread.tracee.SetRegisters(injector.saved()));
  return thread.tracee.Continue();
}

// Makes the CPU clocks continue from their remote values. No thread is
// executing vdso code, since all are in the agent.
Status StandIn::ContinueCpuClocks(Libc libc) const {
  return WriteCpuOffsets(living(), incoming_.image, libc == Libc::kPatch);
}

// Tests whether the kernel accepts the incoming registers; only trying tells,
// and after GO it would be too late. Then restores the agents' registers.
Status StandIn::ValidateRegisters() {
  SSI_TRY(StopAll());
  Status all = fault::Try("home.registers");
  for (const auto& thread : threads_) {
    const Tracee& tracee = thread->tracee;
    SSI_ASSIGN(auto registers, tracee.GetRegisters());
    SSI_ASSIGN(auto extended, tracee.GetExtendedState());
    SSI_ASSIGN(auto mask, tracee.GetSignalMask());
    if (all) {
      all = RestoreThread(tracee, thread->image);
    }
    SSI_TRY(tracee.SetExtendedState(extended));
    SSI_TRY(tracee.SetRegisters(registers));
    SSI_TRY(tracee.SetSignalMask(mask));
    SSI_TRY(tracee.Continue());
  }
  return all;
}

Status StandIn::FinishRefill(const SignalActions& current,
                             std::span<const CpuTimer> timers, Libc libc) {
  SSI_TRY(UnmapRetainedPages());
  SSI_TRY(AdaptFrames(incoming_.image, incoming_.memory.contents, living(),
                      XsaveLayout::Of(ThisCpu())));
  (void)ContinueCpuClocks(
      libc);  // else CPU clocks jump back (docs/migration/limits.md)
  AgentRunner runner = RunnerOf(first());
  SSI_TRY(FinishAreas(runner, incoming_.image, incoming_.memory.contents));
  RestoreLimits();
  SSI_TRY(RestoreStates(runner, incoming_.image, current));
  stop_pending_ |= runner.stop_pending();
  for (auto& image : incoming_.image.threads) {
    if (!image.exited) {
      // Keep the name at home: a write to /proc/PID/comm changes only that.
      image.name.clear();
      Find(HostPid{Raw(image.tid)})->image = std::move(image);
    }
  }
  auto set = RunInAll([](StandInThread& thread, CallBatch& batch) -> Status {
    return AddThreadStates(batch, thread.image);
  });
  if (set) {
    set = ValidateRegisters();
  }
  if (!set) {
    // The kernel keeps writing to registered areas even after they are
    // unmapped.
    (void)RunInAll([](StandInThread& thread, CallBatch& batch) -> Status {
      AddUnregister(batch, thread.image);
      return {};
    });
    return set;
  }
  // Point of no return.
  SSI_TRY(ArmCpuTimers(runner, timers));
  stop_pending_ |= runner.stop_pending();
  RequeueUndelivered();
  dumpable_ = incoming_.image.states.dumpable;
  clock_floor_ = incoming_.image.clock_floor;
  coarse_floor_ = incoming_.image.coarse_floor;
  peak_rss_ = incoming_.image.peak_rss;
  vmas_.clear();
  kept_.clear();
  incoming_ = {};
  return {};
}

}  // namespace ssi
