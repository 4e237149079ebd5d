#ifndef SSI_UP_ASK_PASS_H_
#define SSI_UP_ASK_PASS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "up/passwords.h"

namespace ssi::up {

// Takes the questions of all ssh that this program starts, one at a time. Each
// runs ssictl for a question (SSH_ASKPASS of ssh(1)), which comes here by a
// socket: for the answer, or for a prompt that it shows on the terminal.
//
// Owner:   a tour.
// Borrows: `passwords`.
// Threads: the loop's.
class AskPass {
 public:
  // `on_ask`: before a prompt is shown.
  static Result<std::unique_ptr<AskPass>> Start(Loop& loop,
                                                Passwords& passwords,
                                                std::function<void()> on_ask);
  ~AskPass();
  AskPass(const AskPass&) = delete;
  AskPass& operator=(const AskPass&) = delete;
  AskPass(AskPass&&) = delete;
  AskPass& operator=(AskPass&&) = delete;

  // For the ssh that logs in to `host`, as "NAME=VALUE".
  [[nodiscard]] std::vector<std::string> VariablesFor(
      const std::string& host) const;
  // The terminal is the user's now.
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
  std::optional<ReadWatch> watch_;  // of the asker, or for the next one
};

// Where ssh has started this program for a question: answers it, and returns an
// exit status. Nothing otherwise.
std::optional<int> AnswerForSsh(int argc, char** argv);

}  // namespace ssi::up

#endif  // SSI_UP_ASK_PASS_H_
