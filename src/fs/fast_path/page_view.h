// Answers the fast path handler's questions about fds, paths and owners from
// the shared page, without system calls. Freestanding, like handler.cc.
#ifndef SSI_FS_FAST_PATH_PAGE_VIEW_H_
#define SSI_FS_FAST_PATH_PAGE_VIEW_H_

#include <fcntl.h>
#include <linux/limits.h>

#include "fs/fast_path/shared_page.h"

namespace ssi::fast_path {

// The overflow id, which a user namespace shows for unmapped users and groups.
constexpr uint32_t kUnknownId = 65534;

template <typename T>
T* At(uint64_t address) {
  return reinterpret_cast<T*>(address);  // NOLINT: an argument of the program's
}
inline uint64_t AddressOf(const volatile void* pointer) {
  return reinterpret_cast<uint64_t>(pointer);
}

// A directory fd and path, as the *at calls take them.
struct PathArg {
  uint64_t directory = 0;
  uint64_t path = 0;  // 0 if it cannot be resolved locally
  bool is_static = false;
};

class PageView {
 public:
  explicit PageView(volatile Page& page) : page_(page) {}
  [[nodiscard]] volatile Page& page() const { return page_; }

  [[nodiscard]] FileState FileOf(uint64_t fd) const {
    const auto at = static_cast<uint32_t>(fd);
    return at < kFirstReservedFd ? page_.files[at] : FileState::kHomes;
  }
  [[nodiscard]] FdSlot SlotOf(uint64_t fd) const {
    const auto at = static_cast<uint32_t>(fd);
    return at < kFirstReservedFd ? page_.fd_slots[at] : FdSlot::kTaken;
  }
  [[nodiscard]] bool IsShared(uint64_t fd) const {
    return FileOf(fd) == FileState::kShared ||
           SlotOf(fd) == FdSlot::kDeferredFile;
  }
  [[nodiscard]] bool IsDirectory(uint64_t fd) const {
    return SlotOf(fd) == FdSlot::kDirectory ||
           SlotOf(fd) == FdSlot::kDeferredDirectory;
  }
  // A process that sees a change must also see all earlier write-behind data.
  [[nodiscard]] bool MayChange() const {
    return page_.ring.end == page_.ring.sent && page_.order.may_release;
  }
  [[nodiscard]] bool MayReadCache() const {
    return page_.order.may_read_cache &&
           page_.order.acquires == page_.order.fenced_acquires;
  }
  [[nodiscard]] bool IsStatic(uint64_t fd) const {
    return IsDeferred(SlotOf(fd)) ||
           (FileOf(fd) == FileState::kShared &&
            page_.is_static[static_cast<uint32_t>(fd)]);
  }
  // False while there are deferred opens, which home must still be able to
  // replay.
  [[nodiscard]] bool MayRemove() const;

  [[nodiscard]] PathArg Find(uint64_t directory, uint64_t path) const;
  [[nodiscard]] PathArg FindFromRoot(const char* path) const;
  [[nodiscard]] PathArg File(uint64_t fd) const;
  [[nodiscard]] const volatile Root* RootOn(uint64_t device) const;
  bool FindOwner(uint64_t key, uint32_t& user, uint32_t& group) const;

 private:
  volatile Page& page_;
};

inline bool PageView::MayRemove() const {
  for (uint32_t at = 0; page_.opened != 0 && at < kFirstReservedFd; at += 8) {
    static_assert(static_cast<int>(FdSlot::kDeferredFile) == 5);
    // Checks eight fds at once: adding 3 sets bit 3 in any byte of 5 or more.
    const uint64_t eight =
        *At<volatile uint64_t>(AddressOf(page_.fd_slots + at));
    if (((eight + 0x0303030303030303) & 0x0808080808080808) != 0) {
      return false;
    }
  }
  return true;
}

inline PathArg PageView::FindFromRoot(const char* path) const {
  for (uint32_t i = 0; i < page_.root_count; ++i) {
    const volatile Root& root = page_.roots[i];
    const uint32_t size = root.size;
    uint32_t at = 0;
    while (at < size && path[at] == root.path[at]) {
      ++at;
    }
    if (!root.has_fixed_path || at < size ||
        (path[at] != '/' && path[at] != 0)) {
      continue;
    }
    while (path[at] == '/') {
      ++at;
    }
    const char* rest = path[at] == 0 ? "." : path + at;
    while (path[at] != 0) {
      ++at;
    }
    return {kFirstReservedFd + i, at < PATH_MAX ? AddressOf(rest) : 0,
            root.is_static};
  }
  return {};
}

inline PathArg PageView::Find(uint64_t directory, uint64_t path) const {
  if (page_.root_count == 0 || path == 0 || *At<char>(path) == 0) {
    return {};
  }
  if (*At<char>(path) == '/') {
    return FindFromRoot(At<char>(path));
  }
  if (static_cast<int>(directory) == AT_FDCWD) {
    return {kWorkingDirectory, page_.working != Working::kNone ? path : 0,
            page_.working == Working::kStatic};
  }
  return {directory, IsDirectory(directory) ? path : 0,
          SlotOf(directory) == FdSlot::kDeferredDirectory};
}

inline PathArg PageView::File(uint64_t fd) const {
  const bool is_here =
      page_.root_count != 0 && (IsShared(fd) || IsDirectory(fd));
  return {fd, is_here ? AddressOf("") : 0, IsStatic(fd)};
}

inline const volatile Root* PageView::RootOn(uint64_t device) const {
  for (uint32_t i = 0; i < page_.root_count; ++i) {
    if (page_.roots[i].device == device) {
      return &page_.roots[i];
    }
  }
  return nullptr;
}

inline bool PageView::FindOwner(uint64_t key, uint32_t& user,
                                uint32_t& group) const {
  if (user != kUnknownId && group != kUnknownId) {
    return true;
  }
  const volatile Owner& owner = page_.owners[OwnerSlotOf(key)];
  const bool was = owner.key == key;
  user = owner.user;
  group = owner.group;
  return was && owner.key == key;
}

}  // namespace ssi::fast_path

#endif  // SSI_FS_FAST_PATH_PAGE_VIEW_H_
