#include "node/up/ssh_command.h"

#include <algorithm>
#include <array>

#include "base/printable.h"
#include "base/program_output.h"

namespace ssi::up {

namespace {

using Remedy = SshFailure::Remedy;

// Overrides for interactive settings in ~/.ssh/config.
constexpr std::array kOwnOptions = {
    "ConnectTimeout=15",
    "ClearAllForwardings=yes",  // concurrent logins would conflict
    "RemoteCommand=none",       // conflicts with a command argument
    "PermitLocalCommand=no",    // it would share stdin, with the key
    // Use an existing master connection, but never become one: other clients
    // would lack their forwardings and be cut off when it closes.
    "ControlMaster=no"};
// More overrides, which OpenSSH before 8.7 rejects. IgnoreUnknown is not used,
// because it would replace the user's own value.
constexpr std::array kRecentOptions = {
    "StdinNull=no", "ForkAfterAuthentication=no", "SessionType=default"};

template <std::size_t N>
void AddOptions(const std::array<const char*, N>& options,
                std::vector<std::string>& words) {
  for (const char* option : options) {
    words.insert(words.end(), {"-o", option});
  }
}

struct KnownSshError {
  std::string_view says;
  // {0}: the host; {1}: its ssh command; {2}: that command without "ssh"; {3}:
  // its name in known_hosts.
  std::string_view text;
  Remedy remedy = Remedy::kNone;
};

// OpenSSH's messages (sshconnect.c, sshconnect2.c). The first match wins.
constexpr std::array kKnown = {
    KnownSshError{"Could not resolve hostname",
                  "cannot resolve host {0}: is it spelt right, and known to "
                  "DNS, /etc/hosts or ~/.ssh/config?"},
    KnownSshError{"REMOTE HOST IDENTIFICATION HAS CHANGED",
                  "its host key has changed. If it was reinstalled: "
                  "`ssh-keygen -R {3}`, then `{1}`"},
    KnownSshError{"Host key verification failed",
                  "its host key is not known here: run `{1}` to verify it",
                  Remedy::kAsk},
    KnownSshError{"Permission denied (",
                  "it accepts none of your keys: install one with `ssh-copy-id "
                  "{2}`; if yours has a passphrase, run `ssh-add` first",
                  Remedy::kAsk},
    KnownSshError{"Too many authentication failures",
                  "your agent offered too many keys: specify the right one in "
                  "~/.ssh/config (IdentityFile, IdentitiesOnly yes)",
                  Remedy::kAsk},
    KnownSshError{"Connection refused",
                  "no ssh server answers there (connection refused): for "
                  "another port, use USER@HOST:PORT"},
    KnownSshError{"timed out",
                  "it does not answer: is it switched on, and does a firewall "
                  "let ssh through? Try `{1}`"},
    KnownSshError{"No route to host", "no route to host: is it switched on?"},
    KnownSshError{"Network is unreachable", "the network is unreachable"},
    // Too many concurrent logins for the server or a jump host.
    KnownSshError{"kex_exchange_identification",
                  "its ssh server closed the connection immediately: try `{1}`",
                  Remedy::kAgain},
    KnownSshError{"Connection closed by", "it closed the connection: try `{1}`",
                  Remedy::kAgain},
    KnownSshError{"Connection reset by", "it closed the connection: try `{1}`",
                  Remedy::kAgain},
};

std::string FormatSshTarget(const Host& host) {
  return fmt::format("{}{}{}{}",
                     host.port == 0 ? "" : fmt::format("-p {} ", host.port),
                     host.user, host.user.empty() ? "" : "@", host.name);
}

// Returns the last line of `errors` that is not merely informational.
std::string LastErrorLine(std::string_view errors) {
  std::string last;
  while (!errors.empty()) {
    auto end = std::min(errors.find('\n'), errors.size());
    std::string line = Printable(errors.substr(0, end), ' ');
    line.erase(line.find_last_not_of(' ') + 1);
    errors.remove_prefix(std::min(end + 1, errors.size()));
    if (!line.empty() && !line.starts_with("Warning: Permanently added")) {
      last = line;
    }
  }
  return ValidUtf8(last);
}

}  // namespace

bool IsSshRecent() {
  std::vector<std::string> words = {"ssh"};
  AddOptions(kRecentOptions, words);
  words.emplace_back("-V");
  const auto answer = CaptureProgramOutput(words);
  return answer && answer->exit_status == 0;
}

std::vector<std::string> SshCommand(const Host& host,
                                    const std::string& command,
                                    const SshOptions& use) {
  std::vector<std::string> words = {"ssh", "-T", "-x"};
  AddOptions(kOwnOptions, words);
  if (use.is_recent) {
    AddOptions(kRecentOptions, words);
  }
  if (!use.asks) {
    words.insert(words.end(), {"-o", "BatchMode=yes"});
  }
  if (host.port != 0) {
    words.insert(words.end(), {"-p", std::to_string(host.port)});
  }
  if (!host.user.empty()) {
    words.insert(words.end(), {"-l", host.user});
  }
  words.insert(words.end(), {host.name, command});
  return words;
}

std::string FormatSshCommand(const Host& host) {
  return "ssh " + FormatSshTarget(host);
}

SshFailure ExplainSsh(const Host& host, std::string_view errors) {
  const auto* known = std::ranges::find_if(kKnown, [&](const auto& trouble) {
    return errors.find(trouble.says) != std::string_view::npos;
  });
  if (known == kKnown.end()) {
    std::string last = LastErrorLine(errors);
    return {last.empty() ? "ssh exited without a message" : "ssh: " + last};
  }
  const bool usual_port = host.port == 0 || host.port == 22;
  return {
      fmt::format(fmt::runtime(known->text), host.name, FormatSshCommand(host),
                  FormatSshTarget(host),
                  usual_port ? host.name
                             : fmt::format("'[{}]:{}'", host.name, host.port)),
      known->remedy};
}

}  // namespace ssi::up
