// What the gate's code in a guest and its supervisor both know (fast_path.h). Read
// by freestanding code and by the assembler too: plain structs only.
#ifndef SSI_FILES_FAST_PATH_SHARED_PAGE_H_
#define SSI_FILES_FAST_PATH_SHARED_PAGE_H_

// Offsets in Frame, and how far it lies below the program's stack pointer.
#define SSI_FRAME_CALL 104
#define SSI_FRAME_MADE 112
#define SSI_FRAME_SELF 120
#define SSI_FRAME_BELOW 272
#define SSI_FAST_PATH_CODE_SIZE 16384

#ifndef __ASSEMBLER__

#include <stddef.h>
#include <stdint.h>

#include "files/file_state.h"
#include "supervisor/own_numbers.h"

namespace ssi::fast_path {

using supervisor::kFirstOwnNumber;
constexpr int kMostRoots = 16;
constexpr int kWorkingDirectory = kFirstOwnNumber + kMostRoots;
static_assert(kWorkingDirectory < supervisor::kNumberToMap);

// With which the code begins: offsets in it.
struct CodeHead {
  uint32_t is_open;   // 0: each call is left to the program at once
  uint32_t entry;     // rcx: the program's own `syscall`
  uint32_t framed;    // from here on the frame is at the stack pointer
  uint32_t unframed;  // the last instruction; all registers are final
  uint32_t called;    // behind an effect: rax is to be stored where r9 points
  uint32_t stored;    // the same
};

// On the program's stack, below its red zone.
struct Frame {
  uint64_t number;
  uint64_t args[6];
  uint64_t kept[6];  // rbx, rbp, r12 to r15
  uint64_t call;     // the program's own `syscall`
  int64_t made;      // kNotMade, or the result of the call's one effect
  uint64_t self;     // the complement of its address, while it is in use
  // Where that effect opens or closes: the number, and what it is then.
  uint64_t marked;
  uint64_t mark;
};
constexpr int64_t kNotMade = -4096;
static_assert(offsetof(Frame, call) == SSI_FRAME_CALL);
static_assert(offsetof(Frame, made) == SSI_FRAME_MADE);
static_assert(offsetof(Frame, self) == SSI_FRAME_SELF);
static_assert(sizeof(Frame) + 128 == SSI_FRAME_BELOW);

// What home and the guest's kernel have under a number. That kernel gives the
// lowest free one, so all that are taken below it get a plug.
enum class Number : uint8_t {
  kTaken,         // at home
  kPlugged,       // and here
  kDirectory,        // at home, and the same folder here
  kFreed,         // at home; here something may be left
  kFree,          // on both
  kDeferredFile,    // opened here, and home does not know
  kDeferredDirectory,  // the same
};
constexpr bool IsDeferred(Number number) {
  return number == Number::kDeferredFile || number == Number::kDeferredDirectory;
}

// A folder that both nodes see; open under kFirstOwnNumber plus its index.
struct Root {
  uint64_t device;
  uint64_t home_device;
  uint64_t home_mount;  // 0: home has several of that device
  uint32_t size;        // of its path; longer ones come first
  bool has_fixed_path;  // else absolute paths do not lead here
  bool is_static;       // files may be opened without home
  char path[226];
};

// What is open under kWorkingDirectory.
enum class Working : uint32_t { kNone, kShared, kStatic };

// Of a file whose owner the sandbox cannot name. Any change of it changes its
// ctime.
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
constexpr size_t PlaceOf(uint64_t key) {
  return (key >> 32) % kOwners;
}

// Writes to files of home: each is this head and its bytes.
struct RingWrite {
  uint32_t number;
  uint32_t size;
  uint64_t offset;  // as AsyncWrite has it
};
struct Ring {
  static constexpr uint64_t kShut = 0;
  static constexpr uint64_t kIdle = 1;
  static constexpr uint64_t kMostWrite = 16 << 10;
  uint64_t holder;  // one of those two, or the frame of who writes
  uint64_t end;     // of what is written
  uint64_t sent;    // what the supervisor has taken of that
  unsigned char bytes[256 << 10];
};

constexpr size_t kCalls = 456;  // above the numbers of all that it makes

// Zeros say "ask". The supervisor trusts nothing in it.
struct Page {
  FileState files[kFirstOwnNumber];
  Number numbers[kFirstOwnNumber];
  uint32_t opens_below;  // numbers that an open may give
  uint32_t opened;       // so far
  uint32_t root_count;   // 0 while names are not sure
  Working working;
  uint32_t umask;
  uint32_t umask_set;  // in the guest's kernel, plus 1
  Root roots[kMostRoots];
  uint64_t answers[112];  // to calls without arguments, plus 1
  uint64_t made[kCalls];  // how many of each
  uint64_t posted[2];     // write, pwrite64
  Owner owners[kOwners];
  Ring ring;
};

}  // namespace ssi::fast_path

#endif  // __ASSEMBLER__
#endif  // SSI_FILES_FAST_PATH_SHARED_PAGE_H_
