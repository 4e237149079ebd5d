// Builds ssh command lines and interprets OpenSSH's error messages. Used by
// HostSession and FanOut.
#ifndef SSI_NODE_UP_SSH_COMMAND_H_
#define SSI_NODE_UP_SSH_COMMAND_H_

#include <string>
#include <string_view>
#include <vector>

#include "node/up/host_list.h"

namespace ssi::up {

// True if the ssh in PATH accepts the options added in OpenSSH 8.7.
bool IsSshRecent();

struct SshOptions {
  // ssh may prompt on the terminal, for example for a password.
  bool asks = false;
  bool is_recent = true;
  std::vector<std::string> variables{};  // extra environment entries
};
// Returns the ssh command line that runs `command` on `host`. Overrides user
// settings that are meant for interactive use.
std::vector<std::string> SshCommand(const Host& host,
                                    const std::string& command,
                                    const SshOptions& use);

// Returns the command as a user would type it: "ssh -p 2222 me@b".
std::string FormatSshCommand(const Host& host);

// Diagnosis of an ssh failure from its stderr, the only available evidence.
struct SshFailure {
  enum class Remedy {
    kNone,   // the user must fix something first
    kAsk,    // retry with prompts enabled
    kAgain,  // retry later
  };
  std::string text{};  // what is wrong and what to do
  Remedy remedy = Remedy::kNone;
};
SshFailure ExplainSsh(const Host& host, std::string_view errors);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_SSH_COMMAND_H_
