#include "files/file_table.h"

#include <algorithm>
#include <utility>

namespace ssi {

// ---- fd states --------------------------------------------------------------

void FileTable::MirrorTo(std::span<State> shown) {
  shown_ = shown;
  for (const auto& [number, entry] : entries_) {
    Set(number, entry.state);
  }
}

FileTable::Entry& FileTable::Set(int number, State state) {
  if (static_cast<std::size_t>(number) < shown_.size()) {
    shown_[static_cast<std::size_t>(number)] = state;
  }
  Entry& entry = entries_[number];
  entry.state = state;
  return entry;
}

FileTable::State FileTable::StateOf(int number) const {
  const auto found = entries_.find(number);
  return found == entries_.end() ? State::kHomes : found->second.state;
}

bool FileTable::IsHere(int number) const {
  return HasPosition(number) || StateOf(number) == State::kDevice;
}

bool FileTable::HasPosition(int number) const {
  const State state = StateOf(number);
  return state == State::kShared || state == State::kLeased;
}

std::vector<int> FileTable::Between(int first, int last) const {
  std::vector<int> numbers;
  for (auto at = entries_.lower_bound(first);
       at != entries_.end() && at->first <= last; ++at) {
    numbers.push_back(at->first);
  }
  return numbers;
}

std::vector<int> FileTable::FdsOf(Selection some) const {
  if (some.kind <= Selection::Kind::kFile) {
    return IsHere(some.number) ? FileOf(some.number).numbers
                               : std::vector<int>();
  }
  std::vector<int> numbers;
  for (const auto& [number, entry] : entries_) {
    if (entry.here &&
        (some.kind == Selection::Kind::kAll || entry.state != State::kDevice)) {
      numbers.push_back(number);
    }
  }
  return numbers;
}

std::vector<int> FileTable::Files() const {
  auto numbers = FdsOf(kAll);
  std::erase_if(numbers, [this](int number) {
    return FileOf(number).numbers[0] != number;
  });
  return numbers;
}

bool FileTable::Has(int first, int last) const {
  return std::ranges::any_of(Between(first, last), [this](int number) {
    return IsHere(number) || entries_.at(number).left != Left::kNothing;
  });
}

// ---- fds open in the guest's kernel -----------------------------------------

// Resets the entry, except for its filter state.
FileTable::Entry& FileTable::Clear(int number) {
  Entry& entry = Set(number, State::kHomes);
  if (entry.here) {
    std::erase(entry.here->file.numbers, number);
  }
  return entry = {.filter = entry.filter};
}

void FileTable::Add(const SharedFile& file, Opened opened) {
  const auto here = std::make_shared<Here>(Here{file, std::move(opened)});
  const State state = file.device != Device::kNone ? State::kDevice
                      : file.lease != 0             ? State::kLeased
                                                   : State::kShared;
  for (int number : file.numbers) {
    Clear(number).here = here;
    Set(number, state);
  }
}

void FileTable::Copy(int number, int copy) {
  const Entry original = entries_.at(number);
  Clear(copy).here = original.here;
  Set(copy, original.state).here->file.numbers.push_back(copy);
}

void FileTable::Leave(int first, int last) {
  for (int number : Between(first, last)) {
    if (IsHere(number)) {
      Clear(number).left = Left::kUnseen;
    }
  }
}

void FileTable::CloseHidden() {
  for (auto& [number, entry] : entries_) {
    entry.left = entry.left == Left::kUnseen ? Left::kToClose : entry.left;
  }
}

std::vector<int> FileTable::TakeToClose() {
  std::vector<int> numbers;
  for (auto& [number, entry] : entries_) {
    if (entry.left == Left::kToClose) {
      entry.left = Left::kNothing;
      numbers.push_back(number);
    }
  }
  return numbers;
}

std::vector<int> FileTable::Close(int first, int last, HostPid closer) {
  std::vector<int> had;
  for (int number : Between(first, last)) {
    if (Has(number, number)) {
      had.push_back(number);
    }
    if (Clear(number).filter == Filter::kStops) {
      entries_.erase(number);
    }
  }
  closing_.push_back({first, last, closer});
  return had;
}

void FileTable::CloseInStop(std::span<const int> numbers) {
  for (int number : numbers) {
    if (!IsHere(number)) {
      entries_[number].left = Left::kToClose;
    }
  }
}

void FileTable::EndCloses(HostPid closer) {
  std::erase_if(closing_,
                [closer](const Closing& one) { return one.closer == closer; });
}

bool FileTable::IsBeingClosed(int number) const {
  return std::ranges::any_of(closing_, [number](const Closing& one) {
    return one.first <= number && number <= one.last;
  });
}

FileTable FileTable::ForChild() const {
  FileTable child;
  child.stops_ = stops_;
  for (const auto& [number, entry] : entries_) {
    child.entries_[number] = {.left = entry.left, .filter = entry.filter};
  }
  for (int number : Files()) {
    child.Add(FileOf(number), OpenedOf(number));
  }
  return child;
}

// ---- the filter -------------------------------------------------------------

void FileTable::LetThrough(std::span<const int> numbers) {
  for (int number : numbers) {
    entries_[number].filter = Filter::kLetsThrough;
  }
}

// Every additional filter slows every call a little, so after the first few the
// next filter traps all remaining fds.
bool FileTable::StopFilter(std::span<const int> numbers) {
  constexpr std::size_t kMaxSelectiveFilters = 4;
  if (std::ranges::all_of(numbers, [this](int number) {
        return entries_.at(number).filter == Filter::kStops;
      })) {
    return true;
  }
  const bool all = ++stops_ > kMaxSelectiveFilters;
  for (auto& [number, entry] : entries_) {
    if (entry.filter == Filter::kLetsThrough &&
        (all || std::ranges::find(numbers, number) != numbers.end())) {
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

std::vector<int> FileTable::TakeStopped() {
  std::vector<int> numbers;
  for (auto& [number, entry] : entries_) {
    if (entry.filter == Filter::kStopPending) {
      entry.filter = Filter::kStops;
      numbers.push_back(number);
    }
  }
  return numbers;
}

std::uint64_t FileTable::CountNotified(int number) {
  constexpr std::uint64_t kReportInterval = 1024;
  if (++entries_.at(number).here->notified % kReportInterval != 0) {
    return 0;
  }
  std::uint64_t all = 0;
  for (int each : Files()) {
    all += entries_.at(each).here->notified;
  }
  return all;
}

// ---- writes to home files ---------------------------------------------------

FileTable::Write FileTable::OnWrite(int number, std::uint64_t size) {
  constexpr std::uint64_t kMaxWriteBehindBytes = std::uint64_t{512} << 10;
  const State state = StateOf(number);
  write_behind_bytes_ += size;
  if (state == State::kWriteBehind && write_behind_bytes_ <= kMaxWriteBehindBytes) {
    return Write::kPost;
  }
  write_behind_bytes_ = 0;
  if (state != State::kHomes) {
    return Write::kWait;
  }
  Set(number, State::kWaits);
  return Write::kAsk;
}

void FileTable::OnWriteBehindAllowed(int number) {
  if (StateOf(number) == State::kWaits) {
    Set(number, State::kWriteBehind);
  }
}

void FileTable::OnWriteBehindDenied(int number) {
  if (!IsHere(number)) {
    Set(number, State::kWaits);
  }
}

void FileTable::ForgetWrites(int first, int last) {
  for (int number : Between(first, last)) {
    if (!IsHere(number)) {
      Set(number, State::kHomes);
    }
  }
}

}  // namespace ssi
