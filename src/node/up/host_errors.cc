#include "node/up/host_errors.h"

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
    ScriptFailure{"machine", "it is {0}, but ssi requires Linux x86_64"},
    ScriptFailure{"folder",
                  "cannot create a directory for the programs ({0}): make your "
                  "home directory writable, or set XDG_CACHE_HOME there"},
    ScriptFailure{
        "write",
        "the programs could not be written there ({0}): free some space, or "
        "set XDG_CACHE_HOME there to a directory on another disk"},
    ScriptFailure{
        "run",
        "the programs do not run there ({0}): if the disk is mounted noexec, "
        "set XDG_CACHE_HOME there to a directory on another disk"},
    ScriptFailure{
        "logout",
        "it kills your processes when you log out (systemd's {0}): run "
        "`loginctl enable-linger` there once, or ask its administrator to"},
    ScriptFailure{"start", "ssid does not start there: {0}"},
    ScriptFailure{
        "cluster",
        "{0}: stop it there first (`{1} leave`, or `{1} local down`)"},
    ScriptFailure{"join",
                  "ssid started there, but it and this machine cannot reach "
                  "each other ({0}): open a port for TCP and UDP between all "
                  "hosts, and pass it with --port N"},
    ScriptFailure{
        "release",
        "ssid started there, but cannot join ({0}): stop the ssid of this "
        "machine with `ssictl leave`, and run `ssictl up` again"},
    ScriptFailure{"replace",
                  "its outdated ssid keeps running, because {0}: run `ssictl "
                  "up` again later"},
    ScriptFailure{
        "kept",
        "its ssid keeps its previous options, because the new ones fail: {0}"},
    ScriptFailure{"end", "its ssid could not be stopped: {0}"},
    ScriptFailure{"purge", "the programs could not be removed: {0}"},
};

}  // namespace

std::string ExplainFailure(const Outcome& outcome) {
  if (!outcome.line) {
    return outcome.trouble.text;
  }
  const auto& rest = outcome.line->rest;
  const auto* known =
      std::ranges::find_if(kScriptFailures, [&](const auto& trouble) {
        return !rest.empty() && rest[0] == trouble.kind;
      });
  if (known == kScriptFailures.end()) {
    return "its reply is not understood by this release";
  }
  const std::string words = outcome.line->Rest(1);
  return fmt::format(fmt::runtime(known->text),
                     words.empty() ? "no reason given" : words, outcome.ssictl);
}

}  // namespace ssi::up
