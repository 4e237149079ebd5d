// Data layout shared by the fast path handler in a guest and by the guest
// supervisor (fast_path.h): the code header, the stack frame and the shared
// memory page. Freestanding code and the assembler include it too, so it
// contains only plain structs.
#ifndef SSI_FS_FAST_PATH_SHARED_PAGE_H_
#define SSI_FS_FAST_PATH_SHARED_PAGE_H_

// Offsets in Frame, and how far it lies below the program's stack pointer.
#define SSI_FRAME_CALL 104
#define SSI_FRAME_MADE 112
#define SSI_FRAME_SELF 120
#define SSI_FRAME_BELOW 272
#define SSI_FAST_PATH_CODE_SIZE 16384

#ifndef __ASSEMBLER__

#include <stddef.h>
#include <stdint.h>

#include "fs/file_state.h"
#include "fs/order/order_state.h"
#include "supervisor/at_form.h"
#include "supervisor/reserved_fds.h"

namespace ssi::fast_path {

using supervisor::kFirstReservedFd;
constexpr int kMaxRoots = 16;
constexpr int kWorkingDirectory = kFirstReservedFd + kMaxRoots;
static_assert(kWorkingDirectory < supervisor::kMmapFd);

// Header at the start of the handler: a flag, then offsets into the code.
struct CodeHead {
  uint32_t is_open;   // if 0, every call falls back immediately
  uint32_t entry;     // expects the address of the `syscall` in rcx
  uint32_t framed;    // from here on the frame is at the stack pointer
  uint32_t unframed;  // the last instruction; all registers are final
  uint32_t called;    // after a side effect: rax is yet to be stored at *r9
  uint32_t stored;    // likewise
};

// The handler's frame on the program's stack, below the red zone.
struct Frame {
  uint64_t number;
  uint64_t args[6];
  uint64_t kept[6];  // rbx, rbp, r12 to r15
  uint64_t call;     // address of the program's own `syscall`
  int64_t made;      // kNotExecuted, or the result of the one side effect
  uint64_t self;     // complement of the frame's address while in use
  // For an open, dup or close: the fd, and its state afterwards.
  uint64_t marked;
  uint64_t mark;
};
constexpr int64_t kNotExecuted = -4096;
static_assert(offsetof(Frame, call) == SSI_FRAME_CALL);
static_assert(offsetof(Frame, made) == SSI_FRAME_MADE);
static_assert(offsetof(Frame, self) == SSI_FRAME_SELF);
static_assert(sizeof(Frame) + 128 == SSI_FRAME_BELOW);

// The state of an fd at home and in the guest's kernel. The kernel allocates
// the lowest free fd, so lower fds that are used at home get a local
// placeholder.
enum class FdSlot : uint8_t {
  kTaken,              // in use at home
  kPlaceholder,        // in use at home and occupied here
  kDirectory,          // the same directory is open at home and here
  kFreed,              // free at home; may still be open here
  kFree,               // free on both nodes
  kDeferredFile,       // open here, not yet at home
  kDeferredDirectory,  // likewise
};
constexpr bool IsDeferred(FdSlot slot) {
  return slot == FdSlot::kDeferredFile || slot == FdSlot::kDeferredDirectory;
}

// A shared directory. Its fd is kFirstReservedFd plus its index.
struct Root {
  uint64_t device;
  uint64_t home_device;
  uint64_t home_mount;  // 0 if home has several mounts of the device
  uint32_t size;        // length of `path`; longer paths come first
  // If the working directory is above it: where a relative path begins in
  // `path`. Otherwise 0.
  uint32_t relative_start;
  bool has_fixed_path;  // if false, not used for absolute paths
  Area area;
  char path[222];
};

// Cached owner of a file whose uid or gid is unmapped in the sandbox. The key
// includes the ctime, which any change of owner updates.
struct Owner {
  uint64_t key;
  uint32_t user;
  uint32_t group;
};
constexpr size_t kOwners = 512;
constexpr uint64_t KeyOf(uint64_t home_device, uint64_t inode, int64_t seconds,
                         int64_t nanos) {
  constexpr uint64_t kMix = 0x9e3779b97f4a7c15;
  const auto changed =
      static_cast<uint64_t>(seconds) << 30 | static_cast<uint64_t>(nanos);
  return (((home_device * kMix ^ inode) * kMix) ^ changed) * kMix | 1;
}
constexpr size_t OwnerSlotOf(uint64_t key) {
  return (key >> 32) % kOwners;
}

// Header of a buffered write to a home file. The data follows.
struct RingWrite {
  uint32_t number;
  uint32_t size;
  uint64_t offset;  // as in AsyncWrite
};
struct Ring {
  static constexpr uint64_t kShut = 0;
  static constexpr uint64_t kIdle = 1;
  static constexpr uint64_t kMaxWrite = 16 << 10;
  uint64_t holder;  // kShut, kIdle, or the address of the writer's Frame
  uint64_t end;     // bytes written by the guest
  uint64_t sent;    // bytes consumed by the supervisor
  unsigned char bytes[256 << 10];
};

constexpr size_t kCalls = 456;  // above every syscall number handled

// Zero values make the handler fall back. The supervisor trusts nothing in the
// page.
struct Page {
  FileState files[kFirstReservedFd];
  FdSlot fd_slots[kFirstReservedFd];
  Area areas[kFirstReservedFd];  // of shared files, directories and deferred
                                 // opens
  OrderState order;
  uint32_t opens_below;  // a deferred open may return fds below this
  uint32_t opened;       // deferred opens so far
  uint32_t root_count;   // 0 while paths cannot be resolved locally
  Area working;          // of the directory that is open as kWorkingDirectory
  bool may_change;       // names and attributes, in at least one root
  uint32_t umask;
  uint32_t umask_set;  // the umask in the guest's kernel, plus 1
  uint32_t user;
  Root roots[kMaxRoots];
  uint64_t node;  // for mfs::MountView
  supervisor::AtForm at_forms[supervisor::AtForm::kCount];
  uint64_t answers[112];       // results of calls without arguments, plus 1
  uint64_t made[kCalls];       // calls handled, by syscall number
  uint64_t written_behind[2];  // buffered write and pwrite64 calls
  Owner owners[kOwners];
  Ring ring;
};

}  // namespace ssi::fast_path

#endif  // __ASSEMBLER__
#endif  // SSI_FS_FAST_PATH_SHARED_PAGE_H_
