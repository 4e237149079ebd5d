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
#include "process/tracing/agent_site.h"
#include "process/time/clock_offsets.h"
#include "process/image.h"
#include "remote/sandbox/sandbox_kind.h"
#include "remote/sandbox/sandbox_protocol.h"

namespace ssi {

// The offsets of this process's own time namespace: how far its clocks are from
// those of the machine's first one (timens_offsets in time_namespaces(7)).
Result<ClockOffsets> OwnClockOffsets();

// A process in the sandbox that runs nothing but the agent yet.
struct SpawnedProcess {
  HostPid pid{};
  UniqueFd pid_fd;
  AgentSite site;
  UniqueFd file_socket;  // our end; its end is kFileSocket there
};

// An init and its process group, in which guests live. With namespaces it has
// an empty root, and what runs inside sees no file and no process of this node
// (sandbox_kind.h).
//
// Owner:      a guest supervisor; one for a camp.
// Threads:    the tracer's (init gets its death signal when that one ends).
// Invariants: when this object or this process ends, so does all inside.
// Errors:     kUnsupported or kDenied where the kernel or its administrator
//             does not let users have that kind; the text says which step.
class Sandbox {
 public:
  static Result<Sandbox> Make(SandboxKind kind = SandboxKind::kNamespaces);
  Sandbox(Sandbox&&) = default;
  Sandbox& operator=(Sandbox&&) = delete;
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;
  ~Sandbox();

  [[nodiscard]] SandboxKind kind() const { return kind_; }
  // For the processes that are made from now on; with namespaces.
  Status SetClockOffsets(const ClockOffsets& offsets);
  // Makes a process with its agent at `code`, whose pid inside is `pid` if
  // there are namespaces. It is not traced yet.
  Result<SpawnedProcess> Spawn(HomePid pid, RemoteAddr code);
  // What init holds, by its number there.
  struct Held {
    HostPid init{};
    int number = -1;
  };
  // Gives init a duplicate of a seccomp listener to hold (sandbox_protocol.h).
  Result<Held> Hold(const UniqueFd& listener);
  // Does nothing where another sandbox's init has it.
  void LetGo(const Held& held);

  // For a FileServer, once. Where this user may not open /dev/fuse there is
  // none.
  Result<UniqueFd> TakeFileDevice();
  // One of its files, to read. That server must run.
  Result<UniqueFd> OpenFile(std::uint64_t name);

  // Its init lives, and takes requests.
  [[nodiscard]] bool Serves() const;

  [[nodiscard]] HostPid init_pid() const { return init_pid_; }
  [[nodiscard]] const UniqueFd& init_pid_fd() const { return init_pid_fd_; }
  // Kills everything inside. The caller must have reaped what it traced there,
  // or the kernel keeps init until then.
  void Kill();
  // Of one whose init has died: ends what is left in it. Without waiting:
  // whether that init is gone.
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

// For who is not the parent of its init. False where that is gone.
bool KillSandboxOf(const UniqueFd& init_pid_fd);

// Sends a descriptor to a process in a sandbox through its file socket; the
// process takes it with a recvmsg of its own.
Status SendFile(const UniqueFd& file_socket, const UniqueFd& file);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SANDBOX_H_
