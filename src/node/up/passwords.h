// In-memory cache of ssh passwords and passphrases, so that the user need not
// retype them for each host. Does no I/O; AskPass passes the prompts to it.
#ifndef SSI_NODE_UP_PASSWORDS_H_
#define SSI_NODE_UP_PASSWORDS_H_

#include <sys/types.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace ssi::up {

// A prompt from an ssh process.
struct Question {
  pid_t ssh = -1;
  // The target host. Empty if the prompt is for a jump host or other
  // intermediary.
  std::string host{};
  std::string prompt{};
};

// Owner:      `ssictl up` or `ssictl down`, for the duration of the command.
// Invariants: a password is reused for another host only if the prompt named
//             that host. No ssh gets a cached answer twice, because a repeated
//             prompt means that it was wrong. Other answers, such as one-time
//             codes, are not cached.
class Passwords {
 public:
  // The reaction to a prompt. Exactly one member is set.
  struct Step {
    std::optional<std::string> answer{};
    std::string prompt{};  // show this and pass the reply to Typed()
  };

  // Announces the hosts that are going to prompt.
  void Expect(std::vector<std::string> hosts);
  Step Asked(const Question& question);
  Step Typed(const Question& question, const std::string& text);

 private:
  // Returns the cache key, or an empty string if the answer must not be cached.
  static std::string KeyOf(const Question& question);
  [[nodiscard]] bool MayShare(const Question& question) const;
  Step Answer(const Question& question, const std::string& text);

  std::vector<std::string> sharing_;  // hosts that may share a password
  std::optional<std::string> shared_;
  pid_t shared_for_ = -1;      // the ssh for which shared_ was typed
  bool asks_for_all_ = false;  // the last prompt was for all hosts
  std::map<std::string, std::string> kept_;
  std::set<std::pair<pid_t, std::string>> tried_;  // (ssh pid, cache key)
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_PASSWORDS_H_
