#include "up/ssh_command.h"

#include <algorithm>
#include <array>

#include "base/ask_program.h"

namespace ssi::up {

namespace {

using Cure = SshTrouble::Cure;

// Against what ~/.ssh/config may have for work by hand.
constexpr std::array kOwnOptions = {
    "ConnectTimeout=15",
    "ClearAllForwardings=yes",  // two at once would fail
    "RemoteCommand=none",       // ssh refuses it beside a command
    "PermitLocalCommand=no",    // it would share the input, with the key
    // A connection that is there is used. One of ours that others came to use
    // would lack their forwardings, and be ended with them in it.
    "ControlMaster=no"};
// The same, of which an ssh before OpenSSH 8.7 knows none, and refuses each.
// IgnoreUnknown would take the place of the user's own.
constexpr std::array kRecentOptions = {
    "StdinNull=no", "ForkAfterAuthentication=no", "SessionType=default"};

template <std::size_t N>
void AddOptions(const std::array<const char*, N>& options,
                std::vector<std::string>& words) {
  for (const char* option : options) {
    words.insert(words.end(), {"-o", option});
  }
}

struct KnownTrouble {
  std::string_view says;
  // {0}: the host; {1}: how to call ssh for it; {2}: the same without "ssh";
  // {3}: as known_hosts has it.
  std::string_view text;
  Cure cure = Cure::kNone;
};

// The first that fits, as ssh of OpenSSH says it (sshconnect.c, sshconnect2.c).
constexpr std::array kKnown = {
    KnownTrouble{
        "Could not resolve hostname",
        "no host has the name {0}: is it spelt right, and known to DNS, "
        "/etc/hosts or ~/.ssh/config?"},
    KnownTrouble{"REMOTE HOST IDENTIFICATION HAS CHANGED",
                 "its host key is another one than before. If it was installed "
                 "anew: `ssh-keygen -R {3}`, then `{1}`"},
    KnownTrouble{"Host key verification failed",
                 "its host key is not known here: `{1}` shows it and asks",
                 Cure::kAsk},
    KnownTrouble{
        "Permission denied (",
        "it takes no key of yours: `ssh-copy-id {2}` brings one there; "
        "if yours has a passphrase, `ssh-add` first",
        Cure::kAsk},
    KnownTrouble{
        "Too many authentication failures",
        "it refuses you after the first keys of your agent: name the "
        "right one in ~/.ssh/config (IdentityFile, IdentitiesOnly yes)",
        Cure::kAsk},
    KnownTrouble{"Connection refused",
                 "no ssh server answers there (connection refused): another "
                 "port is USER@HOST:PORT"},
    KnownTrouble{
        "timed out",
        "it does not answer: is it switched on, and does a firewall let "
        "ssh through? `{1}` tries"},
    KnownTrouble{
        "No route to host",
        "there is no way to it (no route to host): is it switched on?"},
    KnownTrouble{"Network is unreachable",
                 "there is no way to it: the network is unreachable"},
    // More logins at once than the server, or one on the way, takes.
    KnownTrouble{"kex_exchange_identification",
                 "its ssh server ends the connection at once: `{1}` tries",
                 Cure::kAgain},
    KnownTrouble{"Connection closed by", "it ends the connection: `{1}` tries",
                 Cure::kAgain},
    KnownTrouble{"Connection reset by", "it ends the connection: `{1}` tries",
                 Cure::kAgain},
};

std::string TargetByHand(const Host& host) {
  return fmt::format("{}{}{}{}",
                     host.port == 0 ? "" : fmt::format("-p {} ", host.port),
                     host.user, host.user.empty() ? "" : "@", host.name);
}

// Without what it says for the record only.
std::string LastWords(std::string_view errors) {
  std::string last;
  while (!errors.empty()) {
    auto end = std::min(errors.find('\n'), errors.size());
    std::string line(errors.substr(0, end));
    errors.remove_prefix(std::min(end + 1, errors.size()));
    std::erase_if(line, [](char c) {
      return static_cast<unsigned char>(c) < ' ' || c == 0x7F;
    });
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
  const auto answer = AskProgram(words);
  return answer && answer->exit_status == 0;
}

std::vector<std::string> SshCommand(const Host& host,
                                    const std::string& command,
                                    const SshUse& use) {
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

std::string SshByHand(const Host& host) {
  return "ssh " + TargetByHand(host);
}

SshTrouble ExplainSsh(const Host& host, std::string_view errors) {
  const auto* known = std::ranges::find_if(kKnown, [&](const auto& trouble) {
    return errors.find(trouble.says) != std::string_view::npos;
  });
  if (known == kKnown.end()) {
    std::string last = LastWords(errors);
    return {last.empty() ? "ssh has ended without a word" : "ssh: " + last};
  }
  const bool usual_port = host.port == 0 || host.port == 22;
  return {
      fmt::format(fmt::runtime(known->text), host.name, SshByHand(host),
                  TargetByHand(host),
                  usual_port ? host.name
                             : fmt::format("'[{}]:{}'", host.name, host.port)),
      known->cure};
}

}  // namespace ssi::up
