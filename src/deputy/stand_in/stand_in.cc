#include "deputy/stand_in/stand_in.h"

#include <signal.h>
#include <sys/mman.h>

#include <algorithm>
#include <bit>

#include "base/fault.h"
#include "deputy/stand_in/trace_options.h"
#include "migration/memory/page_reader.h"
#include "migration/memory/retained_pages.h"
#include "process/capture.h"
#include "process/memory/memory_runs.h"
#include "process/time/cpu_clocks.h"
#include "process/time/leave_vdso.h"
#include "process/tracing/signal_requeue.h"
#include "supervisor/waits/interrupted_calls.h"

namespace ssi {

namespace {

// argv and environ beyond this are not worth keeping for ps (ARG_MAX allows a
// quarter of the stack limit).
constexpr std::uint64_t kMaxShown = std::uint64_t{256} << 10;

MemoryRun WholePages(std::uint64_t start, std::uint64_t end) {
  return {PageDown(start), PageUp(end) - PageDown(start)};
}

// Returns the number of windows for an agent site, with room for twice the
// threads.
std::size_t WindowsFor(std::size_t threads) {
  constexpr std::size_t kLeast = 8;
  return std::max(kLeast, std::bit_ceil(2 * threads));
}

}  // namespace

Result<StandIn> StandIn::Freeze(HostPid pid, TracedAtHome& found,
                                std::chrono::nanoseconds limit) {
  SSI_ASSIGN(Frozen frozen, ssi::Freeze(pid, found, limit));
  return StandIn(pid, frozen);
}

StandIn::StandIn(HostPid pid, const Frozen& frozen)
    : pid_(pid), leader_exited_(frozen.leader_exited) {
  for (const auto& one : frozen.threads) {
    auto& thread =
        *threads_.emplace_back(std::make_unique<StandInThread>(one.tid));
    thread.wait = one.wait;
    thread.restart_wchan = one.restart_wchan;
  }
}

StandInThread* StandIn::Find(HostPid tid) const {
  auto found =
      std::find_if(threads_.begin(), threads_.end(),
                   [tid](const auto& one) { return one->tid() == tid; });
  return found == threads_.end() ? nullptr : found->get();
}

std::optional<std::string> StandIn::FindTracedObstacle() const {
  for (const auto& thread : threads_) {
    if (auto has = thread->tracee.HasUserDispatch(); has && *has) {
      return "it dispatches its own system calls "
             "(PR_SET_SYSCALL_USER_DISPATCH)";
    }
  }
  return std::nullopt;
}

// ---- the agent --------------------------------------------------------------

Result<RemoteAddr> StandIn::FindInstruction(const std::vector<Vma>& vmas) {
  const auto vdso = std::ranges::find(vmas, Vma::Kind::kVdso, &Vma::kind);
  if (vdso == vmas.end()) {
    return Fail(ErrorCode::kUnsupported, "process {} has no vdso", Raw(pid_));
  }
  SSI_ASSIGN(RemoteAddr instruction,
             FindSyscallInstruction(living(), vdso->start, vdso->end));
  syscall_instruction_ = Raw(instruction);
  return instruction;
}

Result<DirtyPageTracker> StandIn::Track() {
  SSI_ASSIGN(const auto vmas, ReadVmaRanges(living()));
  SSI_ASSIGN(const RemoteAddr instruction, FindInstruction(vmas));
  SSI_TRY(first().tracee.SetOptions(kHomeOptions));
  SSI_ASSIGN(auto injector, Injector::Begin(first().tracee, instruction));
  auto tracker = DirtyPageTracker::Begin(injector, pid_);
  SSI_TRY(injector.End());
  return tracker;
}

Status StandIn::Plant(std::vector<Vma> vmas) {
  vmas_ = std::move(vmas);
  SSI_ASSIGN(const RemoteAddr instruction, FindInstruction(vmas_));
  for (const auto& thread : threads_) {
    // Restores PTRACE_O_EXITKILL, which a thread traced for a wait lacks.
    SSI_TRY(thread->tracee.SetOptions(kHomeOptions));
    // On another node, vdso code that reads a coarse clock would find zeroed
    // time pages, and it has no syscall fallback.
    SSI_TRY(LeaveVdso(thread->tracee, vmas_));
    SSI_TRY(thread->Capture());
  }
  SSI_ASSIGN(auto injector, Injector::Begin(first().tracee, instruction));
  LiftLimits();
  auto planted = AddAgentSite(first().tracee, injector, vmas_, threads_.size());
  RestoreLimits();
  if (!planted) {
    SSI_TRY(injector.End());
    return planted;
  }
  (void)injector.KeepBlocked();
  planted_ = true;
  for (const auto& thread : threads_) {
    (void)GiveWindow(*thread);
    SSI_TRY(thread->tracee.SetOptions(StandInOptions(pid_, thread->tid())));
    SSI_TRY(thread->tracee.SetSignalMask(kAllSignals));
    SSI_TRY(StartAgent(thread->tracee, thread->image.registers,
                       *sites_[thread->site], *thread->window));
  }
  return {};
}

Status StandIn::AddAgentSite(const Tracee& tracee, Injector& injector,
                             const std::vector<Vma>& vmas,
                             std::size_t threads) {
  SSI_ASSIGN(auto site,
             InstallAgentSite(tracee, injector, vmas, WindowsFor(threads)));
  sites_.push_back(std::make_unique<AgentSite>(std::move(site)));
  return {};
}

// Returns false if no window is free.
bool StandIn::GiveWindow(StandInThread& thread) {
  std::vector<const AgentWindow*> used;
  for (const auto& one : threads_) {
    used.push_back(one->window);
  }
  std::ranges::sort(used);
  for (std::size_t i = 0; i < sites_.size(); ++i) {
    for (std::size_t k = 0; k < sites_[i]->windows(); ++k) {
      AgentWindow& window = sites_[i]->window(k);
      if (!std::ranges::binary_search(used, &window)) {
        thread.window = &window;
        thread.site = i;
        window.Clear();
        return true;
      }
    }
  }
  return false;
}

Result<StandInThread*> StandIn::Adopt(HostPid tid, std::uint64_t mask) {
  auto thread = std::make_unique<StandInThread>(tid);
  SSI_ASSIGN(Stop stop, thread->tracee.Wait());
  if (stop.Dead()) {
    return Fail(ErrorCode::kGone, "thread {} died: {}", Raw(tid),
                stop.Describe());
  }
  SSI_TRY(thread->tracee.SetOptions(
      StandInOptions(pid_, tid)));  // override inherited
  thread->image.signal_mask = mask;
  SSI_ASSIGN(auto registers, thread->tracee.GetRegisters());
  thread->image.tid = HomePid{Raw(tid)};
  if (!GiveWindow(*thread)) {
    SSI_ASSIGN(auto vmas, ReadVmaRanges(tid));
    SSI_ASSIGN(
        auto injector,
        Injector::Begin(thread->tracee, RemoteAddr{syscall_instruction_}));
    LiftLimits();
    auto planted =
        AddAgentSite(thread->tracee, injector, vmas, 2 * threads_.size());
    RestoreLimits();
    SSI_TRY(injector.End());
    stop_pending_ |= injector.stop_pending();
    SSI_TRY(planted);
    (void)GiveWindow(*thread);
  }
  SSI_TRY(thread->tracee.SetSignalMask(mask));
  SSI_TRY(StartAgent(thread->tracee, registers, *sites_[thread->site],
                     *thread->window));
  // Sorted by tid, after the leader.
  auto place = std::find_if(
      threads_.begin(), threads_.end(), [this, tid](const auto& one) {
        return one->tid() != pid_ && Raw(one->tid()) > Raw(tid);
      });
  return threads_.insert(place, std::move(thread))->get();
}

void StandIn::Forget(HostPid tid) {
  leader_exited_ |= tid == pid_;
  std::erase_if(threads_,
                [tid](const auto& thread) { return thread->tid() == tid; });
}

Status StandIn::RunInAll(const Calls& calls) {
  struct Work {
    AgentRunner runner;
    CallBatch batch;
    explicit Work(const StandInThread& thread)
        : runner(thread.tracee, *thread.window), batch(runner) {}
  };
  std::vector<std::unique_ptr<Work>> all;
  Status status;
  for (const auto& thread : threads_) {
    auto& work = *all.emplace_back(std::make_unique<Work>(*thread));
    status = calls(*thread, work.batch);
    if (!status) {
      all.pop_back();
      break;
    }
    work.runner.Start(work.batch.calls());
  }
  // Wait for every started batch, even after an error.
  for (auto& work : all) {
    Status ended = work->runner.Finish(work->batch.calls());
    if (ended) {
      ended = work->batch.CheckResults();
    }
    stop_pending_ |= work->runner.stop_pending();
    if (status && !ended) {
      status = ended;
    }
  }
  return status;
}

Status StandIn::StopAll() {
  for (const auto& thread : threads_) {
    SSI_TRY(thread->tracee.Interrupt());
  }
  for (const auto& thread : threads_) {
    SSI_TRY(AwaitAgentStop(thread->tracee, stop_pending_));
  }
  return {};
}

// ---- leaving ----------------------------------------------------------------

// Returns false for kernel-provided mappings that are not part of the image.
Result<bool> StandIn::CaptureArea(ImageArea& area, MappedFiles& files,
                                  const FileView& view,
                                  const PageScanner& scanner,
                                  ScannedPages& pages) {
  switch (area.vma.kind) {
    case Vma::Kind::kVdso:
      area.source = ImageArea::Source::kVdso;
      return true;
    case Vma::Kind::kVvar:
      area.source = ImageArea::Source::kVvar;
      return true;
    case Vma::Kind::kVsyscall:
    case Vma::Kind::kOther:
      return false;
    case Vma::Kind::kAnonymous:
      SSI_TRY(scanner.Scan(area.vma, pages));
      return true;
    case Vma::Kind::kFile:
      if (auto file = files.Find(area.vma, view)) {
        area.source = ImageArea::Source::kFile;
        area.file = *file;
        SSI_TRY(scanner.Scan(area.vma, pages));
        return true;
      }
      break;
    case Vma::Kind::kShared:
      if (area.vma.Has(kVmaMayWrite)) {
        break;
      }
      if (auto file = files.Find(area.vma, view)) {
        area.source = ImageArea::Source::kFile;
        area.file = *file;
        return true;
      }
      break;
  }
  SSI_TRY(CaptureKept(area, files, view, scanner, pages));
  return true;
}

Status StandIn::CaptureThreads() {
  SSI_TRY(RunInAll([](StandInThread& thread, CallBatch& batch) -> Status {
    for (const auto& call : ThreadStateQueries(thread.window->remote_data())) {
      batch.Add("state of a thread", call.number, call.args);
    }
    return {};
  }));
  for (const auto& thread : threads_) {
    AgentRunner runner = RunnerOf(*thread);
    SSI_TRY(ReadThreadStateResults(runner, {}, thread->image));
  }
  return {};
}

Result<CapturedProcess> StandIn::Capture(MappedFiles& files) {
  CapturedProcess captured;
  ProcessImage& image = captured.image;
  image.pid = HomePid{Raw(pid_)};
  SSI_TRY(CaptureThreads());
  if (leader_exited_) {
    image.threads.emplace_back();
    image.threads[0].tid = image.pid;
    image.threads[0].exited = true;
  }
  for (const auto& thread : threads_) {
    image.threads.push_back(thread->Leaving(threads_.size() == 1));
  }
  SSI_TRY(CaptureFromProc(living(), image));
  AgentRunner runner = RunnerOf(first());
  SSI_TRY(CaptureByCalls(runner, image));
  SSI_ASSIGN(cpu_timers_, ReadCpuTimers(runner, pid_));
  stop_pending_ |= runner.stop_pending();
  // The kernel would refuse to recreate such a mapping on the return home.
  constexpr int kBoth = PROT_WRITE | PROT_EXEC;
  if (image.states.mdwe > 0 &&
      std::any_of(vmas_.begin(), vmas_.end(),
                  [](const Vma& vma) { return (vma.prot & kBoth) == kBoth; })) {
    return Fail(ErrorCode::kUnsupported,
                "it has writable code, and has disabled new mappings of that "
                "kind (PR_SET_MDWE)");
  }
  SSI_ASSIGN(auto scanner, PageScanner::Open(living()));
  ScannedPages pages;
  kept_.clear();
  const MappedFiles still_open = files.StartOver();
  const FileView view(living());
  for (const auto& vma : vmas_) {
    ImageArea area;
    area.vma = vma;
    SSI_ASSIGN(bool travels, CaptureArea(area, files, view, scanner, pages));
    if (!travels) {
      continue;
    }
    if (area.file != 0) {
      const MappedFile* file = files.Get(area.file);
      if (std::find(image.files.begin(), image.files.end(), *file) ==
          image.files.end()) {
        image.files.push_back(*file);
      }
    }
    image.areas.push_back(std::move(area));
  }
  SSI_TRY(CheckSharedMemory(image));
  SSI_TRY(CaptureVdso(image));
  image.guards = std::move(pages.guards);
  captured.memory = ClassifyContents(vmas_, std::move(pages.contents));
  preserved_ = {WholePages(image.layout.arg_start, image.layout.env_end)};
  if (image.layout.env_end <= image.layout.arg_start ||
      preserved_[0].size > kMaxShown) {
    preserved_.clear();
  }
  PreserveWaitBuffers();
  preserved_bytes_.assign(preserved_.size(), {});  // filled by Empty()
  return captured;
}

// Keeps the buffers of syscalls that wait at home mapped: a restart reads them
// again. Kept and sealed mappings stay anyway.
void StandIn::PreserveWaitBuffers() {
  for (const auto& thread : threads_) {
    if (!thread->wait_memory) {
      continue;
    }
    const auto& memory = *thread->wait_memory;
    auto pages = WholePages(memory.address, memory.address + memory.size);
    auto holds = [&pages](const Vma& vma) {
      return vma.start < pages.address + pages.size && pages.address < vma.end;
    };
    bool stays = std::ranges::any_of(kept_, holds, &ImageArea::vma) ||
                 std::ranges::any_of(vmas_, [&holds](const Vma& vma) {
                   return vma.Has(kVmaSealed) && holds(vma);
                 });
    if (!stays) {
      preserved_.push_back(pages);
    }
  }
}

Status StandIn::CaptureVdso(ProcessImage& image) const {
  for (const auto& vma : vmas_) {
    if (vma.kind == Vma::Kind::kVdso) {
      image.vdso.resize(vma.size());
      SSI_TRY(ReadMemory(living(), RemoteAddr{vma.start}, image.vdso));
      ClearCpuClockOffsets(image.vdso);
    }
  }
  return {};
}

std::vector<MemoryRun> StandIn::RangesToKeep() const {
  std::vector<MemoryRun> keep = preserved_;
  for (const auto& area : kept_) {
    keep.push_back({area.vma.start, area.vma.size()});
  }
  keep.insert(keep.end(), sealed_.begin(), sealed_.end());
  std::sort(keep.begin(), keep.end(),
            [](const MemoryRun& a, const MemoryRun& b) {
              return a.address < b.address;
            });
  return keep;
}

Status StandIn::Empty(Pages pages) {
  Status all;
  auto note = [&all](const Status& status) {
    if (all && !status) {
      all = status;
    }
  };
  if (!cpu_timers_.empty()) {
    note(StopTimers());
  }
  note(EmptySealed());
  note(EmptyKept());
  note(RunInAll([](StandInThread& thread, CallBatch& batch) -> Status {
    AddUnregister(batch, thread.image);
    return {};
  }));
  preserved_bytes_.clear();
  for (const auto& run : preserved_) {
    std::vector<std::byte>& bytes = preserved_bytes_.emplace_back(run.size);
    if (!ReadMemory(living(), RemoteAddr{run.address}, bytes)) {
      bytes.clear();  // a call may wait with a bad pointer
    }
  }
  if (pages == Pages::kLeft && all && HasUnlimitedAddressSpace(pid_)) {
    AgentRunner runner = RunnerOf(first());
    retained_ = RetainPages(runner, vmas_, UniteRuns(RangesToKeep(), {}));
    stop_pending_ |= runner.stop_pending();
  }
  note(UnmapRest(vmas_));
  return all;
}

// Unmaps everything except RangesToKeep() and the agent.
Status StandIn::UnmapRest(const std::vector<Vma>& areas) {
  unmapped_ = false;
  SSI_TRY(fault::Try("home.unmapping"));
  std::vector<MemoryRun> keep = RangesToKeep();
  for (const auto& site : sites_) {
    keep.push_back({Raw(site->code()), site->size()});
  }
  std::ranges::sort(keep, {}, &MemoryRun::address);
  AgentRunner runner = RunnerOf(first());
  auto ranges = RangesToUnmap(areas, keep);
  auto status = UnmapRanges(runner, ranges);
  if (!status) {
    // At vm.max_map_count, an munmap that splits a mapping fails until others
    // are gone.
    status = UnmapRanges(runner, ranges);
  }
  stop_pending_ |= runner.stop_pending();
  unmapped_ = status.has_value();
  return status;
}

Status StandIn::Serve(const MaskOf& mask_of) {
  SSI_TRY(StopAll());
  SSI_ASSIGN(int stop, TakeStop());
  for (const auto& thread : threads_) {
    SSI_TRY(thread->tracee.SetSignalMask(mask_of(thread->tid())));
    SSI_TRY(thread->tracee.Continue(std::exchange(stop, 0)));
  }
  return {};
}

// Returns the signal to resume the first thread with, so that a deferred stop
// takes effect; 0 if there is none.
Result<int> StandIn::TakeStop() {
  return std::exchange(stop_pending_, false) ? RedeliverSigstop(first().tracee)
                                             : 0;
}

Status StandIn::StopServing() {
  SSI_TRY(StopAll());
  for (const auto& thread : threads_) {
    SSI_TRY(RestartIfInterrupted(thread->tracee));
    SSI_TRY(thread->tracee.SetSignalMask(kAllSignals));
    SSI_TRY(thread->tracee.Continue());
  }
  return {};
}

}  // namespace ssi
