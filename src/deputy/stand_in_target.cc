#include "deputy/stand_in_target.h"

#include <sys/syscall.h>

#include <memory>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "deputy/clock_wait.h"
#include "migration/image_stream.h"
#include "migration/memory/page_hashes.h"
#include "process/descriptors/file_descriptions.h"
#include "process/time/cpu_time.h"

namespace ssi {

namespace {

void ReportClockWait(HomeProcess& process, const std::string& node,
                     const Clock& clock, Nanos since, Nanos back) {
  constexpr Nanos kLogThreshold = std::chrono::milliseconds(100);
  Nanos stood = clock.Monotonic() - since;
  if (stood >= kLogThreshold) {
    process.history.Note(
        clock.Real(),
        fmt::format("paused for {:.1f} s: the clock of {} was ahead",
                    InSeconds(stood), node));
  }
  if (back > Nanos(0)) {
    spdlog::warn(
        "process {} ({}) returned from {}, whose clock was {:.0f} s ahead: its "
        "clocks (CLOCK_MONOTONIC, CLOCK_BOOTTIME) jump back by that much",
        Raw(process.pid), process.command, node, InSeconds(back));
  }
}

// Returns the mapped ranges beyond the end of their files. The size of a file
// that is reachable only through the stand-in's mapping is unknown.
std::vector<MemoryRun> RangesPastEof(const ProcessImage& image,
                                     const MappedFiles& files) {
  std::vector<MemoryRun> tails;
  for (const ImageArea& area : image.areas) {
    const MappedFile* file = files.Get(area.file);
    if (file == nullptr) {
      continue;
    }
    const std::uint64_t size =
        file->inode == 0 ? 0
                         : IdentifyFile(files.fd(file->id))
                               .value_or(FileIdentity{.size = file->size})
                               .size;
    const std::uint64_t inside =
        std::max(PageUp(size), area.vma.offset) - area.vma.offset;
    if (inside < area.vma.size()) {
      tails.push_back({area.vma.start + inside, area.vma.size() - inside});
    }
  }
  return tails;
}

void Unmap(HomeThreads& threads, const MemoryRun& run) {
  threads.MakeCalls({{SYS_munmap, {run.address, run.size}, 0}}, [](auto) {});
}

}  // namespace

void StandInTarget::Fail(const Error& error) {
  hooks_.tell(migration::StepFailed{error.message});
}

void StandInTarget::Check(const migration::Ask& /*ask*/) {
  hooks_.tell(migration::Admitted{"bulk"});  // home never refuses
}

// ---- the image and its memory -----------------------------------------------

void StandInTarget::Receive() {
  (void)fault::Hit("home.receiving");
  auto first = std::make_shared<Result<migration::FirstRecord>>();
  process_.session->RunBulk(
      [first](proto::BulkStream& bulk) {
        *first = migration::ReadFirstRecord(bulk);
      },
      [this, first] {
        if (!*first) {
          OnImage(std::unexpected(first->error()));
        } else if (auto* pre_copy = std::get_if<memory::PreCopy>(&**first)) {
          pre_copy_ =
              std::make_shared<PreCopy>(PreCopy{std::move(pre_copy->staging)});
          MakeStagingArea(0);
        } else {
          OnImage(std::get<CapturedProcess>(std::move(**first)));
        }
      });
}

// Needs an idle agent. If all threads remain blocked in syscalls, does without
// a staging area: downtime costs such a process nothing.
void StandInTarget::MakeStagingArea(int tries) {
  constexpr int kMaxTries = 100;
  if (!process_.threads.IsAnyIdle()) {
    timer_.Start(std::chrono::milliseconds(2), [this, tries] {
      tries < kMaxTries ? MakeStagingArea(tries + 1)
                        : ReadPreCopy(std::nullopt);
    });
    return;
  }
  process_.threads.MakeCalls(
      pre_copy_->staging.SetupCalls(),
      [this, &threads = process_.threads, whole = pre_copy_->staging.Whole(),
       wanted = std::weak_ptr(pre_copy_)](std::span<const AgentCall> calls) {
        const bool is_used =
            !wanted.expired() && StagingArea::SetupSucceeded(calls);
        if (is_used) {
          pre_copy_->is_mapped = true;
          MatchPageHashes();
          return;
        }
        if (calls[0].result > 0) {
          Unmap(threads, whole);
        }
        if (!wanted.expired()) {
          ReadPreCopy(std::nullopt);
        }
      });
}

bool StandInTarget::HasLink() {
  const bool has = process_.session && process_.session->Whole();
  if (!has) {
    Fail(Error{ErrorCode::kGone, "the connection for memory transfer is lost",
               0});
  }
  return has;
}

// Also unmaps the retained pages. That is slow too, so it is done while the
// process still runs.
void StandInTarget::MatchPageHashes() {
  if (!HasLink()) {
    return;
  }
  auto taken = std::make_shared<Status>();
  process_.session->RunBulk(
      [taken, pid = process_.pid, retained = process_.stand_in->retained(),
       staging = pre_copy_->staging](proto::BulkStream& bulk) {
        *taken = memory::MatchPageHashes(bulk, pid, retained, staging);
      },
      [this, taken] {
        if (!*taken) {
          Fail(taken->error());
          return;
        }
        for (const MemoryRun& run : process_.stand_in->ReleaseRetainedPages()) {
          Unmap(process_.threads, run);
        }
        ReadPreCopy(process_.pid);
      });
}

void StandInTarget::ReadPreCopy(std::optional<HostPid> into) {
  if (!HasLink()) {
    return;
  }
  auto image = std::make_shared<Result<CapturedProcess>>();
  process_.session->RunBulk(
      [image, pre_copy = pre_copy_, into](proto::BulkStream& bulk) {
        *image = migration::ReadPreCopiedImage(bulk, pre_copy->staging, into,
                                               pre_copy->staged);
      },
      [this, image] { OnImage(std::move(*image)); });
}

void StandInTarget::OnImage(Result<CapturedProcess> image) {
  image_ = std::move(image);
  TakeImage();
}

void StandInTarget::OnSettled() {
  if (!process_.Away()) {
    return;
  }
  process_.threads.WhenIdle([this] {
    // Deferred, so as not to run inside the agent job that has just finished.
    timer_.Start(Nanos(0), [this] {
      settled_ = true;
      TakeImage();
    });
  });
}

void StandInTarget::TakeImage() {
  if (!image_ || (!settled_ && *image_)) {
    return;
  }
  auto image = std::move(*std::exchange(image_, std::nullopt));
  if (!image) {
    Fail(image.error());
    return;
  }
  LearnCpu(image->image);
  auto shared = std::make_shared<CapturedProcess>(*std::move(image));
  process_.fiber.Run([this, shared] { return BeginRefill(*shared); },
                     [this, shared](const Status& refilled) {
                       ReadContents(std::move(*shared), refilled);
                     });
}

// Derives the exact CPU time on the source node from the image's total.
void StandInTarget::LearnCpu(const ProcessImage& image) {
  CpuTime known = process_.history.CpuAway() +
                  process_.cpu_before_restart.value_or(CpuTime());
  const CpuTime& all = image.cpu_elsewhere;
  used_there_ = {std::max(Nanos(0), all.user - known.user),
                 std::max(Nanos(0), all.system - known.system)};
  process_.thread_cpu.clear();
  for (const auto& thread : image.threads) {
    process_.thread_cpu[HostPid{Raw(thread.tid)}] = thread.cpu_elsewhere;
  }
}

Status StandInTarget::BeginRefill(const CapturedProcess& image) {
  if (Raw(image.image.pid) != Raw(process_.pid)) {
    return ssi::Fail(ErrorCode::kProtocol, "the image belongs to process {}",
                     Raw(image.image.pid));
  }
  SSI_TRY(fault::Try("home.arrived"));
  SSI_TRY(process_.stand_in->StopServing());
  state_ = State::kRefilling;
  for (const auto& file : image.image.shared_files) {
    SetPosition({process_.pid, file.fds[0]}, file.position);
  }
  SSI_TRY(process_.stand_in->Refill(image, process_.files));
  return pre_copy_ && pre_copy_->is_mapped
             ? process_.stand_in->MoveStagedIntoPlace(pre_copy_->staging,
                                                      pre_copy_->staged)
             : Status();
}

// Drains the contents even if the image cannot be applied, so that the
// connection remains usable for a later attempt.
void StandInTarget::ReadContents(CapturedProcess image,
                                 const Status& refilled) {
  migration::Destination destination;
  destination.process = process_.stand_in->living();
  destination.discard_pages = !refilled;
  destination.maybe_truncated = RangesPastEof(image.image, process_.files);
  destination.retained =
      refilled ? process_.stand_in->retained() : StagingArea();
  auto read = std::make_shared<Result<migration::SendResult>>();
  figures_.bytes = migration::SizeOfPages(image);
  process_.session->RunBulk(
      [read, contents = std::move(image.memory.contents),
       destination](proto::BulkStream& bulk) {
        *read = migration::ReadContents(bulk, contents, destination);
      },
      [this, read, refilled] {
        if (!refilled || !*read) {
          Fail(!refilled ? refilled.error() : read->error());
          return;
        }
        checksum_ = (*read)->checksum;
        figures_.bytes =
            (*read)->bytes + (pre_copy_ ? pre_copy_->staged.received : 0);
        figures_.frozen_bytes = (*read)->bytes;
        hooks_.tell(migration::ImageArrived{});
      });
}

// ---- the last steps ---------------------------------------------------------

void StandInTarget::OnHeld() {
  held_ = true;
  if (state_ == State::kRefilled) {
    FinishRebuild();
  }
}

void StandInTarget::Rebuild() {
  state_ = State::kRefilled;
  if (held_) {
    FinishRebuild();
  }
}

void StandInTarget::FinishRebuild() {
  state_ = State::kRebuilt;
  std::vector<CpuTimer> timers;
  if (process_.cpu_timers) {
    timers = process_.cpu_timers->Left();
  }
  process_.fiber.Run(
      [this, timers]() -> Status {
        SSI_TRY(fault::Try("home.refilled"));
        return process_.stand_in->FinishRefill(
            process_.signals.actions(), timers,
            context_.in_place ? StandIn::Libc::kPatch
                              : StandIn::Libc::kLeaveAlone);
      },
      [this](const Status& status) {
        status ? hooks_.tell(migration::Rebuilt{checksum_})
               : Fail(status.error());
      });
}

// GO has been sent, so the process is here or dead. It remains in the agent
// until the clocks have caught up, and is then resumed, which fails only if it
// has died.
void StandInTarget::StartProcess() {
  (void)fault::Hit("home.starting");
  if (process_.threads.StopLater()) {
    process_.stand_in->StopLater();
  }
  process_.history.CountHomeCalls(process_.threads.Counts());
  process_.threads.Clear();
  process_.group_stop = {};
  process_.cpu_timers.reset();  // the stand-in has them
  const StandIn& stand_in = *process_.stand_in;
  ClockWait::Hooks hooks;
  hooks.behind = [this, &stand_in] {
    bool far = fault::Hit("home.clocks") == fault::Action::kFail;
    return far ? 2 * kMaxClockWait : stand_in.ClocksBehind(context_.clock);
  };
  hooks.is_terminating = [&stand_in] {
    return stand_in.HasTerminatingSignal();
  };
  hooks.over = [this, since = context_.clock.Monotonic()](Nanos back) {
    ResumeProcess(since, back);
  };
  ClockWait::Begin(timer_, std::move(hooks));
}

void StandInTarget::ResumeProcess(Nanos since, Nanos back) {
  ReportClockWait(process_, node_, context_.clock, since, back);
  process_.fiber.Run([this] { return process_.stand_in->Resume(); },
                     [this](const Status& status) {
                       if (!status) {
                         Fail(status.error());
                         return;
                       }
                       process_.history.AddCpu(node_, used_there_);
                       hooks_.home();
                       hooks_.tell(migration::Started{});
                     });
}

void StandInTarget::Discard(const std::string& /*reason*/) {
  process_.fiber.Finish();
  // Cancel the callback that waits for outstanding syscalls.
  process_.threads.WhenIdle(nullptr);
  timer_.Stop();
  const auto pre_copy = std::exchange(pre_copy_, nullptr);
  bool contents_follow = pre_copy || (image_ && *image_);
  image_.reset();
  if (process_.session) {
    if (contents_follow) {
      process_.session->InvalidateBulk();
    } else {
      process_.session->StopBulk();
    }
  }
  bool serves = std::exchange(state_, State::kServing) == State::kServing;
  if (!serves && process_.stand_in) {
    auto status = process_.stand_in->AbortRefill();
    if (status) {
      status = process_.stand_in->Serve(
          [this](HostPid tid) { return process_.threads.MaskOf(tid); });
    }
    if (!status && status.error().code != ErrorCode::kGone) {
      spdlog::error("process {}: stand-in: {}", Raw(process_.pid),
                    status.error().message);
    }
  }
  if (pre_copy && pre_copy->is_mapped) {
    Unmap(process_.threads, pre_copy->staging.Whole());
  }
}

}  // namespace ssi
