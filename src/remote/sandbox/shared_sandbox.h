// The one Sandbox that all guests of a remote job share. Creates it on demand,
// replaces it if its init dies, and starts its FUSE server. Also reaps killed
// guests asynchronously, since their pids cannot be reused until then. Used by
// GuestSupervisor, GuestTarget and Guest.
#ifndef SSI_REMOTE_SANDBOX_SHARED_SANDBOX_H_
#define SSI_REMOTE_SANDBOX_SHARED_SANDBOX_H_

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "fs/away/file_server.h"
#include "fs/away/guest_interfaces.h"
#include "remote/body/body.h"
#include "remote/sandbox/sandbox.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// Owner:      GuestSupervisor, for the lifetime of the remote job.
// Threads:    tracer thread only.
// Invariants: only the destructor blocks until a process exits. Killing a Body
//             leaves the sandbox running.
class SharedSandbox final : public SandboxInterface {
 public:
  SharedSandbox(Loop& loop, Watchdog& watchdog, SandboxKind kind)
      : loop_(loop), watchdog_(watchdog), kind_(kind) {}
  ~SharedSandbox();
  SharedSandbox(const SharedSandbox&) = delete;
  SharedSandbox& operator=(const SharedSandbox&) = delete;
  SharedSandbox(SharedSandbox&&) = delete;
  SharedSandbox& operator=(SharedSandbox&&) = delete;

  [[nodiscard]] SandboxKind kind() const { return kind_; }
  // Returns the sandbox, creating one if there is none or its init has died.
  Result<Sandbox*> Get();
  // The FUSE server for home's files. Null if this user may not open /dev/fuse.
  [[nodiscard]] const std::shared_ptr<FileServer>& files() const {
    return files_;
  }
  std::shared_ptr<FileServer> Server() override;
  Result<UniqueFd> OpenServed(std::uint64_t name) override;
  // Kills `body` and reaps it asynchronously.
  void End(Body body);
  // Calls `then`, now or from Poll(), once no killed Body occupies any of these
  // pids.
  void WhenFree(std::vector<HomePid> tids, std::function<void()> then);
  // Must be called after each SIGCHLD.
  void Poll();
  // Sets the CPU share of the whole sandbox (cpu_share.h).
  void SetNice(int nice) const;

 private:
  struct Waiting {
    std::vector<HomePid> tids;
    std::function<void()> then;
  };

  [[nodiscard]] bool Free(const std::vector<HomePid>& tids) const;

  void ServeFiles();
  void GiveUpIfDead();

  Loop& loop_;
  Watchdog& watchdog_;
  SandboxKind kind_;
  std::unique_ptr<Sandbox> sandbox_;  // a suspended rebuild may point to it
  std::shared_ptr<FileServer> files_;
  // Inits that cannot be reaped before their guests.
  std::list<std::unique_ptr<Sandbox>> dead_;
  std::list<Body> ending_;
  std::list<Waiting> waiting_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SHARED_SANDBOX_H_
