#include "fs/home/write_behind.h"

#include <sys/syscall.h>

#include <cstring>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "fs/home/open_files.h"
#include "process/descriptors/async_write.h"
#include "supervisor/call_payload.h"
#include "supervisor/file_use.h"

namespace ssi {

// ---- the writes -------------------------------------------------------------

bool WriteBehind::Allow(int fd) {
  if (!hooks_.qualifies(fd)) {
    return false;
  }
  if (!writer_) {
    auto process = PidFdOpen(Raw(pid_));
    if (!process) {
      return false;
    }
    AsyncWriter::Hooks hooks;
    hooks.file = [from = std::make_shared<UniqueFd>(*std::move(process))](
                     int file) {
      return AcquireShortLivedFd([&] { return PidFdGetFd(from->get(), file); });
    };
    hooks.failed = [this](int file, int error, std::size_t lost) {
      OnLost(file, error, lost);
    };
    hooks.idle = [this] {
      GoOn();
    };
    hooks.recorder = hooks_.recorder;
    writer_ = std::make_unique<AsyncWriter>(loop_, std::move(hooks));
  }
  return true;
}

Status WriteBehind::OnWrite(std::span<const std::byte> payload) {
  AsyncWrite write;
  if (payload.size() < sizeof write || !writer_) {
    return Fail(ErrorCode::kProtocol, "unexpected write-behind request");
  }
  std::memcpy(&write, payload.data(), sizeof write);
  const auto data = payload.subspan(sizeof write);
  const bool positioned = write.offset != AsyncWrite::kAtPosition;
  hooks_.made(positioned ? SYS_pwrite64 : SYS_write);
  constexpr std::uint64_t kCheckInterval = std::uint64_t{16} << 20;
  bytes_since_check_ += data.size();
  if (bytes_since_check_ > kCheckInterval) {
    bytes_since_check_ = 0;
    if (!hooks_.qualifies(write.number)) {
      hooks_.must_wait(write.number);
    }
  }
  writer_->Write(write.number,
                 positioned ? std::optional(write.offset) : std::nullopt, data);
  return {};
}

// Records the error for the program's next call on the fd.
void WriteBehind::OnLost(int fd, int error, std::size_t lost) {
  if (!lost_.contains(fd)) {
    auto open = InspectOpenFile(pid_, fd);
    Lost first{error, fmt::format("data written to {} is lost: {}",
                                  open ? open->file.path
                                       : fmt::format("descriptor {}", fd),
                                  std::strerror(error))};
    spdlog::warn("{}: {}", name_, first.what);
    lost_.emplace(fd, std::move(first));
    hooks_.must_wait(fd);
  }
  spdlog::debug("{}: {} bytes of descriptor {} are lost", name_, lost, fd);
}

// ---- work queued behind the writes ------------------------------------------

bool WriteBehind::IsBehind() const {
  return HasWaiting() || (writer_ && !writer_->Idle());
}

void WriteBehind::After(std::function<void()> what) {
  after_.push_back(std::move(what));
  if (after_.size() == 1) {
    writer_->WhenIdle();
  }
}

void WriteBehind::GoOn() {
  while (!after_.empty() && writer_->Idle()) {
    auto what = std::move(after_.front());
    after_.pop_front();
    what();
  }
  if (!after_.empty()) {
    writer_->WhenIdle();
  }
}

// ---- failed writes ----------------------------------------------------------

// Clears the errors of these fds, which may soon refer to other files.
void WriteBehind::Forget(int first, int last, Told told) {
  for (auto lost = lost_.lower_bound(first);
       lost != lost_.end() && lost->first <= last; lost = lost_.erase(lost)) {
    if (told == Told::kNo && unreported_.empty()) {
      unreported_ = lost->second.what;
    }
    writer_->ClearError(lost->first);
  }
}

std::string WriteBehind::TakeUnreportedError() {
  Forget(0, supervisor::kFdUpperBound, Told::kNo);
  const std::string what = std::exchange(unreported_, "");
  return what.empty() ? ""
                      : fmt::format("{} was not notified that {}", name_, what);
}

int WriteBehind::ErrorFor(std::uint64_t id,
                          std::span<const std::byte> payload) {
  using supervisor::FileUse;
  auto request = lost_.empty() ? Fail(ErrorCode::kInvalid, "")
                               : supervisor::DecodeRequest(payload);
  if (!request) {
    return 0;
  }
  const auto call = supervisor::FileCallOf(static_cast<int>(request->head.nr),
                                           request->head.args);
  const auto lost = lost_.find(call.number);
  const int error = lost == lost_.end() ? 0 : lost->second.error;
  switch (call.use) {
    case FileUse::kWrites:
    case FileUse::kSyncs:
    case FileUse::kResizes:
      Forget(call.number, call.number, Told::kYes);
      return error;
    case FileUse::kCloses:
      // Counts as unreported: few programs check the result of close.
      Forget(call.number, call.other, Told::kNo);
      if (request->head.nr == SYS_close) {
        close_error_ = {id, error};
      }
      return 0;
    case FileUse::kCopies:
      Forget(call.other, call.other, Told::kNo);
      return 0;
    default:
      return 0;
  }
}

std::int64_t WriteBehind::Amend(std::uint64_t id, std::int64_t result) {
  return id == close_error_.call && result == 0
             ? -std::exchange(close_error_, {}).error
             : result;
}

}  // namespace ssi
