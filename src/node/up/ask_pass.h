// SSH_ASKPASS helper and its server, which route the prompts of all ssh
// processes through one password cache over a Unix socket. FanOut runs the
// server; ssictl's main() runs the helper.
#ifndef SSI_NODE_UP_ASK_PASS_H_
#define SSI_NODE_UP_ASK_PASS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "node/up/passwords.h"

namespace ssi::up {

// Serves the prompts of this program's ssh children, one at a time. For each
// prompt ssh runs ssictl (SSH_ASKPASS in ssh(1)), which connects here and
// receives either the answer or a prompt to show on the terminal.
//
// Owner:   FanOut.
// Borrows: `passwords`.
// Threads: event loop thread only.
class AskPass {
 public:
  // `on_ask` is called before a prompt is shown.
  static Result<std::unique_ptr<AskPass>> Start(Loop& loop,
                                                Passwords& passwords,
                                                std::function<void()> on_ask);
  ~AskPass();
  AskPass(const AskPass&) = delete;
  AskPass& operator=(const AskPass&) = delete;
  AskPass(AskPass&&) = delete;
  AskPass& operator=(AskPass&&) = delete;

  // Returns "NAME=VALUE" environment entries for the ssh to `host`.
  [[nodiscard]] std::vector<std::string> VariablesFor(
      const std::string& host) const;
  // True while a prompt may be using the terminal.
  [[nodiscard]] bool is_asking() const { return asker_.valid(); }

 private:
  AskPass(Loop& loop, Passwords& passwords, std::string path, UniqueFd socket);
  void AwaitAsker();
  void Accept();
  void OnMessage();

  Loop& loop_;
  Passwords& passwords_;
  std::function<void()> on_ask_;
  std::string path_;
  UniqueFd socket_;
  UniqueFd asker_;
  Question question_;
  bool is_of_host_ = false;
  std::optional<ReadWatch> watch_;  // on asker_, or on socket_ when idle
};

// If ssh started this program as its askpass helper, answers the prompt and
// returns an exit status. Otherwise returns nullopt.
std::optional<int> AnswerForSsh(int argc, char** argv);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_ASK_PASS_H_
