#ifndef SSI_UP_SSH_SESSION_H_
#define SSI_UP_SSH_SESSION_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"

namespace ssi::up {

// A program that was started to talk with another machine, as a rule ssh. It
// has the terminal of this one for what it asks its user.
//
// Owner:   a visit.
// Threads: the loop's.
// The callbacks come from the loop; each may destroy the session, which ends
// the program.
class SshSession {
 public:
  struct Hooks {
    std::function<void(const std::string& line)> on_line;  // of its output
    std::function<void()> on_sent;  // it has taken some of the input
    // `errors`: all that it has said on standard error.
    std::function<void(const std::string& errors)> on_end;
  };

  // `variables`: "NAME=VALUE", in place of those of this program.
  static Result<std::unique_ptr<SshSession>> Start(
      Loop& loop, const std::vector<std::string>& words,
      const std::vector<std::string>& variables, Hooks hooks);
  ~SshSession();
  SshSession(const SshSession&) = delete;
  SshSession& operator=(const SshSession&) = delete;
  SshSession(SshSession&&) = delete;
  SshSession& operator=(SshSession&&) = delete;

  // To its input, after what was sent before. Shared: many get the same.
  void Send(std::shared_ptr<const std::string> bytes);
  // No more comes.
  void EndInput();
  [[nodiscard]] std::size_t unsent() const;

 private:
  struct State;
  explicit SshSession(std::shared_ptr<State> state);

  std::shared_ptr<State> state_;
};

}  // namespace ssi::up

#endif  // SSI_UP_SSH_SESSION_H_
