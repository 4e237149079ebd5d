#ifndef SSI_UP_SSH_COMMAND_H_
#define SSI_UP_SSH_COMMAND_H_

#include <string>
#include <string_view>
#include <vector>

#include "up/host_list.h"

namespace ssi::up {

// Whether the ssh in PATH is OpenSSH 8.7 or later, by what options it takes.
bool IsSshRecent();

struct SshUse {
  // It may ask its user for a password and the like, on the terminal.
  bool asks = false;
  bool is_recent = true;
  std::vector<std::string> variables{};  // for its environment
};
// The command line of ssh that runs `command` on `host`, whatever its user's
// configuration has for his work by hand.
std::vector<std::string> SshCommand(const Host& host,
                                    const std::string& command,
                                    const SshUse& use);

// As a person would type it: "ssh -p 2222 me@b".
std::string SshByHand(const Host& host);

// What ssh meant by what it has said before it failed: there is nothing else to
// know it by.
struct SshTrouble {
  enum class Cure {
    kNone,   // the user has something to do first
    kAsk,    // he could answer, if he were asked
    kAgain,  // the same may succeed later
  };
  std::string text{};  // what is wrong and what to do
  Cure cure = Cure::kNone;
};
SshTrouble ExplainSsh(const Host& host, std::string_view errors);

}  // namespace ssi::up

#endif  // SSI_UP_SSH_COMMAND_H_
