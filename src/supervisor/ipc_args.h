// Describes the command-dependent arguments of System V IPC, keyctl and kcmp
// calls, and the layout of their buffers. Used by ResolveArg and by both sides
// of marshalling.
#ifndef SSI_SUPERVISOR_IPC_ARGS_H_
#define SSI_SUPERVISOR_IPC_ARGS_H_

#include <cstddef>
#include <cstdint>
#include <span>

#include "supervisor/arg.h"

namespace ssi::supervisor {

// Returns the buffer argument of semctl, msgctl or shmctl.
Arg IpcArg(int nr, const CallArgs& args);
Arg KeyctlArg(std::size_t index, const CallArgs& args);
Arg KcmpArg(const CallArgs& args);

// Size of the type field that precedes the text in struct msgbuf.
inline constexpr std::uint32_t kMessageType = 8;
// The buffer holds the values of the largest possible set (SEMMSL in
// uapi/linux/sem.h). No value exceeds SEMVMX, so kNoSemaphore marks the end.
inline constexpr std::uint32_t kMaxSemaphores = 32'000;
inline constexpr std::uint32_t kSemaphoresSize = 2 * kMaxSemaphores;
inline constexpr std::byte kNoSemaphore{0xff};
// Returns the size in bytes of the values before the end marker.
std::size_t SemaphoreBytes(std::span<const std::byte> values);

// Sizes of struct sigevent and of its SIGEV_THREAD cookie (NOTIFY_COOKIE_LEN).
inline constexpr std::uint32_t kSigeventSize = 64;
inline constexpr std::uint32_t kCookieSize = 32;
bool HasCookie(std::span<const std::byte> sigevent);

// struct keyctl_kdf_params: pointers to the hash name and to other info, and
// the length of the latter.
struct KdfParams {
  std::uint64_t name;
  std::uint64_t other;
  std::uint32_t other_size;
  std::uint32_t spare[8];
  std::uint32_t pad;
};
static_assert(sizeof(KdfParams) == 56);
inline constexpr std::uint32_t kMaxKdfName = 128;  // CRYPTO_MAX_ALG_NAME
inline constexpr std::uint32_t kMaxKdfOther = 64;  // KEYCTL_KDF_MAX_OI_LEN

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_IPC_ARGS_H_
