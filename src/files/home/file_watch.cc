#include "files/home/file_watch.h"

#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <utility>

#include <fmt/format.h>

#include "fs/look_at_file.h"

namespace ssi {

Status FileWatch::Begin() {
  const int made = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
  if (made < 0) {
    return FailErrno(errno, "inotify");
  }
  events_ = UniqueFd(made);
  readable_.emplace(loop_, made, [this] { Look(); });
  return {};
}

Result<int> FileWatch::Add(const UniqueFd& file, const Watched& watched) {
  if (!events_.valid()) {
    SSI_TRY(Begin());
  }
  const int number = ::inotify_add_watch(
      events_.get(), fmt::format("/proc/self/fd/{}", file.get()).c_str(),
      IN_OPEN | IN_MODIFY | IN_CLOSE_WRITE);
  if (number < 0) {
    return FailErrno(errno, "watch a file");
  }
  files_[number].push_back(watched);
  return number;
}

Result<FileWatch::Watched> FileWatch::Watch(const UniqueFd& file, Tell tell) {
  auto watched = std::make_shared<const Tell>(std::move(tell));
  SSI_TRY(Add(file, watched));
  return watched;
}

// ---- what is written by mappings --------------------------------------------

Result<FileWatch::Watched> FileWatch::WatchMapped(
    std::shared_ptr<const UniqueFd> file, Tell tell) {
  auto watched = std::make_shared<const Tell>(std::move(tell));
  SSI_ASSIGN(int number, Add(*file, watched));
  mapped_.push_back({number, std::move(file), watched});
  LookForWriters(number);
  return watched;
}

void FileWatch::LookForWriters(int file) {
  bool found = false;
  for (auto& one : mapped_) {
    if (one.number == file && !one.open_to_write) {
      one.open_to_write = IsOpenToWrite(*one.file).value_or(false);
      found = found || one.open_to_write;
    }
  }
  if (found && !again_.running()) {
    LookAgain();
  }
}

void FileWatch::TellOfWriters() {
  for (const auto& one : std::vector(mapped_)) {
    const Watched tell = one.open_to_write ? one.tell.lock() : nullptr;
    if (tell) {
      (*tell)(What::kWritten);
    }
  }
}

// Who has gone since the last time has written until then.
void FileWatch::LookAgain() {
  constexpr std::chrono::seconds kPeriod{1};
  std::erase_if(mapped_, [](const auto& one) { return one.tell.expired(); });
  TellOfWriters();
  bool more = false;
  for (auto& one : mapped_) {
    one.open_to_write =
        one.open_to_write && IsOpenToWrite(*one.file).value_or(false);
    more = more || one.open_to_write;
  }
  if (more) {
    again_.Start(kPeriod, [this] { LookAgain(); });
  }
}

// ---- events -----------------------------------------------------------------

void FileWatch::Look() {
  ReadEvents();
  TellOfWriters();
}

void FileWatch::ReadEvents() {
  if (files_.empty()) {
    return;
  }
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
  if ((events & IN_IGNORED) != 0) {  // its file system is gone
    files_.erase(found);
    return;
  }
  std::erase_if(found->second, [](const auto& one) { return one.expired(); });
  if ((events & IN_OPEN) != 0) {
    LookForWriters(file);
  }
  const auto watchers = found->second;
  if (watchers.empty()) {
    ::inotify_rm_watch(events_.get(), file);
    files_.erase(found);
  }
  for (const auto& one : watchers) {
    if (const Watched tell = one.lock()) {
      (*tell)((events & (IN_MODIFY | IN_CLOSE_WRITE)) != 0 ? What::kWritten
                                                           : What::kOpened);
    }
  }
}

}  // namespace ssi
