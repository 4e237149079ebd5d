#include "node/up/node_script.h"

#include <algorithm>
#include <array>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
#include "base/utf8.h"
#include "base/version.h"
#include "node/up/daemon_options.h"
#include "proto/key_line.h"
#include "proto/version.h"

namespace ssi::up {

namespace {

constexpr std::string_view kMark = "ssi-node ";
// Increment when the input or output of `ssictl node` changes.
constexpr int kNodeVersion = 4;

constexpr std::array<std::pair<NodeLine::Word, std::string_view>, 7> kWords = {{
    {NodeLine::Word::kHello, "hello"},
    {NodeLine::Word::kPlace, "place"},
    {NodeLine::Word::kSeen, "seen"},
    {NodeLine::Word::kBusy, "busy"},
    {NodeLine::Word::kUp, "up"},
    {NodeLine::Word::kEnded, "ended"},
    {NodeLine::Word::kFailed, "failed"},
}};

// The script avoids characters that are special inside single quotes: "!" and
// newline (csh), backslash (fish), and the single quote itself. `ssi_key` is
// unset first, because an inherited variable would remain exported.
constexpr std::string_view kBegin =
    "umask 077; set -f; unset ssi_key; n=${SLURMD_NODENAME:-$(uname -n)}; "
    "say() { echo \"ssi-node $n $*\"; }; "
    "fail() { say failed \"$@\"; exit 1; }; "
    "c=${XDG_CACHE_HOME:-$HOME/.cache}/ssi/programs; ";

constexpr std::string_view kPurge =
    "m=$(rm -rf \"$c\" \"${c%/*}/releases\" 2>&1) || fail purge $m; say ended";

// {0}: programs, {1}: their version.
constexpr std::string_view kFind =
    "m=\"$(uname -s) $(uname -m)\"; "
    "[ \"$m\" = \"Linux x86_64\" ] || fail machine $m; "
    "d=$c/{0}; p=missing; "
    "if [ -x \"$d/ssictl\" ]; then p=ready; "
    "else e=$(command -v ssictl) && "
    "[ \"$(\"$e\" node version 2>/dev/null)\" = \"{1}\" ] && "
    "d=${{e%/*}} && p=ready; fi; "
    "say hello $p $(uname -r) "
    "${{SLURM_LAUNCH_NODE_IPADDR:-$SSH_CONNECTION}}; "
    "read -r ssi_key options || exit 1; ";

// Unpacks into a temporary directory next to the final one, so that the final
// one is always complete, even with concurrent installs.
constexpr std::string_view kReceive =
    "if [ $p = missing ]; then t=$c/new-$n-$$; clean() { rm -rf \"$t\"; }; "
    "m=$(mkdir -p \"$t\" 2>&1) || fail folder $m; trap clean EXIT; "
    "m=$( { cat >\"$t/ssictl\"; } 2>&1) || fail write $m; "
    "chmod 700 \"$t/ssictl\"; "
    "m=$(\"$t/ssictl\" node unpack \"$t\" \"$d\" 2>&1) || fail run $m; fi; ";

std::string_view TaskText(NodeScript::Task task) {
  switch (task) {
    case NodeScript::Task::kStart:
      return "echo $ssi_key | \"$d/ssictl\" node start $options";
    case NodeScript::Task::kStartForeground:
      return "[ $p = ready ] && "
             "exec \"$d/ssictl\" node start --foreground $options";
    case NodeScript::Task::kInstall:
      return "say ended";
    case NodeScript::Task::kEnd:
      return "\"$d/ssictl\" node end $options";
    case NodeScript::Task::kPurge:
      return kPurge;
  }
  return "";
}

std::string JoinedWords(const std::vector<std::string>& words) {
  return fmt::format("{}", fmt::join(words, " "));
}

}  // namespace

std::string ProgramsVersion() {
  return fmt::format("{}/{}/{}", SSI_VERSION, proto::kVersion, kNodeVersion);
}

std::string ScriptText(const NodeScript& script) {
  std::string text(kBegin);
  if (script.task != NodeScript::Task::kPurge) {
    text += fmt::format(kFind, script.programs, ProgramsVersion());
    if (script.task != NodeScript::Task::kStartForeground) {
      text += kReceive;
    }
  }
  text += TaskText(script.task);
  return text;
}

std::string ScriptCommand(const NodeScript& script) {
  return "exec sh -c '" + ScriptText(script) + "'";
}

std::string FirstLine(const proto::Key& key,
                      const std::vector<std::string>& options) {
  std::string line = proto::KeyLine(key);
  line.back() = ' ';
  return line + FirstLine(options).substr(2);
}

std::string FirstLine(const std::vector<std::string>& options) {
  std::vector<std::string> words;
  std::ranges::transform(options, std::back_inserter(words), EncodeWord);
  return "- " + JoinedWords(words) + "\n";
}

std::string NodeLine::Rest(std::size_t from) const {
  std::string text;
  for (std::size_t i = from; i < rest.size(); ++i) {
    text += (text.empty() ? "" : " ") + rest[i];
  }
  return text;
}

std::optional<NodeLine> ParseNodeLine(std::string_view line) {
  // A shell profile may have printed an unterminated line before the marker.
  auto at = line.find(kMark);
  if (at == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string text =
      ValidUtf8(Printable(line.substr(at + kMark.size()), ' '));
  std::istringstream words(text);
  NodeLine found;
  std::string word;
  words >> found.host >> word;
  const auto* known = std::ranges::find(
      kWords, word, &std::pair<NodeLine::Word, std::string_view>::second);
  if (known == kWords.end()) {
    return std::nullopt;
  }
  found.word = known->first;
  while (words >> word) {
    found.rest.push_back(word);
  }
  return found;
}

std::string FormatNodeLine(const NodeLine& line) {
  const auto* known = std::ranges::find(
      kWords, line.word, &std::pair<NodeLine::Word, std::string_view>::first);
  return fmt::format("{}{} {}{}{}", kMark, line.host, known->second,
                     line.rest.empty() ? "" : " ", JoinedWords(line.rest));
}

}  // namespace ssi::up
