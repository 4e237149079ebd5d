#include "deputy/stand_in_source.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "base/fd_reserve.h"
#include "deputy/stand_in/io_rings.h"
#include "deputy/stand_in/movable.h"
#include "migration/image_stream.h"
#include "process/procfs/threads.h"
#include "process/time/cpu_offsets.h"
#include "process/time/cpu_time.h"

namespace ssi {

void StandInSource::Fail(std::string reason) {
  hooks_.tell(migration::StepFailed{std::move(reason)});
}

// Starts dirty page tracking. Stops the process for two injected syscalls.
Status StandInSource::Track() {
  SSI_ASSIGN(tracked_, PidFdOpen(Raw(process_.pid)));
  SSI_ASSIGN(auto frozen, StandIn::Freeze(process_.pid, process_.found,
                                          migration::kFreezeLimit));
  process_.stand_in.emplace(std::move(frozen));
  // The process may have installed a seccomp filter by now, which would kill it
  // for our syscalls.
  if (!WhyNotMovable(process_.pid, context_.baseline, true) &&
      !process_.stand_in->FindTracedObstacle()) {
    if (auto tracker = process_.stand_in->Track()) {
      pre_copy_ = std::make_shared<memory::PreCopySender>();
      pre_copy_->Add(HomePid{Raw(process_.pid)}, *std::move(tracker));
    }
  }
  Resume("");
  return {};
}

void StandInSource::StartPreCopy(
    std::function<void(const Result<std::string>&)> sent) {
  auto shares = [](const Vma& vma) {
    return vma.kind == Vma::Kind::kShared && (vma.prot & PROT_WRITE) != 0;
  };
  const bool is_worth =
      !process_.found.stopped && memory::IsWorthPreCopy(process_.pid) &&
      std::ranges::none_of(
          ReadVmaRanges(process_.pid).value_or(std::vector<Vma>()), shares);
  // If the process cannot be stopped, Freeze() hits the same error and reports
  // it.
  process_.fiber.Run([this, is_worth] { return is_worth ? Track() : Status(); },
                     [this, sent = std::move(sent)](const Status& tracked) {
                       pre_copy_&& tracked.has_value() ? SendRounds(sent)
                                                       : sent("");
                     });
}

void StandInSource::SendRounds(
    const std::function<void(const Result<std::string>&)>& sent) {
  auto status = std::make_shared<Status>();
  const Status started = process_.session->RunBulkInThread(
      [status, pre_copy = pre_copy_](proto::BulkStream& bulk) {
        *status = pre_copy->SendToStagingArea(bulk);
      },
      [this, status, sent] {
        sent(*status ? Result<std::string>(pre_copy_->outcome().Describe())
                     : std::unexpected(status->error()));
      });
  if (!started) {
    sent(std::unexpected(started.error()));
  }
}

void StandInSource::Freeze() {
  figures_.froze = context_.clock.Monotonic();
  process_.fiber.Run([this] { return StopProcess(); },
                     [this](const Status& stopped) {
                       stopped ? hooks_.tell(migration::Frozen{})
                               : Fail(stopped.error().message);
                     });
}

Status StandInSource::StopProcess() {
  if (tracked_.valid() &&
      ::syscall(SYS_pidfd_send_signal, tracked_.get(), 0, nullptr, 0) != 0) {
    return ssi::Fail(ErrorCode::kGone, "it has ended");
  }
  SSI_TRY(fault::Try("home.freezing"));
  if (auto why =
          process_.found.stopped
              ? std::nullopt
              : WhyRingsAreBusy(process_.pid,
                                FdLinksOf(process_.pid).value_or(FdLinks()))) {
    return ssi::Fail(ErrorCode::kUnsupported, "{}", *why);
  }
  auto frozen =
      StandIn::Freeze(process_.pid, process_.found, migration::kFreezeLimit);
  if (!frozen) {
    // A process that has exited meanwhile gives EPERM (ptrace_attach,
    // kernel/ptrace.c).
    auto why = frozen.error().code == ErrorCode::kRetry
                   ? std::nullopt
                   : WhyNotMovable(process_.pid, context_.baseline, true);
    return ssi::Fail(frozen.error().code, "{}",
                     why.value_or(frozen.error().message));
  }
  process_.stand_in.emplace(*std::move(frozen));
  return Prepare();
}

// Checks again, because the process may have created a thread or acquired an
// obstacle before it stopped.
Status StandInSource::Prepare() {
  auto why = WhyNotMovable(process_.pid, context_.baseline, true);
  // Saves a scan of all processes. A container's filter might punish the call.
  const auto is_alone = [this, &stand_in = *process_.stand_in] {
    return context_.baseline.seccomp_filters == 0 &&
           stand_in.threads().size() == 1 && !stand_in.FindTracedObstacle() &&
           stand_in.HasExclusiveAddressSpace().value_or(false);
  };
  if (!why && !is_alone()) {
    why = WhySharedAddressSpaceForbids(process_.pid);
  }
  if (!why) {
    SSI_ASSIGN(auto vmas, ReadVmas(process_.stand_in->living()));
    for (Vma& vma : vmas) {
      if (pre_copy_ && pre_copy_->IsTracked(vma)) {
        vma.flags &= ~std::uint32_t{kVmaUserfault};
      }
    }
    why = WhyMappingsForbid(vmas);
    if (!why) {
      why = WhyRingsForbid(process_.stand_in->living(), vmas);
    }
    if (!why) {
      why = process_.stand_in->FindTracedObstacle();
    }
    if (!why) {
      return process_.stand_in->Plant(std::move(vmas));
    }
  }
  return std::unexpected(Error{ErrorCode::kUnsupported, *why, 0});
}

// A process at home has no forwarded syscalls to wait for.
void StandInSource::Settle() {
  hooks_.tell(migration::HomeCallsSettled{});
}

// Adds the state that StandIn cannot capture itself.
void StandInSource::Complete(CapturedProcess& captured) {
  ProcessImage& image = captured.image;
  for (auto& file : image.files) {
    process_.files.LearnHash(file.id, context_.hashes,
                             MappedFiles::kMaxHashedBytes);
    file = *process_.files.Get(file.id);
  }
  HomeFiles::Node node = process_.NodeForFiles(context_);
  // The remote kernel would not enforce RLIMIT_FSIZE on shared files.
  node.knows_directories &= image.limits[RLIMIT_FSIZE].soft == RLIM_INFINITY;
  image.shared_files = process_.open_files->FilesToMigrate(node);
  process_.open_files->router().RouteSharedMemory(image.files);
  if (!process_.cpu_before_restart) {
    // Only at the first migration: later the offsets include remote time.
    const bool is_known = process_.thread_cpu.empty() &&
                          ReadCpuOffsets(process_.stand_in->living(), image);
    process_.cpu_before_restart = is_known ? image.cpu_elsewhere : CpuTime();
    for (const auto& thread : image.threads) {
      process_.thread_cpu.try_emplace(HostPid{Raw(thread.tid)},
                                      thread.cpu_elsewhere);
    }
  }
  image.cpu_elsewhere =
      process_.history.CpuAway() + *process_.cpu_before_restart;
  for (auto& thread : image.threads) {
    auto used = process_.thread_cpu.find(HostPid{Raw(thread.tid)});
    if (used != process_.thread_cpu.end()) {
      thread.cpu_elsewhere = used->second;
    }
  }
  image.clock_floor = {context_.clock.Monotonic(), context_.clock.Boot()};
  image.coarse_floor = MonotonicCoarse();
}

Status StandInSource::Capture(CapturedProcess& captured) {
  SSI_TRY(fault::Try("home.sending"));
  SSI_ASSIGN(captured, process_.stand_in->Capture(process_.files));
  // Check again, now that the mapped files are open.
  SSI_TRY(CheckDescriptorHeadroom());
  SSI_TRY(process_.open_files->CheckMappedPaths(captured.image.files));
  Complete(captured);
  return {};
}

void StandInSource::SendImage() {
  auto captured = std::make_shared<CapturedProcess>();
  process_.fiber.Run([this, captured] { return Capture(*captured); },
                     [this, captured](const Status& status) {
                       status ? Stream(std::move(*captured))
                              : Fail(status.error().message);
                     });
}

void StandInSource::Stream(CapturedProcess captured) {
  figures_.bytes = migration::SizeOfPages(captured);
  process_.signals = SignalState(captured.image.actions);
  auto sources = migration::FileSourcesOf(
      captured,
      [this](const MappedFile& file) { return process_.files.fd(file.id); });
  auto result = std::make_shared<Result<migration::SendResult>>();
  const Status started = process_.session->RunBulkInThread(
      [result, captured = std::move(captured), sources = std::move(sources),
       pid = process_.stand_in->living(),
       pre_copy = pre_copy_](proto::BulkStream& bulk) {
        *result = migration::StreamImage(bulk, captured, pid, sources,
                                         pre_copy.get());
      },
      [this, result] {
        if (*result) {
          figures_.bytes = (*result)->bytes;
          figures_.frozen_bytes = (*result)->frozen_bytes;
          hooks_.tell(migration::ImageSent{(*result)->checksum});
        } else {
          Fail(result->error().message);
        }
      });
  if (!started) {
    Fail(started.error().message);
  }
}

void StandInSource::Resume(const std::string& /*reason*/) {
  process_.fiber.Finish();
  if (process_.session) {
    process_.session->StopBulk();  // it may still be reading the memory
  }
  if (process_.stand_in) {
    auto status = process_.stand_in->Resume();
    if (!status && status.error().code != ErrorCode::kGone) {
      spdlog::error("process {} cannot resume: {}", Raw(process_.pid),
                    status.error().message);
    }
    hooks_.resumed();
  }
}

void StandInSource::BecomeStandIn() {
  process_.fiber.Run([this] { return Empty(); },
                     [this](const Status& status) {
                       if (!status && status.error().code != ErrorCode::kGone) {
                         spdlog::info("process {}: stand-in: {}",
                                      Raw(process_.pid),
                                      status.error().message);
                       }
                       hooks_.away();
                     });
}

Status StandInSource::Empty() {
  (void)fault::Hit("home.emptying");
  const StandIn& stand_in = *process_.stand_in;
  // Retained pages show up as used memory, which is not worthwhile if resending
  // them takes less than this.
  constexpr Nanos kMinTimeToRetain = std::chrono::seconds(1);
  const bool leaves =
      context_.has_room && figures_.bytes >= memory::kMinPreCopyBytes &&
      context_.clock.Monotonic() - figures_.began >= kMinTimeToRetain;
  // A failure is harmless: leftover mappings are unused, and Refill() rescans.
  auto emptied = process_.stand_in->Empty(leaves ? StandIn::Pages::kLeft
                                                 : StandIn::Pages::kFreed);
  auto serves = process_.stand_in->Serve([&stand_in](HostPid tid) {
    return stand_in.Find(tid)->image.signal_mask;
  });
  return serves ? emptied : serves;
}

void StandInSource::Destroy(const std::string& reason) {
  spdlog::debug("process {} is destroyed: {}", Raw(process_.pid), reason);
  ::kill(Raw(process_.pid), SIGKILL);
}

}  // namespace ssi
