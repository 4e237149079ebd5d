// Descriptions of system call arguments (kind, direction, size), from which the
// call table's rows are built. Both sides of a forwarded call (args.h) rely on
// them alone: the remote side to read and write guest memory, and home to lay
// out the agent's window and reject requests that do not match.
#ifndef SSI_SUPERVISOR_ARG_H_
#define SSI_SUPERVISOR_ARG_H_

#include <array>
#include <cstddef>
#include <cstdint>

namespace ssi::supervisor {

// The six argument registers, as the caller set them.
using CallArgs = std::array<std::uint64_t, 6>;

enum class ArgKind : std::uint8_t {
  kNone,        // unused: home gets 0, whatever the register holds
  kInt,         // an integer, passed unchanged
  kInt32,       // an integer truncated to 32 bits, so never a pointer
  kFd,          // a descriptor
  kDirFd,       // a directory descriptor or AT_FDCWD
  kFlags,       // flag bits or a mode
  kLength,      // a length or count that another argument refers to
  kPath,        // NUL-terminated, at most PATH_MAX with its NUL
  kString,      // NUL-terminated, at most `size` bytes
  kStruct,      // `size` bytes
  kArray,       // `size` bytes times the argument `ref`
  kData,        // read or write data of length `ref`, sent in pieces
  kVector,      // like kData, through an array of `ref` iovecs
  kBits,        // a bit map of `ref` bits, rounded up to whole longs
  kSized,       // a struct that begins with its own size as u32 (sched_attr)
  kHandle,      // struct file_handle: 8 bytes plus the length in its first u32
  kSigsetPair,  // pselect6's {const sigset_t*, size_t}
  kCapData,     // capset's data: one or two times 12 bytes, by argument 0
  kCounted,     // length is the u32 that argument `ref` points to
  kTailed,      // `size` bytes, then a tail whose length they hold (`more`)
  // `size` bytes that hold a pointer and a length (`more`). If `ref` is not 0,
  // that argument gives the struct's size, which may be larger.
  kPointing,
  kValue,       // element count is the int that argument `ref` points to
  kMessages,    // struct msghdr, or `ref` times struct mmsghdr (messages.h)
  kReceived,    // recvfrom's buffer: like kData, except with MSG_TRUNC
  kSockOption,  // by level and option in arguments 1 and 2
  kPointers,    // has undescribed nested pointers: the process comes home
  kIoctl,       // by the request in argument 1
  kFcntl,       // by the command in argument 1
  kPrctl,       // by the option in argument 0
  kQuota,       // by the command in the argument `ref`
  kSysfs,       // by the option in argument 0
  kMessage,     // struct msgbuf: a long, then text of length `ref`
  kSemaphores,  // all values of a set (semctl); only home knows the count
  kSigevent,    // struct sigevent and its SIGEV_THREAD cookie (mq_notify)
  kCountedBy,   // length is the u32 at offset `size` in the struct `ref`
  kKdf,         // struct keyctl_kdf_params, which points to two more buffers
  kIpcCommand,  // semctl, msgctl, shmctl: by the command
  kKeyctl,      // by the operation in argument 0
  kKcmp,        // by the type in argument 2
  kKeyVector,   // keyctl iovecs, sent as one KEYCTL_INSTANTIATE buffer
};

enum class Direction : std::uint8_t { kIn = 1, kOut = 2, kInOut = 3 };

constexpr bool IsInput(Direction d) {
  return d != Direction::kOut;
}
constexpr bool IsOutput(Direction d) {
  return d != Direction::kIn;
}

// Which bytes of an output buffer are copied back to the guest.
enum class OutRule : std::uint8_t {
  kNone,
  kSuccess,         // all, unless the result is an error
  kPositive,        // all, if the result is above 0 (wait4 found a child)
  kResult,          // the result times `size` bytes
  kAlways,          // all, whatever the result
  kRevents,         // always, but only the revents of each pollfd
  kChanged,         // always, but only bytes that differ from those sent
  kChangedQuietly,  // likewise, ignoring write faults (select)
  kIfAllFits,       // result bytes if they all fit, else none (keyctl)
  kMessage,         // a long, followed by result bytes
  kSemaphores,      // as many values as the set has
};

// The C type of the length argument `ref`.
enum class LengthType : std::uint8_t { kSize, kInt, kUint };

// How a length above `limit` is handled.
enum class Overlong : std::uint8_t {
  kTruncate,  // home gets the limit; its kernel never accesses more
  kRefuse,    // home gets the length and a bad pointer, and fails the call
  kPieces,    // the call is split into several (PieceCursor)
};

// Variable-length data whose length is a field of a struct. The data follows
// the struct, or another field points to it.
struct VariablePart {
  std::uint8_t count_at = 0;  // offset of the unsigned element count
  std::uint8_t count_size = 4;
  std::uint8_t pointer_at = 0;  // offset of the pointer
  Direction direction = Direction::kIn;
  OutRule rule = OutRule::kNone;  // for the data pointed to
  std::uint32_t unit = 1;
  std::uint32_t limit = 0;  // maximum size in bytes
};

struct Arg {
  ArgKind kind = ArgKind::kNone;
  Direction direction = Direction::kIn;
  OutRule rule = OutRule::kNone;
  Overlong overlong = Overlong::kRefuse;
  LengthType length_type = LengthType::kSize;
  std::uint8_t ref = 0;     // the argument that holds the length
  std::uint32_t size = 0;   // size of the struct or of one element
  std::uint32_t limit = 0;  // maximum bytes of an array or string
  const VariablePart* more = nullptr;
};

// ---- shorthands for the table's rows ----------------------------------------

inline constexpr Arg kInt{.kind = ArgKind::kInt};
inline constexpr Arg kInt32{.kind = ArgKind::kInt32};
inline constexpr Arg kFd{.kind = ArgKind::kFd};
inline constexpr Arg kDirFd{.kind = ArgKind::kDirFd};
inline constexpr Arg kFlags{.kind = ArgKind::kFlags};
inline constexpr Arg kLength{.kind = ArgKind::kLength};
inline constexpr Arg kNoArg{};

// PATH_MAX. A longer path is sent as this many bytes without a NUL, so that
// home's kernel returns ENAMETOOLONG.
inline constexpr std::uint32_t kMaxPath = 4096;
// Limit for a buffer that receives a path or link target; longer than either.
inline constexpr std::uint32_t kMaxPathBuffer = 2 * kMaxPath;
// The kernel's signal set; any other size is EINVAL before a byte is read.
inline constexpr std::uint32_t kSigsetSize = 8;
// No extensible struct of the kernel is larger than a page (E2BIG).
inline constexpr std::uint32_t kMaxSized = 4096;
inline constexpr std::uint32_t kMaxHandle = 8 + 128;  // MAX_HANDLE_SZ
inline constexpr std::uint32_t kMaxVectors = 1024;    // UIO_MAXIOV
inline constexpr std::uint32_t kMaxAddress = 128;     // sockaddr_storage
// Limit for a socket option's value. Longer buffers are truncated, since no
// option is that large.
inline constexpr std::uint32_t kMaxSockOption = 64 << 10;
// MAX_RW_COUNT, to which the kernel truncates every read and write.
inline constexpr std::uint64_t kMaxRwCount = 0x7ffff000;

inline constexpr Arg kPath{.kind = ArgKind::kPath, .limit = kMaxPath};

constexpr Arg String(std::uint32_t limit) {
  return {.kind = ArgKind::kString, .limit = limit};
}
constexpr Arg In(std::uint32_t size) {
  return {.kind = ArgKind::kStruct, .size = size};
}
constexpr Arg Out(std::uint32_t size, OutRule rule = OutRule::kSuccess) {
  return {.kind = ArgKind::kStruct,
          .direction = Direction::kOut,
          .rule = rule,
          .size = size};
}
constexpr Arg InOut(std::uint32_t size, OutRule rule = OutRule::kSuccess) {
  return {.kind = ArgKind::kStruct,
          .direction = Direction::kInOut,
          .rule = rule,
          .size = size};
}
// A struct that the kernel writes only in part, or only sometimes.
constexpr Arg MaybeOut(std::uint32_t size) {
  return InOut(size, OutRule::kChanged);
}
// A struct followed by the data that `more` describes. The kernel may write
// both.
constexpr Arg Tailed(std::uint32_t size, const VariablePart& more) {
  return {.kind = ArgKind::kTailed,
          .direction = Direction::kInOut,
          .rule = OutRule::kChanged,
          .size = size,
          .more = &more};
}
constexpr Arg Pointing(std::uint32_t size, const VariablePart& more,
                       Direction direction = Direction::kIn,
                       std::uint8_t ref = 0) {
  return {.kind = ArgKind::kPointing,
          .direction = direction,
          .rule = OutRule::kSuccess,
          .ref = ref,
          .size = size,
          .more = &more};
}
// A timeout that select and poll may update. The kernel ignores a fault when it
// writes the timeout back.
constexpr Arg TimeLimit() {
  return InOut(16, OutRule::kChangedQuietly);
}

constexpr Arg DataIn(std::uint8_t ref) {
  return {.kind = ArgKind::kData,
          .overlong = Overlong::kPieces,
          .ref = ref,
          .size = 1};
}
constexpr Arg DataOut(std::uint8_t ref) {
  return {.kind = ArgKind::kData,
          .direction = Direction::kOut,
          .rule = OutRule::kResult,
          .overlong = Overlong::kPieces,
          .ref = ref,
          .size = 1};
}
constexpr Arg VectorIn(std::uint8_t ref) {
  Arg arg = DataIn(ref);
  arg.kind = ArgKind::kVector;
  arg.length_type = LengthType::kUint;
  return arg;
}
constexpr Arg VectorOut(std::uint8_t ref) {
  Arg arg = DataOut(ref);
  arg.kind = ArgKind::kVector;
  arg.length_type = LengthType::kUint;
  return arg;
}
// iovecs that the kernel either reads or writes, depending on the fd
// (vmsplice).
constexpr Arg VectorEither(std::uint8_t ref, std::uint32_t limit) {
  return {.kind = ArgKind::kVector,
          .direction = Direction::kInOut,
          .rule = OutRule::kChanged,
          .overlong = Overlong::kTruncate,
          .length_type = LengthType::kUint,
          .ref = ref,
          .size = 1,
          .limit = limit};
}
constexpr Arg ArrayIn(std::uint8_t ref, std::uint32_t unit, std::uint32_t limit,
                      LengthType type, Overlong overlong = Overlong::kRefuse) {
  return {.kind = ArgKind::kArray,
          .overlong = overlong,
          .length_type = type,
          .ref = ref,
          .size = unit,
          .limit = limit};
}
constexpr Arg ArrayOut(std::uint8_t ref, std::uint32_t unit,
                       std::uint32_t limit, LengthType type,
                       OutRule rule = OutRule::kResult,
                       Overlong overlong = Overlong::kTruncate) {
  return {.kind = ArgKind::kArray,
          .direction = Direction::kOut,
          .rule = rule,
          .overlong = overlong,
          .length_type = type,
          .ref = ref,
          .size = unit,
          .limit = limit};
}
constexpr Arg ArrayInOut(std::uint8_t ref, std::uint32_t unit,
                         std::uint32_t limit, LengthType type, OutRule rule) {
  Arg arg = ArrayOut(ref, unit, limit, type, rule, Overlong::kRefuse);
  arg.direction = Direction::kInOut;
  return arg;
}
// An output buffer; the call's result is the number of bytes written.
constexpr Arg BytesOut(std::uint8_t ref, std::uint32_t limit,
                       LengthType type = LengthType::kSize) {
  return ArrayOut(ref, 1, limit, type);
}
constexpr Arg Sigset(std::uint8_t ref) {
  return ArrayIn(ref, 1, kSigsetSize, LengthType::kSize);
}
// An fd set for select. The kernel examines only as many bits as the process
// can have fds, so home may get a smaller count than the caller passed.
constexpr Arg FdSet(std::uint8_t ref) {
  return {.kind = ArgKind::kBits,
          .direction = Direction::kInOut,
          .rule = OutRule::kSuccess,
          .overlong = Overlong::kTruncate,
          .length_type = LengthType::kInt,
          .ref = ref,
          .size = 1,
          .limit = 64 << 10};
}
// An input socket address, whose length is an int.
constexpr Arg Address(std::uint8_t ref) {
  return ArrayIn(ref, 1, kMaxAddress, LengthType::kInt);
}
// An output buffer with a value-result length (socklen_t), which the kernel
// sets to the size that it wrote or had available.
constexpr Arg Value(std::uint8_t ref, std::uint32_t limit,
                    std::uint32_t unit = 1) {
  return {.kind = ArgKind::kValue,
          .direction = Direction::kInOut,
          .rule = OutRule::kChanged,
          .ref = ref,
          .size = unit,
          .limit = limit};
}
constexpr Arg Messages(Direction direction, std::uint8_t ref = 0) {
  return {.kind = ArgKind::kMessages, .direction = direction, .ref = ref};
}
constexpr Arg BitsIn(std::uint8_t ref, std::uint32_t limit) {
  return {.kind = ArgKind::kBits, .ref = ref, .size = 1, .limit = limit};
}
constexpr Arg Kind(ArgKind kind, Direction direction = Direction::kIn,
                   OutRule rule = OutRule::kNone, std::uint8_t ref = 0,
                   std::uint32_t limit = 0) {
  return {.kind = kind,
          .direction = direction,
          .rule = rule,
          .ref = ref,
          .limit = limit};
}

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_ARG_H_
