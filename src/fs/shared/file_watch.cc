#include "fs/shared/file_watch.h"

#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <utility>

#include <fmt/format.h>

namespace ssi {

Status FileWatch::Begin() {
  const Nanos now = SystemClock().Monotonic();
  if (refused_at_ && now - *refused_at_ < std::chrono::seconds(5)) {
    return FailErrno(EMFILE, "inotify");
  }
  // A job can do without, so many jobs must leave some to the user's programs.
  constexpr std::size_t kSpare = 8;
  std::array<UniqueFd, kSpare + 1> instances;
  for (UniqueFd& instance : instances) {
    instance = UniqueFd(::inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
    if (!instance.valid()) {
      refused_at_ = now;
      return FailErrno(errno, "inotify");
    }
  }
  refused_at_.reset();
  events_ = std::move(instances[0]);
  // Not Look(): removing the last watch queues IN_IGNORED, and the event loop
  // spins until that is read.
  readable_.emplace(loop_, events_.get(), [this] { ReadEvents(); });
  return {};
}

Result<FileWatch::Watched> FileWatch::Watch(const UniqueFd& file, Tell tell) {
  if (!events_.valid()) {
    SSI_TRY(Begin());
  }
  const int number = ::inotify_add_watch(
      events_.get(), fmt::format("/proc/self/fd/{}", file.get()).c_str(),
      kMask);
  if (number < 0) {
    return FailErrno(errno, "watch a file");
  }
  auto watched = std::make_shared<const Tell>(std::move(tell));
  files_[number].push_back(watched);
  return watched;
}

void FileWatch::Prune() {
  std::erase_if(files_, [this](const auto& entry) {
    const bool is_unused = std::ranges::all_of(
        entry.second, [](const auto& one) { return one.expired(); });
    if (is_unused) {
      ::inotify_rm_watch(events_.get(), entry.first);
    }
    return is_unused;
  });
  if (files_.empty()) {
    readable_.reset();
    events_.Reset();
  }
}

void FileWatch::Look() {
  if (!files_.empty()) {
    ReadEvents();
  }
}

void FileWatch::ReadEvents() {
  constexpr std::size_t kRoom = 4096;
  alignas(inotify_event) std::array<std::byte, kRoom> events;
  for (;;) {
    const ssize_t size = ::read(events_.get(), events.data(), events.size());
    if (size <= 0) {
      return;
    }
    inotify_event event{};
    for (std::size_t at = 0; at < static_cast<std::size_t>(size);
         at += sizeof event + event.len) {
      std::memcpy(&event, events.data() + at, sizeof event);
      if ((event.mask & IN_Q_OVERFLOW) != 0) {
        for (const auto& [file, watchers] : std::map(files_)) {
          Hear(file, IN_OPEN | IN_MODIFY);
        }
      } else {
        Hear(event.wd, event.mask);
      }
    }
  }
}

void FileWatch::Hear(int file, std::uint32_t events) {
  const auto found = files_.find(file);
  if (found == files_.end()) {
    return;
  }
  std::erase_if(found->second, [](const auto& one) { return one.expired(); });
  const auto watchers = found->second;
  if (watchers.empty() || (events & IN_IGNORED) != 0) {
    ::inotify_rm_watch(events_.get(), file);
    files_.erase(found);
  }
  for (const auto& one : watchers) {
    if (const Watched tell = one.lock()) {
      (*tell)((events & (IN_MODIFY | IN_CLOSE_WRITE | IN_IGNORED)) != 0
                  ? What::kWritten
                  : What::kOpened);
    }
  }
}

}  // namespace ssi
