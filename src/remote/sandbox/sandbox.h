// The sandbox that guests run in: a minimal init process (sandbox_init.cc) and
// its process group, in unprivileged namespaces(7) where available. This is the
// supervisor's handle, which sends init commands over a Unix socket. Used by
// SharedSandbox, Body and the probes of `ssictl check`.
#ifndef SSI_REMOTE_SANDBOX_SANDBOX_H_
#define SSI_REMOTE_SANDBOX_SANDBOX_H_

#include <chrono>
#include <cstdint>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "base/unix_socket.h"
#include "process/image.h"
#include "process/time/clock_offsets.h"
#include "process/tracing/agent_site.h"
#include "remote/sandbox/sandbox_kind.h"
#include "remote/sandbox/sandbox_protocol.h"

namespace ssi {

// Returns the offsets of this process's time namespace from the initial one
// (timens_offsets in time_namespaces(7)).
Result<ClockOffsets> OwnClockOffsets();

// A new process in the sandbox that so far runs only the agent.
struct SpawnedProcess {
  HostPid pid{};
  UniqueFd pid_fd;
  AgentSite site;
  UniqueFd file_socket;  // our end; its end is kFileSocket there
};

// With namespaces the root is empty, and no file or process of this node is
// visible inside (sandbox_kind.h).
//
// Owner:      SharedSandbox; one per remote job.
// Threads:    tracer thread only (its exit triggers init's parent-death
//             signal).
// Invariants: everything inside is killed when this object is destroyed or this
//             process exits.
// Errors:     kUnsupported or kDenied if the kernel or the administrator
//             forbids this kind of sandbox; the message names the step.
class Sandbox {
 public:
  static Result<Sandbox> Make(SandboxKind kind = SandboxKind::kNamespaces);
  Sandbox(Sandbox&&) = default;
  Sandbox& operator=(Sandbox&&) = delete;
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;
  ~Sandbox();

  [[nodiscard]] SandboxKind kind() const { return kind_; }
  // Sets the clock offsets for processes spawned later. Requires namespaces.
  Status SetClockOffsets(const ClockOffsets& offsets);
  // Creates an untraced process with its agent at `code`. With namespaces, its
  // pid inside is `pid`.
  Result<SpawnedProcess> Spawn(HomePid pid, RemoteAddr code);
  // An fd held by init.
  struct Held {
    HostPid init{};
    int number = -1;
  };
  // Gives init a duplicate of a seccomp listener to hold (sandbox_protocol.h).
  Result<Held> Hold(const UniqueFd& listener);
  // Closes a held fd. Does nothing if it belongs to another sandbox's init.
  void LetGo(const Held& held);

  // Returns the FUSE device for a FileServer. Works once; fails if this user
  // may not open /dev/fuse.
  Result<UniqueFd> TakeFileDevice();
  // Opens a file of the FUSE mount for reading. The FileServer must be running.
  Result<UniqueFd> OpenFile(std::uint64_t name);

  // Returns whether init is alive and accepts requests.
  [[nodiscard]] bool Serves() const;

  [[nodiscard]] HostPid init_pid() const { return init_pid_; }
  [[nodiscard]] const UniqueFd& init_pid_fd() const { return init_pid_fd_; }
  // Kills everything inside. The caller must have reaped its tracees there,
  // since init cannot be reaped before them.
  void Kill();
  // After init has died, kills the remaining processes. Returns whether init
  // has been reaped; does not block.
  bool TryReap();

 private:
  Sandbox(SandboxKind kind, HostPid init_pid, UniqueFd init_pid_fd,
          UniqueFd socket)
      : kind_(kind),
        init_pid_(init_pid),
        init_pid_fd_(std::move(init_pid_fd)),
        socket_(std::move(socket)) {}

  Result<ReceivedMessage> Ask(const InitRequest& request,
                              std::span<const int> fds,
                              const std::string& what);

  SandboxKind kind_;
  HostPid init_pid_;
  UniqueFd init_pid_fd_;
  UniqueFd socket_;
};

// Pivots the caller's new mount namespace to an empty root that is neither
// writable nor searchable (fs/shared/confined_tree.h). `program` is the fd that
// it will execute. Async-signal-safe; sets errno on failure.
bool EnterEmptyRoot(int program);

// Kills a sandbox from a process other than init's parent. Returns false if
// init is gone.
bool KillSandboxOf(const UniqueFd& init_pid_fd);

// Sends a descriptor to a process in a sandbox through its file socket; the
// process takes it with a recvmsg of its own.
Status SendFile(const UniqueFd& file_socket, const UniqueFd& file);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SANDBOX_H_
