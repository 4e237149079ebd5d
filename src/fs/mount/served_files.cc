#include "fs/mount/served_files.h"

#include <algorithm>

namespace ssi::mfs {

std::uint64_t ServedFiles::Add(UniqueFd file) {
  const std::scoped_lock lock(mutex_);
  open_[++last_] = std::make_shared<const UniqueFd>(std::move(file));
  return last_;
}

ServedFiles::File ServedFiles::Find(std::uint64_t handle) {
  const std::scoped_lock lock(mutex_);
  const auto found = open_.find(handle);
  return found == open_.end() ? nullptr : found->second;
}

bool ServedFiles::Close(std::uint64_t handle) {
  const File closed_last = Find(handle);  // outside of the lock
  const std::scoped_lock lock(mutex_);
  return open_.erase(handle) > 0;
}

ServedFiles::File ServedFiles::FindHeld(std::uint64_t inode) {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(held_, inode, &Held::inode);
  return found == held_.end() ? nullptr : found->file;
}

void ServedFiles::Hold(std::uint64_t inode, File file, Nanos now) {
  constexpr std::size_t kMostHeld = 64;
  const std::scoped_lock lock(mutex_);
  std::erase_if(held_,
                [inode](const Held& held) { return held.inode == inode; });
  if (held_.size() == kMostHeld) {
    held_.pop_front();
  }
  held_.push_back({inode, std::move(file), now});
}

void ServedFiles::Release(std::uint64_t inode) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(held_,
                [inode](const Held& held) { return held.inode == inode; });
}

bool ServedFiles::ReleaseHeld(Nanos time) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(held_, [time](const Held& held) { return held.since < time; });
  return !held_.empty();
}

}  // namespace ssi::mfs
