// Runs ssh as a child process on the event loop, with pipes for its standard
// streams and a pidfd to detect its exit. Used by HostSession.
#ifndef SSI_NODE_UP_SSH_SESSION_H_
#define SSI_NODE_UP_SSH_SESSION_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"

namespace ssi::up {

// The child shares this program's terminal for prompts. Callbacks run from the
// loop, and each may destroy the session, which terminates the child.
//
// Owner:   HostSession.
// Threads: event loop thread only.
class SshSession {
 public:
  struct Hooks {
    std::function<void(const std::string& line)> on_line;  // stdout
    std::function<void()> on_sent;  // some input was written
    // Called when the child exits. `errors` is its stderr output.
    std::function<void(const std::string& errors)> on_end;
  };

  // `variables` are "NAME=VALUE" entries that override the inherited
  // environment.
  static Result<std::unique_ptr<SshSession>> Start(
      Loop& loop, const std::vector<std::string>& words,
      const std::vector<std::string>& variables, Hooks hooks);
  ~SshSession();
  SshSession(const SshSession&) = delete;
  SshSession& operator=(const SshSession&) = delete;
  SshSession(SshSession&&) = delete;
  SshSession& operator=(SshSession&&) = delete;

  // Queues `bytes` for stdin. Many sessions can share one buffer.
  void Send(std::shared_ptr<const std::string> bytes);
  // Closes stdin once the queue is written.
  void EndInput();
  [[nodiscard]] std::size_t unsent() const;

 private:
  struct State;
  explicit SshSession(std::shared_ptr<State> state);

  std::shared_ptr<State> state_;
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_SSH_SESSION_H_
