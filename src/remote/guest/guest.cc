#include "remote/guest/guest.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "process/procfs/stat_fields.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "remote/missing_feature.h"
#include "remote/sandbox/cpu_share.h"
#include "supervisor/file_filter.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Applies the memory limits locally. A core limit of 1 keeps the kernel from
// dumping core here, even to a pipe (core(5)).
Status ApplyLimits(HostPid pid, const ProcessImage& image) {
  constexpr std::array kHere = {RLIMIT_STACK, RLIMIT_DATA, RLIMIT_AS,
                                RLIMIT_MEMLOCK};
  for (auto resource : kHere) {
    const auto& limit = image.limits[static_cast<std::size_t>(resource)];
    rlimit value{limit.soft, limit.hard};
    // Clamp values that exceed this node's hard limit.
    if (::prlimit(Raw(pid), resource, &value, nullptr) != 0) {
      rlimit mine{};
      ::getrlimit(resource, &mine);
      value.rlim_max = std::min(value.rlim_max, mine.rlim_max);
      value.rlim_cur = std::min(value.rlim_cur, value.rlim_max);
      ::prlimit(Raw(pid), resource, &value, nullptr);
    }
  }
  rlimit no_core{1, 1};
  // If 1 exceeds the hard limit, use 0, which at least prevents core files.
  rlimit none{0, 0};
  if (::prlimit(Raw(pid), RLIMIT_CORE, &no_core, nullptr) != 0 &&
      ::prlimit(Raw(pid), RLIMIT_CORE, &none, nullptr) != 0) {
    return FailErrno(errno, "limits");
  }
  return {};
}

std::uint64_t LockedBytes(const ProcessImage& image) {
  std::uint64_t locked = 0;
  for (const auto& area : image.areas) {
    locked += area.vma.Has(kVmaLocked) ? area.vma.size() : 0;
  }
  return locked;
}

}  // namespace

Guest::Guest(Places places, Hooks hooks)
    : places_(places),
      hooks_(std::move(hooks)),
      files_(places.loop, *this, places.directories),
      shared_areas_(places.memory),
      leader_timer_(places.loop),
      later_(places.loop) {}

Guest::~Guest() {
  Destroy();
}

// Returns the sandbox, with a new time namespace prepared for this guest.
Result<Sandbox*> Guest::EnterSandbox() {
  auto sandbox = places_.sandbox.Get();
  if (!sandbox) {
    return std::unexpected(WithCheckHint("sandbox", sandbox.error()));
  }
  if (IsPlain()) {
    return sandbox;  // its vdso and AwayCalls add the shift
  }
  SSI_ASSIGN(ClockOffsets own, OwnClockOffsets());
  auto status = (*sandbox)->SetClockOffsets(
      {own.monotonic + shift_.monotonic, own.boot + shift_.boot});
  if (!status) {
    return std::unexpected(WithCheckHint("time_namespace", status.error()));
  }
  return sandbox;
}

Status Guest::MakeStagingArea(const memory::PreCopy& pre_copy,
                              const ClockOffsets& shift) {
  shift_ = shift;
  SSI_ASSIGN(Sandbox * sandbox, EnterSandbox());
  SSI_ASSIGN(auto body, Body::Spawn(*sandbox, pre_copy.pid, pre_copy.site));
  body_.emplace(std::move(body));
  return body_->MakeStagingArea(pre_copy.staging);
}

Status Guest::Build(const CapturedProcess& incoming, const ClockOffsets& shift,
                    std::vector<FileTable::Opened> opened,
                    const Staged& staged) {
  // The process may have locked more memory since ASK, or on its previous node.
  if (auto reason =
          MemlockRefusal(LockedBytes(incoming.image), RaiseMemlockLimit())) {
    return std::unexpected(Error{ErrorCode::kUnsupported, *reason, 0});
  }
  // An existing Body's clock offsets are fixed; AwaitClocks() waits out any
  // lag.
  if (!body_) {
    shift_ = shift;
  } else if (std::max(shift.monotonic - shift_.monotonic,
                      shift.boot - shift_.boot) > 500ms) {
    return Fail(ErrorCode::kRetry,
                "its clocks fell behind during the migration");
  }
  incoming_ = incoming;
  for (auto& thread : incoming_.image.threads) {
    // Restart a timed futex wait locally, where its wakers are. AwayCalls
    // enforces the remaining timeout.
    if (thread.pending && thread.pending->number == SYS_futex &&
        thread.pending->left >= Nanos(0)) {
      thread.registers.SetInterrupted(SYS_futex, kRestartNoHand);
    }
    if (thread.pending && thread.pending->done > 0) {
      thread.registers.RewindCall(thread.pending->number);
    }
  }
  tracked_image_ = incoming_.image;
  PinMappedFiles();
  SSI_TRY(shared_areas_.Join(tracked_image_, *this));
  if (shared_areas_.Any()) {
    files_.LetNothingThrough();  // a buffer could be in shared memory
  }
  SSI_ASSIGN(Sandbox * sandbox, body_ ? places_.sandbox.Get() : EnterSandbox());
  UniqueFd shared;
  auto local_file = [&](std::uint32_t id) -> Result<const UniqueFd*> {
    const auto file =
        std::ranges::find(tracked_image_.files, id, &MappedFile::id);
    if (file != tracked_image_.files.end() && file->at_home) {
      SSI_ASSIGN(shared, shared_areas_.Open(*file));
      return &shared;
    }
    const UniqueFd* found = file == tracked_image_.files.end()
                                ? nullptr
                                : places_.files.FindToMap(*file);
    if (found == nullptr) {
      return Fail(ErrorCode::kProtocol, "image: unknown file {}", id);
    }
    return found;
  };
  const auto files = files_.Arrive(
      std::exchange(tracked_image_.shared_files, {}), std::move(opened));
  const VdsoClocks clocks{
      places_.realtime.By() == supervisor::Realtime::kNotified,
      IsPlain() ? shift_ : ClockOffsets{}};
  if (body_) {
    return body_->Fill(incoming_, local_file, files, clocks, staged);
  }
  SSI_ASSIGN(auto body,
             Body::Build(*sandbox, incoming_, local_file, files, clocks));
  body_.emplace(std::move(body));
  return {};
}

Status Guest::Finish() {
  SSI_ASSIGN(auto filter,
             supervisor::BuildFilter(body_->own_page(), places_.realtime.By(),
                                     IdentityIn(places_.sandbox.kind())));
  if (IsPlain()) {
    const MemoryRun vdso = body_->vdso().local();
    filter =
        supervisor::LetVdsoRead(RemoteAddr{vdso.address},
                                static_cast<std::uint32_t>(vdso.size), filter);
  }
  filter = supervisor::NotifyOnMemory(shared_areas_.Runs(), body_->own_page(),
                                      filter);
  if (supervisor::NeedsProtectionCache()) {
    filter = supervisor::NotifyOnReadOnly(body_->own_page(), filter);
  }
  if (places_.in_place) {
    static_assert(Body::kOwnSize + FastPath::kSize < kWindowSize);
    filter = supervisor::LetFastPathPass(body_->fast_path(),
                                         AllowsPathCalls()
                                             ? supervisor::Reach::kNames
                                             : supervisor::Reach::kData,
                                         filter);
    files_.fast_path().PlaceAt(body_->fast_path());
  }
  SSI_ASSIGN(Sandbox * sandbox, places_.sandbox.Get());
  SSI_TRY(body_->Finish(*sandbox,
                        supervisor::LetThrough(files_.ToLetThrough(), filter)));
  MakeParts();
  SSI_TRY(places_.in_place ? files_.fast_path().Reserve(tasks_.begin()->first)
                           : Status());
  SSI_TRY(ApplyLimits(body_->pid(), tracked_image_));
  if (tracked_image_.states.future_locks > 0) {
    files_.mapper().OnLockFuture();
  }
  return StopFileCalls(*tasks_.begin()->second);
}

void Guest::MakeParts() {
  signal_state_ = SignalState(tracked_image_.actions);
  files_.OnInstalled(body_->placed_files());
  OrderFilesWithMemory();
  body_->SetExtraRuntimeRanges(
      [this] { return files_.fast_path().RuntimeRanges(); });
  if (!calls_) {
    calls_ =
        std::make_shared<CallListener>(places_.loop, body_->listener().get());
  }
  own_files_.emplace(
      OwnFiles::Parts{*body_, tracked_image_, [this](std::int32_t thread) {
                        return UsedAwayBy(thread);
                      }});
  for (const auto& thread : tracked_image_.threads) {
    if (!thread.exited) {
      auto& task = AddTask(thread.tid, Tracee(*body_->Find(thread.tid)),
                           thread.signal_mask);
      if (thread.pending && thread.pending->done > 0) {
        task.calls.SetPartialTransfer(*thread.pending);
      } else {
        task.calls.SetPending(thread.pending);
      }
      task.away_signals.RestoreUndelivered(thread.undelivered);
    }
  }
}

// Waits until no clock shows less than the process may have read elsewhere.
// Coarse clocks advance in ticks, and with pre-copy the offsets were set before
// the freeze.
void Guest::AwaitClocks() const {
  (void)SleepWhileBehind([this] {
    const ClockFloor& floor = tracked_image_.clock_floor;
    return std::max(
        {tracked_image_.coarse_floor - MonotonicCoarse() - shift_.monotonic,
         floor.monotonic - places_.clock.Monotonic() - shift_.monotonic,
         floor.boot - places_.clock.Boot() - shift_.boot});
  });
}

void Guest::Start() {
  incoming_ = {};
  life_.Feed(Life::kStart);
  files_.OnStarted();
  for (auto& [here, task] : tasks_) {
    task->away_signals.OnStarting();
  }
  RecallIfStale();
  Drop(GuestThread::kHoldMove);
}

void Guest::Track(std::function<void(Result<DirtyPageTracker>)> tracked) {
  tracked_ = std::move(tracked);
  const auto first =
      std::ranges::min_element(tasks_, {}, [](const auto& entry) {
        return entry.second->thread.place();  // prefer a running thread
      });
  if (tracked_ && first != tasks_.end()) {
    first->second->thread.RequestStop();
  }
}

void Guest::Freeze() {
  ReleaseUnmappedData();
  life_.Feed(Life::kFreeze);
  // On a busy node, the guests' low CPU share would delay every stop.
  SetAutogroupNice(body_->pid(), 0);
  Hold(GuestThread::kHoldMove);
  files_.OnFreezing();
  for (const auto& call : std::exchange(waiting_calls_, {})) {
    if (auto* task = FindTask(call.thread)) {
      task->thread.Answer(kRestartNoIntr);  // not started
    }
  }
  CheckFrozen();
}

bool Guest::WaitsForCpu() const {
  return std::all_of(tasks_.begin(), tasks_.end(), [](const auto& entry) {
    if (entry.second->thread.place() != GuestThread::Place::kRunning) {
      return true;
    }
    auto stat = StatFields::ReadThread(entry.first);
    return stat && (stat->state() == 'R' || stat->state() == 't');
  });
}

void Guest::Settle() {
  life_.Feed(Life::kSettle);
  for (auto& [here, task] : tasks_) {
    if (task->thread.place() == GuestThread::Place::kNotified) {
      task->forwarder.Cancel();
      task->sleeper.Interrupt();
    }
  }
  CheckFrozen();
}

void Guest::CheckFrozen() {
  files_.OnThreadQuiescent();
  if (shared_areas_.AnyInTransit()) {
    places_.memory.OnStill();
  }
  if (!life_.IsLeaving() || tasks_.empty()) {
    return;
  }
  // A thread in a notification counts as frozen: it stops as soon as it is
  // answered.
  bool still = !InVfork() && std::ranges::all_of(tasks_, [](const auto& entry) {
    return entry.second->thread.place() != GuestThread::Place::kRunning;
  });
  if (still && life_.Feed(Life::kStill)) {
    later_.Call(hooks_.frozen);
  }
  const bool quiet =
      !InVfork() && !files_.IsBusy() &&
      std::all_of(tasks_.begin(), tasks_.end(),
                  [](const auto& entry) { return entry.second->Settled(); });
  if (quiet && life_.Feed(Life::kQuiet)) {
    later_.Call(hooks_.settled);
  }
}

bool Guest::InVfork() const {
  return std::ranges::any_of(
      tasks_, [](const auto& entry) { return entry.second->vfork != nullptr; });
}

void Guest::Resume() {
  life_.Feed(Life::kResume);
  files_.HandBackStale();
  for (auto& [here, task] : tasks_) {
    if (task->in_seccomp_stop) {
      (void)LeaveSeccompStop(*task);  // it will request the return again
    }
    task->away_signals.OnMoveFailed();
  }
  body_->UndoCapture();
  Drop(GuestThread::kHoldHome);
  if (recalled_for_) {
    Recall(*std::exchange(recalled_for_, std::nullopt));
  }
  Drop(GuestThread::kHoldMove);
}

void Guest::Destroy() {
  life_.Feed(Life::kEnd);
  leader_timer_.Stop();
  files_.ring().Empty();
  for (const auto& [here, task] : tasks_) {
    calls_->Leave(here);
    files_.mapper().OnThreadGone(here);
  }
  tasks_.clear();
  calls_.reset();
  std::vector<HomePid> tids;
  if (body_) {
    tids = {body_->home_pid()};
    places_.sandbox.End(*std::exchange(body_, std::nullopt));
    if (wake_vfork_parent_) {
      places_.sandbox.WhenFree(tids,
                               std::exchange(wake_vfork_parent_, nullptr));
    }
  }
  if (shared_areas_.Any()) {
    places_.sandbox.WhenFree(std::move(tids), places_.memory.Part(*this));
  }
  pins_.clear();
  places_.files.Trim();
}

Status Guest::OnReply(std::uint64_t id, std::span<const std::byte> payload) {
  auto* task = FindTask(HomePid{proto::session::ThreadOfCall(id)});
  if (task == nullptr) {
    return {};  // the thread has exited
  }
  auto status = task->forwarder.OnReply(id, payload);
  CheckFrozen();
  return status;
}

Status Guest::OnFileFrame(const proto::FrameHeader& header,
                          std::span<const std::byte> payload) {
  auto status = files_.OnFrame(header, payload);
  CheckFrozen();
  return status;
}

Status Guest::OnSignal(const wire::SignalOffer& offer) {
  auto* task = FindTask(HomePid{offer.thread()});
  if (task == nullptr || life_.IsOver()) {
    return {};
  }
  auto status = task->away_signals.OnOffer(offer);
  CheckFrozen();
  return status;
}

void Guest::OnStop() {
  Hold(GuestThread::kHoldJobStop);
}

void Guest::OnContinue() {
  Drop(GuestThread::kHoldJobStop);
}

void Guest::SetPaused(bool still) {
  if (((process_holds_ & GuestThread::kHoldOwner) != 0) == still) {
    return;
  }
  if (still) {
    Hold(GuestThread::kHoldOwner);
  } else {
    Drop(GuestThread::kHoldOwner);
  }
}

void Guest::OnRoom() {
  while (!waiting_calls_.empty() && !life_.IsOver() &&
         !places_.channel.Full()) {
    const Notification call = waiting_calls_.front();
    waiting_calls_.pop_front();
    if (auto* task = FindTask(call.thread)) {
      TakeCall(*task, call);
    }
  }
}

std::string Guest::DescribeBlocker() const {
  for (const auto& [here, task] : tasks_) {
    if (task->vfork) {
      return fmt::format(
          "thread {} is waiting for a child that shares its memory (vfork)",
          Raw(task->tid));
    }
    if (task->Settled()) {
      continue;
    }
    std::string where = "is running";
    if (task->thread.place() == GuestThread::Place::kNotified) {
      const auto* row =
          supervisor::FindCall(task->thread.notification().number);
      where = fmt::format("in {}", row == nullptr ? "a call" : row->name);
    }
    return fmt::format("thread {} {}", Raw(task->tid), where);
  }
  return "not started";
}

}  // namespace ssi
