// Answers the fast path handler's questions about fds, paths and owners from
// the shared page, without system calls. Freestanding, like handler.cc.
#ifndef SSI_FS_FAST_PATH_PAGE_VIEW_H_
#define SSI_FS_FAST_PATH_PAGE_VIEW_H_

#include <fcntl.h>
#include <linux/limits.h>

#include "fs/fast_path/shared_page.h"
#include "fs/shared/mount_view.h"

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

// Reads no further than the argument's end.
inline bool IsText(uint64_t argument, const char* text) {
  for (const char* at = At<char>(argument); at != nullptr && *at == *text;
       ++at, ++text) {
    if (*at == 0) {
      return true;
    }
  }
  return false;
}

// A directory fd and path, as the *at calls take them.
struct PathArg {
  uint64_t directory = 0;
  uint64_t path = 0;  // 0 if it cannot be resolved locally
  Area area = Area::kNone;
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
  // Only for an fd that IsShared or IsDirectory.
  [[nodiscard]] Area AreaOf(uint64_t fd) const {
    return page_.areas[static_cast<uint32_t>(fd)];
  }
  [[nodiscard]] bool IsFileInMount(uint64_t fd) const {
    return IsShared(fd) && AreaOf(fd) == Area::kMount;
  }
  [[nodiscard]] mfs::MountView mount_view() const { return {page_.node}; }
  // False while there are deferred opens, which home must still be able to
  // replay. In the mount it can do without their names.
  [[nodiscard]] bool MayRemove() const;

  [[nodiscard]] PathArg Find(uint64_t directory, uint64_t path) const;
  [[nodiscard]] PathArg FindFromRoot(const char* path) const;
  [[nodiscard]] PathArg File(uint64_t fd) const;
  [[nodiscard]] const volatile Root* RootOn(uint64_t device, Area area) const;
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

// From the end, where the roots differ, and eight bytes at a time.
inline bool AreEqual(const char* one, const char* other, uint32_t size) {
  for (; size >= 8; size -= 8) {
    uint64_t left = 0;
    uint64_t right = 0;
    __builtin_memcpy(&left, one + size - 8, 8);
    __builtin_memcpy(&right, other + size - 8, 8);
    if (left != right) {
      return false;
    }
  }
  while (size > 0 && one[size - 1] == other[size - 1]) {
    --size;
  }
  return size == 0;
}

inline PathArg PageView::FindFromRoot(const char* path) const {
  uint32_t length = 0;
  while (length < PATH_MAX && path[length] != 0) {
    ++length;
  }
  for (uint32_t i = 0; length < PATH_MAX && i < page_.root_count; ++i) {
    const volatile Root& root = page_.roots[i];
    const uint32_t start = *path == '/' ? 0 : root.relative_start;
    uint32_t at = root.size - start;
    if (at > length || (at < length && path[at] != '/') ||
        !root.has_fixed_path ||
        !AreEqual(path, At<char>(AddressOf(root.path + start)), at)) {
      continue;
    }
    while (path[at] == '/') {
      ++at;
    }
    return {kFirstReservedFd + i, AddressOf(at == length ? "." : path + at),
            root.area};
  }
  return {};
}

inline PathArg PageView::Find(uint64_t directory, uint64_t path) const {
  if (page_.root_count == 0 || path == 0 || *At<char>(path) == 0) {
    return {};
  }
  const bool is_from_working = static_cast<int>(directory) == AT_FDCWD;
  if (*At<char>(path) == '/' ||
      (is_from_working && page_.working == Area::kNone)) {
    return FindFromRoot(At<char>(path));
  }
  if (is_from_working) {
    return {kWorkingDirectory, path, page_.working};
  }
  return IsDirectory(directory) ? PathArg{directory, path, AreaOf(directory)}
                                : PathArg{};
}

inline PathArg PageView::File(uint64_t fd) const {
  return page_.root_count != 0 && (IsShared(fd) || IsDirectory(fd))
             ? PathArg{fd, AddressOf(""), AreaOf(fd)}
             : PathArg{};
}

inline const volatile Root* PageView::RootOn(uint64_t device, Area area) const {
  for (uint32_t i = 0; i < page_.root_count; ++i) {
    if (page_.roots[i].device == device &&
        (page_.roots[i].area == Area::kMount) == (area == Area::kMount)) {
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
