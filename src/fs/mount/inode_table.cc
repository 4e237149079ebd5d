#include "fs/mount/inode_table.h"

#include <algorithm>
#include <ranges>

namespace ssi::mfs {

InodeTable::InodeTable() {
  inodes_[kRoot] = std::make_shared<Inode>(Inode{.lookups = UINT64_MAX});
}

std::shared_ptr<InodeTable::Inode> InodeTable::Find(Id id) const {
  const auto found = inodes_.find(id);
  return found == inodes_.end() ? nullptr : found->second;
}

// After renames on the node, outdated names could form a cycle.
void InodeTable::Move(const std::shared_ptr<Inode>& inode, const Name& name) {
  const std::shared_ptr<Inode> parent = Find(name.parent);
  for (const Inode* above = parent.get(); above != nullptr;
       above = above->parent.get()) {
    if (above == inode.get()) {
      return;
    }
  }
  inode->parent = parent;
  inode->name = name.text;
}

void InodeTable::Remember(Id id, const Name& name, std::uint64_t number,
                          std::shared_ptr<FileHostClient> node) {
  const std::scoped_lock lock(mutex_);
  std::shared_ptr<Inode>& inode = inodes_[id];
  if (!inode) {
    inode = std::make_shared<Inode>(
        Inode{.node = std::move(node), .number = number});
  }
  ++inode->lookups;
  Move(inode, name);
}

void InodeTable::RememberLink(Id id, const std::string& target) {
  const std::scoped_lock lock(mutex_);
  std::shared_ptr<Inode>& inode = inodes_[id];
  if (!inode) {
    inode = std::make_shared<Inode>(Inode{.link = target});
  }
  ++inode->lookups;
}

void InodeTable::Rename(Id id, const Name& name) {
  const std::scoped_lock lock(mutex_);
  if (const auto inode = Find(id)) {
    Move(inode, name);
  }
}

void InodeTable::Forget(Id id, std::uint64_t lookups) {
  const std::scoped_lock lock(mutex_);
  if (const auto inode = Find(id)) {
    inode->lookups -= std::min(lookups, inode->lookups);
    if (inode->lookups == 0) {
      inodes_.erase(id);
    }
  }
}

Location InodeTable::Locate(Id id) {
  const std::scoped_lock lock(mutex_);
  Location location;
  const auto inode = Find(id);
  if (!inode) {
    return location;
  }
  location.link = inode->link;
  location.inode.set_number(inode->number);
  location.inode.set_file(
      inode->handles.empty() ? 0 : inode->handles.rbegin()->first);
  const Inode* at = inode.get();
  for (; at->parent && !at->node; at = at->parent.get()) {
    location.path.insert(0, "/" + at->name);
  }
  location.node = at->node;
  location.path = location.path.empty() ? "/" : location.path;
  return location;
}

void InodeTable::AddHandle(Id id, std::uint64_t handle, bool uses_cache) {
  const std::scoped_lock lock(mutex_);
  if (const auto inode = Find(id)) {
    inode->handles[handle] = uses_cache;
  }
}

void InodeTable::RemoveHandle(Id id, std::uint64_t handle) {
  const std::scoped_lock lock(mutex_);
  if (const auto inode = Find(id)) {
    inode->handles.erase(handle);
  }
}

bool InodeTable::IsOpenWithCache(Id id) {
  const std::scoped_lock lock(mutex_);
  const auto inode = Find(id);
  return inode &&
         std::ranges::contains(std::views::values(inode->handles), true);
}

std::uint32_t InodeTable::SkewFor(Id id, const wire::FileFacts& facts) {
  constexpr std::uint32_t kLargestSkew = 999'999;
  const std::scoped_lock lock(mutex_);
  const auto inode = Find(id);
  const std::pair<std::int64_t, std::int64_t> changed_at{
      facts.changed().seconds(), facts.changed().nanoseconds()};
  if (!inode || inode->settled_at == changed_at) {
    return 0;
  }
  inode->settled_at =
      facts.is_racy() ? std::nullopt : std::optional(changed_at);
  return skews_++ % kLargestSkew + 1;
}

}  // namespace ssi::mfs
