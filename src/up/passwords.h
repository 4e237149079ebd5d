#ifndef SSI_UP_PASSWORDS_H_
#define SSI_UP_PASSWORDS_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace ssi::up {

// What an ssh wants to know of its user.
struct Question {
  pid_t ssh = -1;
  // That it logs in to. Empty: it is a jump host's, or another on the way.
  std::string host{};
  std::string prompt{};
};

// What the user has typed for one ssh, so that the next does not ask again.
//
// Owner:      who asks him, as long as a command runs.
// Invariants: a password goes to another host than its own only where the
//             prompt has named that one. No ssh gets an answer twice: it asks
//             again because that was wrong. What is neither a password nor a
//             passphrase, like a code for one login, is not kept.
class Passwords {
 public:
  // What to do about a question: one of the two is set.
  struct Step {
    std::optional<std::string> answer{};
    std::string prompt{};  // for the user; what he types goes to Typed
  };

  // The hosts that are going to ask.
  void Expect(std::vector<std::string> hosts);
  Step Asked(const Question& question);
  Step Typed(const Question& question, const std::string& text);

 private:
  // Under which its answer is kept; empty: it is not.
  static std::string KeyOf(const Question& question);
  [[nodiscard]] bool MayShare(const Question& question) const;
  Step Answer(const Question& question, const std::string& text);

  std::vector<std::string> sharing_;  // hosts that may have one password
  std::optional<std::string> shared_;
  pid_t shared_for_ = -1;      // the ssh for which that was typed
  bool asks_for_all_ = false;  // the last prompt does
  std::map<std::string, std::string> kept_;
  std::set<std::pair<pid_t, std::string>> tried_;  // by whom, which key
};

}  // namespace ssi::up

#endif  // SSI_UP_PASSWORDS_H_
