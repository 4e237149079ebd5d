// Command protocol between Sandbox, in the guest supervisor, and the sandbox's
// init (sandbox_init.cc), over a SOCK_SEQPACKET Unix socket. The freestanding
// init includes this header, so it may contain only plain structs.
#ifndef SSI_REMOTE_SANDBOX_SANDBOX_PROTOCOL_H_
#define SSI_REMOTE_SANDBOX_SANDBOX_PROTOCOL_H_

#include <stdint.h>

namespace ssi {

// The fd of the command socket in init, and of the file socket in its children.
constexpr int kInitSocket = 3;
constexpr int kFileSocket = 0;
// Fds in init: a detached FUSE mount, and its device until the supervisor has
// taken that. Both are absent if the user may not open /dev/fuse.
constexpr int kFileMount = 4;
constexpr int kFileDevice = 5;

enum class InitCommand : uint32_t {
  // Create a process with pid `pid` (0: any) that runs the agent. Carries two
  // fds: the window's memory, and the socket on which the process will receive
  // files. The reply is an InitReply, with a pidfd on success.
  kSpawn = 1,
  // Hold the attached seccomp listener, so that the program never sees ENOSYS
  // if the guest supervisor dies first. The reply is its fd in init.
  kHold = 2,
  // Create a time namespace for later children. The supervisor then writes its
  // offsets, which is possible until the first process enters it. (This cannot
  // precede init's exec: since Linux 6.0, exec enters the namespace.)
  kNewTime = 3,
  // Close the held fd given in `pid`. There is no reply.
  kLetGo = 4,
  // Open the file in kFileMount whose name is `file` in decimal, for reading.
  // The reply carries the fd.
  kOpen = 5,
};

struct InitRequest {
  InitCommand command;
  int32_t pid;
  uint64_t code;    // address of the agent's code page
  uint64_t window;  // address of the window
  uint64_t window_size;
  uint64_t file;
};

struct InitReply {
  int64_t result;  // 0, an fd, or -errno
};

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SANDBOX_PROTOCOL_H_
