#include "up/host_errors.h"

#include <algorithm>
#include <array>

namespace ssi::up {

namespace {

// Keyed by the first word after `failed`. {0} is the rest of the line, and {1}
// the path of ssictl on the host.
struct ScriptFailure {
  std::string_view kind;
  std::string_view text;
};
constexpr std::array kScriptFailures = {
    ScriptFailure{"machine", "it is {0}, and ssi is for Linux x86_64"},
    ScriptFailure{"folder",
               "the programs have no place there ({0}): make your home folder "
               "writable, or set XDG_CACHE_HOME there"},
    ScriptFailure{
        "write",
        "the programs could not be written there ({0}): make room, or set "
        "XDG_CACHE_HOME there to a folder on another disk"},
    ScriptFailure{"run",
               "the programs do not run there ({0}): if the disk is mounted "
               "noexec, set XDG_CACHE_HOME there to a folder on another one"},
    ScriptFailure{"logout",
               "it ends what you started when you log out ({0} of systemd): "
               "say `loginctl enable-linger` there, once, or ask its "
               "administrator to"},
    ScriptFailure{"start", "ssid does not start there: {0}"},
    ScriptFailure{"cluster",
               "{0}: end it there first (`{1} leave`, or `{1} local down`)"},
    ScriptFailure{
        "join",
        "ssid ran there, but it and this machine do not reach each other "
        "({0}): open a port for TCP and UDP between all hosts, and name it: "
        "--port N"},
    ScriptFailure{"end", "its ssid could not be ended: {0}"},
    ScriptFailure{"purge", "the programs could not be removed: {0}"},
};

}  // namespace

std::string ExplainFailure(const Outcome& outcome) {
  if (!outcome.line) {
    return outcome.trouble.text;
  }
  const auto& rest = outcome.line->rest;
  const auto* known = std::ranges::find_if(kScriptFailures, [&](const auto& trouble) {
    return !rest.empty() && rest[0] == trouble.kind;
  });
  if (known == kScriptFailures.end()) {
    return "it answers what this release does not understand";
  }
  const std::string words = outcome.line->Rest(1);
  return fmt::format(fmt::runtime(known->text),
                     words.empty() ? "no reason is given" : words,
                     outcome.ssictl);
}

}  // namespace ssi::up
