// Guest: the GuestProcessInterface interface, and the seccomp filters for local
// fds.
#include <linux/seccomp.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstring>
#include <span>

#include <spdlog/spdlog.h>

#include "process/memory/vmas.h"
#include "remote/guest/guest.h"
#include "supervisor/file_filter.h"

namespace ssi {

bool Guest::HasThread(HostPid thread) const {
  return tasks_.contains(thread);
}

bool Guest::HasOneThread() const {
  return tasks_.size() == 1;
}

bool Guest::IsSizeLimited() const {
  return tracked_image_.limits[RLIMIT_FSIZE].soft !=
         static_cast<std::uint64_t>(RLIM_INFINITY);
}

void Guest::Send(proto::FrameType type, std::uint64_t id,
                 std::initializer_list<std::span<const std::byte>> parts) {
  places_.channel.Send(type, 0, id, parts);
}

void Guest::TellHome(const Change& change) {
  Tell(tasks_.begin()->second->tid, change);
}

Result<std::int64_t> Guest::Inject(HostPid thread, std::uint64_t nr,
                                   const CallArgs& args) {
  if (supervisor::MakesReadOnly(static_cast<int>(nr), args)) {
    protections_.Invalidate();
  }
  return body_->Inject(Tracee(thread), nr, args);
}

const MappedFile* Guest::FileOf(const Vma& vma) const {
  const auto file = std::ranges::find(
      tracked_image_.files, body_->FileOf(vma).value_or(0), &MappedFile::id);
  return file == tracked_image_.files.end() ? nullptr : &*file;
}

bool Guest::AllowsPathCalls() const {
  return !IsPlain() && AreDevicesSafe();
}

void Guest::OnSlowedByMemory(int calls) {
  shared_areas_.CountSlowedCalls(calls);
  if (!shared_areas_.CoherentEffects().acquires) {
    return;
  }
  // munmap is not trapped. Here kNotShared means that the lookup has failed.
  const auto may_be_coherent = [this](const Vma& vma) {
    using Bytes = SharedMappings::Bytes;
    if (vma.kind != Vma::Kind::kShared || !shared_areas_.Had(vma.start)) {
      return false;
    }
    const Bytes bytes = shared_areas_.At(pid(), vma.start).bytes;
    return bytes == Bytes::kCoherent || bytes == Bytes::kNotShared;
  };
  const auto vmas = ReadVmaRanges(pid());
  if (vmas && !vmas->empty() && std::ranges::none_of(*vmas, may_be_coherent)) {
    files_.fences().OnSharedMemory({}, shared_areas_.AnyOwnedHere());
  }
}

bool Guest::ExposeMemory() {
  files_.fences().ExposeMemory();
  return files_.fences().MayShareMemory();
}

void Guest::OrderFilesWithMemory() {
  files_.fences().OnSharedMemory(shared_areas_.CoherentEffects(),
                                 shared_areas_.AnyOwnedHere());
}

void Guest::HoldThreads(HostPid spared) {
  process_holds_ |= GuestThread::kHoldFiles;
  for (auto& [here, task] : tasks_) {
    if (here != spared) {
      task->thread.AddHold(GuestThread::kHoldFiles);
    }
  }
}

bool Guest::IsStill() const {
  return std::ranges::all_of(tasks_, [](const auto& entry) {
    return entry.second->thread.place() != GuestThread::Place::kRunning;
  });
}

// If no thread is stopped, one is about to be and tightens the filter then.
void Guest::ReleaseThreads() {
  auto stopped = std::ranges::find_if(tasks_, [](const auto& entry) {
    return entry.second->thread.Stopped() && !entry.second->in_seccomp_stop;
  });
  if (stopped != tasks_.end() && life_.Lives()) {
    if (auto status = StopFileCalls(*stopped->second); !status) {
      ComeHomeForSignal(*stopped->second, status.error().message);
    }
  }
  Drop(GuestThread::kHoldFiles);
}

// Tightens the filter before the stopped thread resumes.
Status Guest::StopFileCalls(GuestTask& task) {
  const auto fds = files_.table().TakeStopped();
  if (fds.empty()) {
    return {};
  }
  const auto filter = supervisor::StopAt(fds, body_->fast_path());
  const auto code = std::as_bytes(std::span(filter));
  sock_fprog program{};
  std::vector<std::byte> placed(sizeof program + code.size());
  program.len = static_cast<unsigned short>(filter.size());
  program.filter = reinterpret_cast<sock_filter*>(Raw(body_->scratch_page()) +
                                                  sizeof program);
  std::memcpy(placed.data(), &program, sizeof program);
  std::memcpy(placed.data() + sizeof program, code.data(), code.size());
  auto made = body_->Inject(task.thread.tracee(), SYS_seccomp,
                            {SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC,
                             Raw(body_->scratch_page())},
                            placed);
  if (!made) {
    return std::unexpected(made.error());
  }
  return *made == 0 ? Status()
                    : Fail(ErrorCode::kSystem,
                           "its filter cannot be made stricter ({})", *made);
}

// The thread must be stopped.
void Guest::CloseLeftFiles(const GuestTask& task) {
  for (int fd : files_.table().TakeToClose()) {
    (void)body_->Inject(task.thread.tracee(), SYS_close,
                        {static_cast<std::uint64_t>(fd)});
  }
}

// Handles a syscall that the filter allowed until StopFileCalls().
void Guest::OnFileCall(GuestTask& task, const Registers& registers) {
  NoteStop(task);
  task.away_signals.OnCallTaken();
  Notification call;
  call.thread = task.here();
  call.number = static_cast<int>(registers.call_number());
  call.args = registers.args();
  call.behind = registers.ip();
  if (task.calls.files().MayRunTraced(call)) {
    task.thread.LeaveStop();
  } else {
    task.thread.NotifyInstead();
  }
  CheckFrozen();
}

}  // namespace ssi
