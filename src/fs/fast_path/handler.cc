// The fast path handler, which runs inside a guest in place of a libc system
// call (fast_path.h). Freestanding: no libc, no static variables, and
// general-purpose registers only.
//
// A call has at most one side effect, which comes last (Effect(),
// FastPathStore). Everything before it can be repeated, so the tracer can
// unwind a thread at any instruction. Any doubtful case falls back to the
// program's own `syscall`.
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fs/fast_path/page_view.h"
#include "fs/fast_path/shared_page.h"

#pragma GCC visibility push(hidden)
extern "C" {
// NOLINTNEXTLINE(readability-function-size): a call has its arguments
int64_t FastPathCall(uint64_t a, uint64_t b, uint64_t c, uint64_t d, uint64_t e,
                     int64_t* result, uint64_t nr);
int64_t FastPathStore(volatile uint64_t* where, uint64_t value, uint64_t gives,
                      int64_t* result);
}
#pragma GCC visibility pop

namespace ssi::fast_path {

namespace {

constexpr int64_t kFallBack = kNotExecuted;

class Call : private PageView {
 public:
  Call(Frame& frame, volatile Page& page) : PageView(page), frame_(frame) {}
  int64_t Make();
  [[nodiscard]] bool acquires() const { return acquires_; }

 private:
  [[nodiscard]] uint64_t Arg(size_t at) const { return args_[at]; }

  static int64_t Query(uint64_t nr, uint64_t a, uint64_t b = 0, uint64_t c = 0,
                       uint64_t d = 0, uint64_t e = 0) {
    int64_t result = 0;
    return FastPathCall(a, b, c, d, e, &result, nr);
  }
  int64_t Effect(uint64_t nr, uint64_t a, uint64_t b = 0, uint64_t c = 0,
                 uint64_t d = 0, uint64_t e = 0) {
    return FastPathCall(a, b, c, d, e, &frame_.made, nr);
  }
  // Executes the program's call unchanged.
  int64_t Pass() {
    const int64_t result = Effect(nr_, Arg(0), Arg(1), Arg(2), Arg(3), Arg(4));
    return result < 0 ? kFallBack : result;
  }
  // Accepts only results that home would give too. A path that escapes a shared
  // directory fails with EACCES (fs/shared/confined_tree.h).
  static int64_t IfConclusive(int64_t result) {
    return result >= 0 || result == -ENOENT || result == -EEXIST ||
                   result == -ENOTDIR || result == -EISDIR ||
                   result == -ENOTEMPTY
               ? result
               : kFallBack;
  }

  // Returns false if the call must fall back (fs/order/access_order.h).
  [[nodiscard]] bool Acquire() {
    const AcquireMode mode = page().order.acquire_mode;
    acquires_ = mode == AcquireMode::kCount;
    return mode != AcquireMode::kTrap;
  }
  [[nodiscard]] bool LookAt(PathArg at) {
    return at.path != 0 && (at.area == Area::kStatic || Acquire());
  }
  [[nodiscard]] bool MayRead(uint64_t fd) {
    return AreaOf(fd) == Area::kStatic || Acquire();
  }
  [[nodiscard]] bool MayStat(PathArg at) {
    return LookAt(at) && (page().order.may_always_stat ||
                          *At<char>(at.path) == 0 || MayChange());
  }
  int64_t OnData();
  int64_t Write();
  int64_t QueueWrite();
  int64_t Copy();
  int64_t List();
  int64_t Control();
  [[nodiscard]] int64_t OnIoctl() const;
  int64_t Close();
  [[nodiscard]] int64_t NextFd(uint64_t lowest) const;
  // Executes a call that is to return `fd`, which home then does not know.
  struct Deferred {
    uint64_t fd;
    FdSlot slot;
    Area area;
  };
  int64_t Defer(Deferred made, uint64_t nr, const uint64_t (&args)[4]);
  int64_t Duplicate(uint64_t flags);
  int64_t Open(PathArg at, uint32_t flags);
  int64_t Create(PathArg at, uint32_t flags, uint64_t fd);
  [[nodiscard]] bool MayOpen(PathArg at, uint32_t flags);
  [[nodiscard]] bool IsNextInKernel(uint64_t fd) const;
  [[nodiscard]] int64_t TypeOf(PathArg at, uint64_t flags) const;

  [[nodiscard]] PathArg PathAt(size_t at) const {
    return Find(Arg(at), Arg(at + 1));
  }
  [[nodiscard]] PathArg PathOrFd(uint64_t flags) const;
  void SetUmask() const;

  int64_t OnLookup();
  int64_t OnXattr();
  [[nodiscard]] int64_t Stat(PathArg path_arg, uint64_t to, uint64_t flags);
  [[nodiscard]] int64_t Statx();

  int64_t OnChange();
  int64_t OnRemoval();
  int64_t Rename(PathArg from);
  int64_t ReadLink();
  // In the mount the umask applies even below a default ACL.
  [[nodiscard]] uint64_t ModeFor(PathArg at, uint64_t mode) const {
    return at.area == Area::kMount ? mode & ~uint64_t{page().umask} : mode;
  }
  // Executes an *at call, with `c` and `d` as the arguments after the path.
  int64_t Change(PathArg at, uint64_t c, uint64_t d) {
    return at.path == 0
               ? kFallBack
               : IfConclusive(Effect(nr_, at.directory, at.path, c, d, Arg(4)));
  }
  int64_t Change(PathArg at) { return Change(at, Arg(2), Arg(3)); }

  Frame& frame_;
  uint64_t nr_ = frame_.number;  // the program's call, or its *at form
  const uint64_t* args_ = frame_.args;
  uint64_t at_args_[supervisor::AtForm::kArgs] = {};
  bool acquires_ = false;
};

// ---- descriptors ------------------------------------------------------------

int64_t Call::OnData() {
  const FileState file = FileOf(Arg(0));
  if (nr_ == SYS_fadvise64 && file == FileState::kCached &&
      static_cast<int>(Arg(3)) == POSIX_FADV_DONTNEED) {
    return kFallBack;
  }
  const bool reads =
      nr_ != SYS_fadvise64 && (nr_ != SYS_lseek || Arg(2) != SEEK_SET);
  if (reads &&
      (file == FileState::kCached ? !MayReadCache()
                                  : IsShared(Arg(0)) && !MayRead(Arg(0)))) {
    return kFallBack;
  }
  const bool is_here = IsShared(Arg(0)) || file == FileState::kCached ||
                       file == FileState::kDevice;
  return is_here || (nr_ == SYS_lseek && IsDeferred(SlotOf(Arg(0))))
             ? Pass()
             : kFallBack;
}

int64_t Call::Write() {
  const FileState file = FileOf(Arg(0));
  if (file == FileState::kWriteBehind && nr_ != SYS_writev) {
    return QueueWrite();
  }
  return file == FileState::kDevice || (IsShared(Arg(0)) && MayChange())
             ? Pass()
             : kFallBack;
}

int64_t Call::QueueWrite() {
  volatile Ring& ring = page().ring;
  const bool positioned = nr_ == SYS_pwrite64;
  const uint64_t size = Arg(2);
  uint64_t idle = Ring::kIdle;
  if (size == 0 || size > Ring::kMaxWrite ||
      (positioned && Arg(3) >> 62 != 0) ||
      !__atomic_compare_exchange_n(&ring.holder, &idle, AddressOf(&frame_),
                                   false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED)) {
    return kFallBack;
  }
  const uint64_t at = ring.end;
  const uint64_t end = at + sizeof(RingWrite) + size;
  int64_t result = kFallBack;
  if (end <= sizeof ring.bytes) {
    const RingWrite head{static_cast<uint32_t>(Arg(0)),
                         static_cast<uint32_t>(size),
                         positioned ? Arg(3) : ~uint64_t{0}};
    uint64_t to = AddressOf(ring.bytes + at);
    __builtin_memcpy(At<void>(to), &head, sizeof head);
    to += sizeof head;
    uint64_t from = Arg(1);
    uint64_t left = size;
    __asm__ volatile("rep movsb" : "+D"(to), "+S"(from), "+c"(left)::"memory");
    page().written_behind[positioned ? 1 : 0] =
        page().written_behind[positioned ? 1 : 0] + 1;
    result = FastPathStore(&ring.end, end, size, &frame_.made);
  }
  __atomic_store_n(&ring.holder, Ring::kIdle, __ATOMIC_RELEASE);
  return result;
}

// If the files are on two of the node's file systems, this fails, and home
// copies.
int64_t Call::Copy() {
  return IsFileInMount(Arg(0)) && IsFileInMount(Arg(2)) && Arg(5) == 0 &&
                 MayChange() && Acquire()
             ? Pass()
             : kFallBack;
}

// The supervisor translates the inode numbers of a listing in the mount.
int64_t Call::List() {
  const bool has_position =
      IsDeferred(SlotOf(Arg(0))) || FileOf(Arg(0)) == FileState::kShared;
  return has_position && AreaOf(Arg(0)) != Area::kMount && MayRead(Arg(0))
             ? Pass()
             : kFallBack;
}

int64_t Call::Control() {
  const auto command = static_cast<uint32_t>(Arg(1));
  if (!IsDeferred(SlotOf(Arg(0)))) {
    return kFallBack;
  }
  if (command == F_DUPFD || command == F_DUPFD_CLOEXEC) {
    return Duplicate(command == F_DUPFD ? 0 : O_CLOEXEC);
  }
  return command <= F_GETFL ? Pass() : kFallBack;
}

// Those of isatty(3) and cp(1). The mount cannot clone.
int64_t Call::OnIoctl() const {
  switch (static_cast<uint32_t>(Arg(1))) {
    case TCGETS:
      return IsShared(Arg(0)) || FileOf(Arg(0)) == FileState::kCached
                 ? -ENOTTY
                 : kFallBack;
    case FICLONE:
      return IsFileInMount(Arg(0)) && IsFileInMount(Arg(2)) ? -EOPNOTSUPP
                                                            : kFallBack;
    default:
      return kFallBack;
  }
}

// Closes a deferred open, which home then never learns of.
int64_t Call::Close() {
  if (!IsDeferred(SlotOf(Arg(0)))) {
    return kFallBack;
  }
  frame_.marked = static_cast<uint32_t>(Arg(0));
  frame_.mark = static_cast<uint64_t>(FdSlot::kFree);
  const int64_t result = Effect(SYS_close, Arg(0));
  page().fd_slots[frame_.marked] = FdSlot::kFree;
  return result;
}

// Returns the fd that home would allocate next, and prepares the local fd table
// so that this kernel allocates the same one.
int64_t Call::NextFd(uint64_t lowest) const {
  for (auto at = static_cast<uint32_t>(lowest); at < page().opens_below; ++at) {
    volatile FdSlot& slot = page().fd_slots[at];
    if (slot == FdSlot::kFreed) {
      Query(SYS_close, at);
      slot = FdSlot::kFree;
    }
    if (slot == FdSlot::kFree) {
      return at;
    }
    if (slot == FdSlot::kTaken) {
      if (page().files[at] < FileState::kShared &&
          Query(SYS_dup3, kFirstReservedFd, at) < 0) {
        break;
      }
      slot = FdSlot::kPlaceholder;
    }
  }
  return kFallBack;
}

int64_t Call::Defer(Deferred made, uint64_t nr, const uint64_t (&args)[4]) {
  frame_.marked = made.fd;
  frame_.mark = static_cast<uint64_t>(made.slot);
  page().areas[made.fd] = made.area;
  page().opened = page().opened + 1;
  const int64_t result = Effect(nr, args[0], args[1], args[2], args[3]);
  if (result == static_cast<int64_t>(made.fd)) {
    page().fd_slots[made.fd] = made.slot;
  } else if (result >= 0) {
    Query(SYS_close, static_cast<uint64_t>(result));
    return kFallBack;
  }
  return IfConclusive(result);
}

int64_t Call::Duplicate(uint64_t flags) {
  const int64_t next = NextFd(Arg(2));
  const auto fd = static_cast<uint64_t>(next);
  return next < 0 ? kFallBack
                  : Defer({fd, SlotOf(Arg(0)), AreaOf(Arg(0))}, SYS_dup3,
                          {Arg(0), fd, flags});
}

// Returns the file type. Opening a FIFO or a device would have side effects.
int64_t Call::TypeOf(PathArg at, uint64_t flags) const {
  struct stat info;  // NOLINT: the kernel fills it
  const int64_t result =
      Query(SYS_newfstatat, at.directory, at.path, AddressOf(&info), flags);
  if (result < 0) {
    return IfConclusive(result);
  }
  return RootOn(info.st_dev, at.area) != nullptr ? info.st_mode & S_IFMT
                                                 : kFallBack;
}

bool Call::MayOpen(PathArg at, uint32_t flags) {
  constexpr uint32_t kLargeFile = 0100000;
  constexpr uint32_t kToRead =
      O_NOCTTY | O_NONBLOCK | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC | kLargeFile;
  constexpr uint32_t kToWrite =
      O_ACCMODE | O_APPEND | O_TRUNC | O_CREAT | O_EXCL;
  if ((flags & ~kToRead) == 0) {
    return LookAt(at);
  }
  return (flags & ~(kToRead | kToWrite)) == 0 && (flags & O_DIRECTORY) == 0 &&
         at.area == Area::kMount && page().may_change && MayChange() &&
         LookAt(at);
}

// An open that gets another fd is repeated at home, which for some creations
// would fail.
bool Call::IsNextInKernel(uint64_t fd) const {
  page().fd_slots[fd] = FdSlot::kFreed;
  const int64_t probe =
      Query(SYS_openat, kFirstReservedFd, AddressOf("."), O_PATH);
  if (probe >= 0) {
    Query(SYS_close, static_cast<uint64_t>(probe));
  }
  page().fd_slots[fd] = FdSlot::kFree;
  return probe == static_cast<int64_t>(fd);
}

int64_t Call::Create(PathArg at, uint32_t flags, uint64_t fd) {
  const uint64_t mode = ModeFor(at, Arg(3));
  const bool is_repeatable = (flags & O_EXCL) == 0 && (mode & 0600) == 0600;
  if ((mode & 07000) != 0 || !(is_repeatable || IsNextInKernel(fd))) {
    return kFallBack;
  }
  SetUmask();
  return Defer({fd, FdSlot::kDeferredFile, at.area}, SYS_openat,
               {at.directory, at.path, flags | O_EXCL, mode});
}

// Home replays the open later, when in a channel the path may refer to another
// file or to none. There only a failing open is answered here.
int64_t Call::Open(PathArg at, uint32_t flags) {
  constexpr uint32_t kCreateNew = O_CREAT | O_EXCL;
  const int64_t next = MayOpen(at, flags) ? NextFd(0) : kFallBack;
  if (next < 0) {
    return kFallBack;
  }
  const auto fd = static_cast<uint64_t>(next);
  const bool must_be_new = (flags & kCreateNew) == kCreateNew;
  const uint64_t how = (flags & O_NOFOLLOW) != 0 ? AT_SYMLINK_NOFOLLOW : 0;
  // A file to append to most likely exists, and any other is most likely new.
  const bool creates_first =
      must_be_new || (flags & (O_CREAT | O_APPEND)) == O_CREAT;
  int64_t type = creates_first ? -ENOENT : TypeOf(at, how);
  if (type == -ENOENT && (flags & O_CREAT) != 0) {
    const int64_t result = Create(at, flags, fd);
    if (result != -EEXIST || must_be_new) {
      return result;
    }
    type = TypeOf(at, how);
  }
  const bool is_plain = (flags & O_CREAT) == 0;
  if (type < 0) {
    return is_plain ? type : kFallBack;
  }
  if (at.area == Area::kChannel ||
      !(type == S_IFREG || (type == S_IFDIR && is_plain))) {
    return kFallBack;
  }
  const FdSlot slot =
      type == S_IFDIR ? FdSlot::kDeferredDirectory : FdSlot::kDeferredFile;
  const int64_t result = Defer({fd, slot, at.area}, SYS_openat,
                               {at.directory, at.path, flags & ~kCreateNew});
  return result >= 0 || is_plain ? result : kFallBack;
}

// ---- path resolution --------------------------------------------------------

PathArg Call::PathOrFd(uint64_t flags) const {
  return (flags & AT_EMPTY_PATH) != 0 && Arg(1) != 0 && *At<char>(Arg(1)) == 0
             ? File(Arg(0))
             : PathAt(0);
}

void Call::SetUmask() const {
  const uint32_t mask = page().umask;
  // Without shared directories the filter may send this call home.
  if (page().root_count != 0 && page().umask_set != mask + 1) {
    Query(SYS_umask, mask);
    page().umask_set = mask + 1;
  }
}

// ---- lookups ----------------------------------------------------------------

int64_t Call::Stat(PathArg path_arg, uint64_t to, uint64_t flags) {
  const int64_t result =
      !MayStat(path_arg)
          ? kFallBack
          : Query(SYS_newfstatat, path_arg.directory, path_arg.path, to, flags);
  if (result != 0) {
    return IfConclusive(result);
  }
  auto& info = *At<struct stat>(to);
  const volatile Root* root = RootOn(info.st_dev, path_arg.area);
  if (root == nullptr) {
    return kFallBack;
  }
  if (path_arg.area == Area::kMount) {
    mount_view().Show(info);
  }
  info.st_dev = root->home_device;
  return FindOwner(KeyOf(info.st_dev, info.st_ino, info.st_ctim.tv_sec,
                         info.st_ctim.tv_nsec),
                   info.st_uid, info.st_gid)
             ? 0
             : kFallBack;
}

int64_t Call::Statx() {
  constexpr uint32_t kKnown = STATX_BASIC_STATS | STATX_BTIME | STATX_MNT_ID;
  const PathArg path_arg = PathOrFd(Arg(2));
  const int64_t result =
      !MayStat(path_arg) || (static_cast<uint32_t>(Arg(3)) & ~kKnown) != 0
          ? kFallBack
          : Query(SYS_statx, path_arg.directory, path_arg.path, Arg(2), Arg(3),
                  Arg(4));
  if (result != 0) {
    return IfConclusive(result);
  }
  auto& info = *At<struct statx>(Arg(4));
  // Like makedev(3), for the range of device numbers that Linux uses.
  const volatile Root* root =
      RootOn((info.stx_dev_minor & 0xff) | info.stx_dev_major << 8 |
                 uint64_t{info.stx_dev_minor & ~0xffU} << 12,
             path_arg.area);
  if (root == nullptr || root->home_mount == 0 ||
      (info.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
    return kFallBack;
  }
  if (path_arg.area == Area::kMount) {
    mount_view().Show(info, root->device);
  }
  const uint64_t device = root->home_device;
  info.stx_dev_major = device >> 8 & 0xfff;
  info.stx_dev_minor = (device & 0xff) | (device >> 12 & 0xfff00);
  info.stx_mnt_id = root->home_mount;
  return FindOwner(KeyOf(device, info.stx_ino, info.stx_ctime.tv_sec,
                         info.stx_ctime.tv_nsec),
                   info.stx_uid, info.stx_gid)
             ? 0
             : kFallBack;
}

// The mount rewrites an absolute target.
int64_t Call::ReadLink() {
  const PathArg at = PathAt(0);
  const int64_t result =
      !LookAt(at) ? kFallBack
                  : Query(nr_, at.directory, at.path, Arg(2), Arg(3));
  if (result > 0 && at.area == Area::kMount && *At<char>(Arg(2)) == '/') {
    return kFallBack;
  }
  return result == -EINVAL ? result : IfConclusive(result);
}

// The mount has no extended attributes, but `cp -a` lists them, and gets and
// sets the ACLs, of each file. To set one, the kernel first checks the owner.
int64_t Call::OnXattr() {
  // Each of the three operations has three forms, in this order.
  enum Form : uint8_t { kFollows, kOnLink, kOnFd };
  const uint64_t form = (nr_ - SYS_setxattr) % 3;
  const bool sets = nr_ < SYS_getxattr;
  const PathArg at = form == kOnFd
                         ? File(Arg(0))
                         : Find(static_cast<uint64_t>(AT_FDCWD), Arg(0));
  if (at.area != Area::kMount || !LookAt(at)) {
    return kFallBack;
  }
  struct stat info;  // NOLINT: the kernel fills it
  const int64_t found =
      Query(SYS_newfstatat, at.directory, at.path, AddressOf(&info),
            AT_EMPTY_PATH | (form == kOnLink ? AT_SYMLINK_NOFOLLOW : 0));
  if (found < 0) {
    return IfConclusive(found);
  }
  const bool is_refused =
      nr_ >= SYS_listxattr ||
      (!S_ISLNK(info.st_mode) && (!sets || info.st_uid == page().user) &&
       (IsText(Arg(1), "system.posix_acl_access") ||
        (S_ISDIR(info.st_mode) && IsText(Arg(1), "system.posix_acl_default"))));
  return is_refused && RootOn(info.st_dev, at.area) != nullptr ? -EOPNOTSUPP
                                                               : kFallBack;
}

int64_t Call::OnLookup() {
  switch (nr_) {
    case SYS_openat:
      return Open(PathAt(0), static_cast<uint32_t>(Arg(2)));
    case SYS_fstat:
      return Stat(File(Arg(0)), Arg(1), AT_EMPTY_PATH);
    case SYS_newfstatat:
      return Stat(PathOrFd(Arg(3)), Arg(2), Arg(3));
    case SYS_statx:
      return Statx();
    case SYS_readlinkat:
      return ReadLink();
    case SYS_faccessat2: {
      const PathArg at = PathAt(0);
      return !LookAt(at) ? kFallBack
                         : IfConclusive(Query(nr_, at.directory, at.path,
                                              Arg(2), Arg(3)));
    }
    default:
      return MayChange() && Acquire() ? OnChange() : kFallBack;
  }
}

// ---- changes ----------------------------------------------------------------

// The guest has no capabilities, so home might treat a set-id bit differently.
int64_t Call::OnChange() {
  if (!page().may_change) {
    return kFallBack;
  }
  const PathArg file = File(Arg(0));
  const bool is_file = file.path != 0;
  switch (nr_) {
    case SYS_ftruncate:
    case SYS_fchown:
      return is_file ? Pass() : kFallBack;
    case SYS_fchmod:
      return is_file && (Arg(1) & 07000) == 0 &&
                     (file.area == Area::kMount || (Arg(1) & 0600) == 0600)
                 ? Pass()
                 : kFallBack;
    case SYS_utimensat:
      if (Arg(1) == 0) {
        return is_file ? Pass() : kFallBack;
      }
      return Change(PathAt(0));
    case SYS_fchownat:
      return Change(PathAt(0));
    case SYS_mkdirat: {
      const PathArg at = PathAt(0);
      SetUmask();
      return Change(at, ModeFor(at, Arg(2)), 0);
    }
    case SYS_symlinkat: {
      const PathArg at = PathAt(1);
      return at.path == 0
                 ? kFallBack
                 : IfConclusive(Effect(nr_, Arg(0), at.directory, at.path));
    }
    default:
      return OnRemoval();
  }
}

// The mount must see a directory's new name, since it finds files by their
// paths.
int64_t Call::Rename(PathArg from) {
  const PathArg to = PathAt(2);
  if (from.area == Area::kMount) {
    const int64_t type =
        from.path == 0 ? kFallBack : TypeOf(from, AT_SYMLINK_NOFOLLOW);
    if (type < 0 || type == S_IFDIR ||
        (Arg(4) & ~uint64_t{RENAME_NOREPLACE}) != 0) {
      return kFallBack;
    }
  }
  return to.path == 0 ? kFallBack : Change(from, to.directory, to.path);
}

int64_t Call::OnRemoval() {
  if (nr_ != SYS_fchmodat && nr_ != SYS_unlinkat && nr_ != SYS_renameat2) {
    return kFallBack;
  }
  const PathArg at = PathAt(0);
  if (at.area != Area::kMount && !MayRemove()) {
    return kFallBack;
  }
  switch (nr_) {
    case SYS_fchmodat:
      return Arg(2) > 0777 ? kFallBack : Change(at);
    case SYS_unlinkat:  // a directory may be a mount point (confined_tree.h)
      return Arg(2) != 0 && at.area == Area::kMount ? kFallBack : Change(at);
    default:
      return Rename(at);
  }
}

int64_t Call::Make() {
  switch (nr_) {
    case SYS_read:
    case SYS_pread64:
    case SYS_readv:
    case SYS_lseek:
    case SYS_fadvise64:
      return OnData();
    case SYS_write:
    case SYS_pwrite64:
    case SYS_writev:
      return Write();
    case SYS_copy_file_range:
      return Copy();
    case SYS_getdents64:
      return List();
    case SYS_fcntl:
      return Control();
    case SYS_ioctl:
      return OnIoctl();
    case SYS_close:
      return Close();
    default:
      break;
  }
  if (SYS_setxattr <= nr_ && nr_ <= SYS_flistxattr) {
    return OnXattr();
  }
  constexpr size_t kAnswers = sizeof page().answers / sizeof page().answers[0];
  const uint64_t known = nr_ < kAnswers ? page().answers[nr_] : 0;
  if (known != 0) {
    return static_cast<int64_t>(known - 1);
  }
  for (const volatile supervisor::AtForm& form : page().at_forms) {
    if (form.nr == frame_.number) {
      nr_ = form.Convert(frame_.args, at_args_);
      args_ = at_args_;
    }
  }
  return OnLookup();
}

}  // namespace

struct Return {
  uint64_t rax;
  uint64_t ip;
};

extern "C" Return FastPathMain(Frame* frame, volatile Page* page) {
  Call call(*frame, *page);
  const int64_t result = call.Make();
  if (result == kFallBack) {
    return {frame->number, frame->call};
  }
  if (call.acquires()) {
    __atomic_add_fetch(&page->order.acquires, 1, __ATOMIC_SEQ_CST);
  }
  page->made[frame->number] = page->made[frame->number] + 1;
  return {static_cast<uint64_t>(result), frame->call + 2};
}

}  // namespace ssi::fast_path
