#include "fs/file_table.h"

#include <fcntl.h>

#include <algorithm>
#include <atomic>
#include <utility>

namespace ssi {

// ---- fd states --------------------------------------------------------------

void FileTable::MirrorTo(std::span<State> shown, std::span<Area> areas) {
  shown_areas_ = areas;
  shown_ = shown;
  for (const auto& [fd, entry] : entries_) {
    Set(fd, entry.state);
  }
}

FileTable::Entry& FileTable::Set(int fd, State state) {
  const auto at = static_cast<std::size_t>(fd);
  Entry& entry = entries_[fd];
  if (at < shown_areas_.size() && state == State::kShared) {
    shown_areas_[at] = entry.here->area;
  }
  if (at < shown_.size()) {
    std::atomic_ref(shown_[at]).store(state);
  }
  entry.state = state;
  return entry;
}

FileTable::State FileTable::StateOf(int fd) const {
  const auto found = entries_.find(fd);
  return found == entries_.end() ? State::kHomes : found->second.state;
}

bool FileTable::IsHere(int fd) const {
  return HasPosition(fd) || StateOf(fd) == State::kDevice;
}

bool FileTable::HasPosition(int fd) const {
  const State state = StateOf(fd);
  return state == State::kShared || state == State::kCached;
}

Area FileTable::AreaOf(int fd) const {
  return IsHere(fd) ? entries_.at(fd).here->area : Area::kNone;
}

bool FileTable::IsDirectory(int fd) const {
  return IsHere(fd) && entries_.at(fd).here->type == Type::kDirectory;
}

bool FileTable::HasChannel() const {
  return std::ranges::any_of(entries_, [this](const auto& one) {
    return one.second.state == State::kShared && !IsStatic(one.first);
  });
}

std::vector<int> FileTable::Between(int first, int last) const {
  std::vector<int> fds;
  for (auto at = entries_.lower_bound(first);
       at != entries_.end() && at->first <= last; ++at) {
    fds.push_back(at->first);
  }
  return fds;
}

std::vector<int> FileTable::FdsOf(Selection some) const {
  if (some.kind <= Selection::Kind::kFile) {
    return IsHere(some.fd) ? FileOf(some.fd).fds : std::vector<int>();
  }
  std::vector<int> fds;
  for (const auto& [fd, entry] : entries_) {
    if (entry.here &&
        (some.kind == Selection::Kind::kAll || entry.state != State::kDevice)) {
      fds.push_back(fd);
    }
  }
  return fds;
}

std::vector<int> FileTable::Files() const {
  auto fds = FdsOf(kAll);
  std::erase_if(fds, [this](int fd) { return FileOf(fd).fds[0] != fd; });
  return fds;
}

bool FileTable::Has(int first, int last) const {
  return std::ranges::any_of(Between(first, last), [this](int fd) {
    return IsHere(fd) || entries_.at(fd).left != Left::kNothing;
  });
}

// ---- fds open in the guest's kernel -----------------------------------------

// Resets the entry, except for its filter state.
FileTable::Entry& FileTable::Clear(int fd) {
  Entry& entry = Set(fd, State::kHomes);
  if (entry.here) {
    std::erase(entry.here->file.fds, fd);
  }
  return entry = {.filter = entry.filter};
}

void FileTable::Add(const SharedFile& file, Opened opened, Area area,
                    Type type) {
  const auto here =
      std::make_shared<Here>(Here{file, std::move(opened), area, type});
  const State state = file.device != Device::kNone ? State::kDevice
                      : file.version != 0          ? State::kCached
                                                   : State::kShared;
  for (int fd : file.fds) {
    Clear(fd).here = here;
    Set(fd, state);
  }
}

void FileTable::SetStatusFlags(int fd, int flags) {
  constexpr int kSettable = O_APPEND | O_NONBLOCK | O_DIRECT | O_NOATIME;
  std::int32_t& known = entries_.at(fd).here->file.flags;
  known = (known & ~kSettable) | (flags & kSettable);
}

std::optional<bool> FileTable::CloseOnExec(int fd) const {
  return IsHere(fd) ? entries_.at(fd).close_on_exec : std::nullopt;
}

void FileTable::SetCloseOnExec(int first, int last,
                               std::optional<bool> closes) {
  for (int fd : Between(first, last)) {
    entries_.at(fd).close_on_exec = closes;
  }
}

void FileTable::Copy(int fd, int copy) {
  const Entry original = entries_.at(fd);
  Clear(copy).here = original.here;
  Set(copy, original.state).here->file.fds.push_back(copy);
}

void FileTable::Leave(int first, int last) {
  for (int fd : Between(first, last)) {
    if (IsHere(fd)) {
      Clear(fd).left = Left::kUnseen;
    }
  }
}

void FileTable::CloseHidden() {
  for (auto& [fd, entry] : entries_) {
    entry.left = entry.left == Left::kUnseen ? Left::kToClose : entry.left;
  }
}

std::vector<int> FileTable::TakeToClose() {
  std::vector<int> fds;
  for (auto& [fd, entry] : entries_) {
    if (entry.left == Left::kToClose) {
      entry.left = Left::kNothing;
      fds.push_back(fd);
    }
  }
  return fds;
}

std::vector<int> FileTable::Close(int first, int last, HostPid closer) {
  std::vector<int> had;
  for (int fd : Between(first, last)) {
    if (Has(fd, fd)) {
      had.push_back(fd);
    }
    if (Clear(fd).filter == Filter::kStops) {
      entries_.erase(fd);
    }
  }
  closing_.push_back({first, last, closer});
  return had;
}

void FileTable::CloseInStop(std::span<const int> fds) {
  for (int fd : fds) {
    if (!IsHere(fd)) {
      entries_[fd].left = Left::kToClose;
    }
  }
}

void FileTable::EndCloses(HostPid closer) {
  std::erase_if(closing_,
                [closer](const Closing& one) { return one.closer == closer; });
}

bool FileTable::IsBeingClosed(int fd) const {
  return std::ranges::any_of(closing_, [fd](const Closing& one) {
    return one.first <= fd && fd <= one.last;
  });
}

FileTable FileTable::ForChild() const {
  FileTable child;
  child.stops_ = stops_;
  for (const auto& [fd, entry] : entries_) {
    child.entries_[fd] = {.left = entry.left, .filter = entry.filter};
  }
  for (int fd : Files()) {
    child.Add(FileOf(fd), OpenedOf(fd));
  }
  return child;
}

// ---- the filter -------------------------------------------------------------

void FileTable::LetThrough(std::span<const int> fds) {
  for (int fd : fds) {
    entries_[fd].filter = Filter::kLetsThrough;
  }
}

// Every additional filter slows every call a little, so after the first few the
// next filter traps all remaining fds.
bool FileTable::StopFilter(std::span<const int> fds) {
  constexpr std::size_t kMaxSelectiveFilters = 4;
  if (std::ranges::all_of(fds, [this](int fd) {
        return entries_.at(fd).filter == Filter::kStops || IsTraced(fd);
      })) {
    return true;
  }
  const bool all = ++stops_ > kMaxSelectiveFilters;
  for (auto& [fd, entry] : entries_) {
    if (entry.filter == Filter::kLetsThrough &&
        (all || std::ranges::contains(fds, fd))) {
      entry.filter = Filter::kStopPending;
    }
  }
  return false;
}

bool FileTable::MayChange(int first, int last) {
  return StopFilter(Between(first, last));
}

bool FileTable::MayChange(Selection some) {
  return StopFilter(FdsOf(some));
}

bool FileTable::IsTraced(int fd) const {
  const auto found = entries_.find(fd);
  return found != entries_.end() && found->second.filter == Filter::kTraces;
}

std::vector<int> FileTable::TakeStopped() {
  std::vector<int> fds;
  for (auto& [fd, entry] : entries_) {
    if (entry.filter == Filter::kStopPending) {
      entry.filter = Filter::kTraces;
      fds.push_back(fd);
    }
  }
  return fds;
}

std::uint64_t FileTable::CountNotified(int fd) {
  constexpr std::uint64_t kReportInterval = 1024;
  if (++entries_.at(fd).here->notified % kReportInterval != 0) {
    return 0;
  }
  std::uint64_t all = 0;
  for (int each : Files()) {
    all += entries_.at(each).here->notified;
  }
  return all;
}

// ---- writes to home files ---------------------------------------------------

FileTable::Write FileTable::OnWrite(int fd, std::uint64_t size) {
  constexpr std::uint64_t kMaxWriteBehindBytes = std::uint64_t{512} << 10;
  const State state = StateOf(fd);
  write_behind_bytes_ += size;
  if (state == State::kWriteBehind &&
      write_behind_bytes_ <= kMaxWriteBehindBytes) {
    return Write::kPost;
  }
  write_behind_bytes_ = 0;
  if (state != State::kHomes) {
    return Write::kWait;
  }
  Set(fd, State::kWaits);
  return Write::kAsk;
}

void FileTable::OnWriteBehindAllowed(int fd, std::uint64_t inode) {
  const bool is_local =
      inode != 0 && std::ranges::any_of(entries_, [inode](const auto& one) {
        return one.second.state == State::kShared &&
               one.second.here->file.inode == inode;
      });
  if (StateOf(fd) == State::kWaits && !is_local) {
    Set(fd, State::kWriteBehind).inode = inode;
  }
}

bool FileTable::WritesBehindTo(std::uint64_t inode) const {
  return std::ranges::any_of(entries_, [inode](const auto& one) {
    return one.second.state == State::kWriteBehind && one.second.inode == inode;
  });
}

void FileTable::OnWriteBehindDenied(int fd) {
  if (!IsHere(fd)) {
    Set(fd, State::kWaits);
  }
}

void FileTable::ForgetWrites(int first, int last) {
  for (int fd : Between(first, last)) {
    if (!IsHere(fd)) {
      Set(fd, State::kHomes);
    }
  }
}

}  // namespace ssi
