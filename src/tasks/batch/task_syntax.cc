#include "tasks/batch/task_syntax.h"

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "tasks/batch/shell_words.h"

namespace ssi::batch {

namespace {

using Words = std::vector<ShellWord>;
using SimpleCommand = std::vector<std::string_view>;

std::string_view Unindented(std::string_view line) {
  return line.substr(std::min(line.find_first_not_of(" \t\r"), line.size()));
}

bool IsOneOf(std::string_view word,
             std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}

std::string_view LeadingName(std::string_view text) {
  return text.substr(
      0,
      text.find_first_not_of(
          "abcdefghijklmnopqrstuvwxyz_ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"));
}

bool IsAssignment(std::string_view word) {
  const std::size_t name = LeadingName(word).size();
  return name > 0 && (word.substr(name).starts_with('=') ||
                      word.substr(name).starts_with("+="));
}

bool IsConnective(const ShellWord& word) {
  return word.is_operator && IsOneOf(word.text, {"&&", "||", "|", "|&"});
}

// Omits substitutions. A subshell is the command "(".
std::vector<SimpleCommand> CommandsOf(const Words& words) {
  std::vector<SimpleCommand> commands(1);
  int depth = 0;
  bool in_backquotes = false;
  for (const ShellWord& word : words) {
    const std::string_view symbol =
        word.is_operator ? std::string_view(word.text) : "";
    if (symbol == "(" || symbol == "`") {
      if (commands.back().empty()) {
        commands.back().emplace_back("(");
      }
      depth += static_cast<int>(symbol == "(");
      in_backquotes ^= symbol == "`";
    } else if (symbol == ")") {
      depth = std::max(depth - 1, 0);
    } else if (depth > 0 || in_backquotes) {
      continue;
    } else if (IsConnective(word) || symbol == ";" || symbol == "&") {
      commands.emplace_back();
    } else {
      commands.back().emplace_back(word.text);
    }
  }
  std::erase(commands, SimpleCommand());
  return commands;
}

bool OnlyChangesShell(const SimpleCommand& command) {
  const std::string_view name = command[0];
  const std::string_view first = command.size() > 1 ? command[1] : "";
  if (name == "source" || name == ".") {
    // With arguments or redirections, the script is probably the task.
    return command.size() == 2 || first.ends_with("activate");
  }
  if (IsOneOf(name, {"module", "conda", "mamba", "micromamba", "spack"})) {
    return IsOneOf(first, {"load", "add", "unload", "purge", "use", "swap",
                           "switch", "restore", "activate", "deactivate"});
  }
  if (IsOneOf(name, {"export", "set", "unset", "declare", "readonly", "alias",
                     "shopt", "umask", "trap", "ml"})) {
    return !IsOneOf(first, {"", ">", ">>", "-p"});
  }
  if (name == "ulimit") {
    return command.size() == 3;
  }
  return IsOneOf(name, {"cd", "pushd", "popd"}) ||
         std::ranges::all_of(command, IsAssignment);
}

bool IsOnlySetup(const std::vector<SimpleCommand>& commands) {
  return OnlyChangesShell(commands[0]) &&
         std::ranges::all_of(commands, [](const SimpleCommand& command) {
           return OnlyChangesShell(command) || command[0] == "exit";
         });
}

bool IsOnlyFunction(const Words& words) {
  return words.size() > 3 && words.back().text == "}" &&
         std::ranges::count(words, ShellWord{"{", false}) == 1 &&
         (words[0].text == "function" ||
          (words[1].text == "(" && words[2].text == ")"));
}

bool IsFragment(std::string_view line,
                const std::vector<SimpleCommand>& commands) {
  const auto is_unclosed = [line](const SimpleCommand& command) {
    return (IsOneOf(command[0], {"for", "while", "until"}) &&
            !line.contains("done") && !line.contains("; }")) ||
           (command[0] == "case" && !line.contains("esac")) ||
           (command[0] == "if" && !line.contains("fi"));
  };
  const SimpleCommand& last = commands.back();
  return IsOneOf(commands[0][0],
                 {"do", "done", "then", "else", "elif", "fi", "esac", "}"}) ||
         (last.size() == 1 && IsOneOf(last[0], {"do", "then", "{"})) ||
         line.ends_with(") {") || line.ends_with("){") ||
         std::ranges::any_of(commands, is_unclosed);
}

bool IsContinued(std::string_view line, const Words& words) {
  const std::size_t backslashes =
      line.size() - (line.find_last_not_of('\\') + 1);
  return IsConnective(words.front()) || IsConnective(words.back()) ||
         (backslashes % 2 == 1 && words.back().text.ends_with('\\'));
}

// `text` follows a dollar sign. Returns "" unless it names a variable by which
// another tool numbers its tasks, and which would be empty here.
std::string UnsetTaskVariable(std::string_view line, std::string_view text) {
  const bool braced = text.starts_with('{');
  text.remove_prefix(braced ? 1 : 0);
  const std::string name(LeadingName(text));
  text.remove_prefix(name.size());
  text.remove_prefix(text.starts_with(':') ? 1 : 0);
  const bool has_default = braced && text.find_first_of("-=+") == 0;
  const bool foreign =
      name.starts_with("LAUNCHER_") || name.starts_with("DISBATCH_") ||
      name.starts_with("SLURM_ARRAY_") ||
      IsOneOf(name, {"SLURM_PROCID", "PBS_ARRAYID", "PBS_ARRAY_INDEX",
                     "SGE_TASK_ID", "LSB_JOBINDEX", "PARALLEL_SEQ",
                     "PARALLEL_JOBSLOT", "HQ_TASK_ID", "HQ_ENTRY"});
  const bool unset = foreign && !has_default && !line.contains(name + "=") &&
                     !line.contains("for " + name) &&
                     std::getenv(name.c_str()) == nullptr;
  return unset ? name : "";
}

std::optional<std::string> VariableWarning(std::string_view line) {
  char quote = 0;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    if (c == quote) {
      quote = 0;
    } else if (quote == '\'') {
      continue;
    } else if (c == '\\') {
      ++at;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote == 0 && c == '#' && line.substr(0, at).ends_with(' ')) {
      break;
    } else if (c == '$') {
      const std::string name = UnsetTaskVariable(line, line.substr(at + 1));
      if (!name.empty()) {
        return "$" + name + " is not set; write its value into each line";
      }
    }
  }
  return std::nullopt;
}

}  // namespace

Barrier BarrierOf(std::string_view line) {
  line = Unindented(line);
  if (line.starts_with("#DISBATCH")) {
    const Words words = SplitShellWords(line.substr(1));
    if (words.size() < 2 || words[1].text != "BARRIER") {
      return Barrier::kNone;
    }
    return words.size() > 2 && words[2].text == "CHECK" ? Barrier::kCheck
                                                        : Barrier::kWait;
  }
  if (!line.starts_with("wait")) {
    return Barrier::kNone;
  }
  Words words = SplitShellWords(line);
  std::erase(words, ShellWord{";", true});
  return words.size() == 1 && words[0].text == "wait" ? Barrier::kWait
                                                      : Barrier::kNone;
}

std::string BarrierText(Barrier barrier) {
  return barrier == Barrier::kCheck ? "#DISBATCH BARRIER CHECK" : "wait";
}

bool IsBlankOrComment(std::string_view line) {
  line = Unindented(line);
  return line.empty() || line.starts_with('#');
}

std::string_view WithoutTrailingBlanks(std::string_view line) {
  const std::size_t end = line.find_last_not_of(" \t") + 1;
  return line.substr(0, line.substr(0, end).ends_with('\\') ? end + 1 : end);
}

std::optional<std::string> WarningFor(std::string_view line) {
  if (Unindented(line).starts_with("#DISBATCH")) {
    return "this directive of disBatch is ignored; only PREFIX, SUFFIX, REPEAT "
           "and BARRIER are supported";
  }
  const Words words = SplitShellWords(line);
  const std::vector<SimpleCommand> commands = CommandsOf(words);
  if (commands.empty()) {
    return std::nullopt;
  }
  if (IsContinued(line, words) || IsFragment(line, commands)) {
    return "this is only part of a command, and each line runs by itself; join "
           "the parts in one line";
  }
  if (line.contains("<<") && !line.contains("((") &&
      std::ranges::contains(words, ShellWord{"<<", true})) {
    return "the lines of a here-document run as tasks; put them in a file";
  }
  if (commands[0][0] == "wait") {
    return "this waits for no other line; only `wait` alone is a barrier";
  }
  if (IsOnlySetup(commands) || IsOnlyFunction(words)) {
    const std::string what = IsAssignment(words[0].text)
                                 ? "an assignment"
                                 : "`" + words[0].text + "`";
    return what +
           " does not affect other lines, which have their own shells; put it "
           "before ssirun, or into each line";
  }
  return VariableWarning(line);
}

std::optional<std::string> WarningLimit::Admit(const std::string& warning) {
  constexpr std::size_t kMaxOfKind = 3;
  constexpr std::size_t kMaxInAll = 20;
  if (admitted_ == kMaxInAll || ++seen_[warning] > kMaxOfKind) {
    return std::nullopt;
  }
  if (++admitted_ == kMaxInAll) {
    return warning + " (further warnings are omitted)";
  }
  return seen_[warning] == kMaxOfKind
             ? warning + " (further such lines are not reported)"
             : warning;
}

}  // namespace ssi::batch
