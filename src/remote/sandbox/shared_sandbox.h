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
#include "files/away/file_server.h"
#include "files/away/ties.h"
#include "remote/body/body.h"
#include "remote/sandbox/sandbox.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// The sandbox of a camp, in which all its bodies live, and those of them that
// have been killed and are not gone yet: until then nobody can have their
// numbers.
//
// Owner:      the guest supervisor, for as long as the camp stands.
// Threads:    the tracer's.
// Invariants: none of its calls waits for a body to end; only the destructor
//             does. A body ends alone, without its sandbox.
class SharedSandbox final : public ServedSandbox {
 public:
  SharedSandbox(Loop& loop, Watchdog& watchdog, SandboxKind kind)
      : loop_(loop), watchdog_(watchdog), kind_(kind) {}
  ~SharedSandbox();
  SharedSandbox(const SharedSandbox&) = delete;
  SharedSandbox& operator=(const SharedSandbox&) = delete;
  SharedSandbox(SharedSandbox&&) = delete;
  SharedSandbox& operator=(SharedSandbox&&) = delete;

  [[nodiscard]] SandboxKind kind() const { return kind_; }
  // Made where there is none, or where its init has died.
  Result<Sandbox*> Get();
  // For files of home that are read here. Null where this node has none: this
  // user may not open /dev/fuse.
  [[nodiscard]] const std::shared_ptr<FileServer>& files() const {
    return files_;
  }
  std::shared_ptr<FileServer> Server() override;
  Result<UniqueFd> OpenServed(std::uint64_t name) override;
  // Kills it.
  void End(Body body);
  // Calls `then` once no body that was killed has one of these numbers: now, or
  // from Poll.
  void WhenFree(std::vector<HomePid> numbers, std::function<void()> then);
  // After each SIGCHLD.
  void Poll();
  // Of all that is in it (cpu_share.h).
  void SetNice(int nice) const;

 private:
  struct Waiting {
    std::vector<HomePid> numbers;
    std::function<void()> then;
  };

  [[nodiscard]] bool Free(const std::vector<HomePid>& numbers) const;

  void ServeFiles();
  void GiveUpIfDead();

  Loop& loop_;
  Watchdog& watchdog_;
  SandboxKind kind_;
  std::optional<Sandbox> sandbox_;
  std::shared_ptr<FileServer> files_;
  std::list<Sandbox> dead_;  // whose inits are not gone before their bodies
  std::list<Body> ending_;
  std::list<Waiting> waiting_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_SHARED_SANDBOX_H_
