#include "tasks/job/job_script.h"

#include <sys/stat.h>

#include <algorithm>
#include <deque>
#include <filesystem>

#include "base/files.h"
#include "fs/shared/file_stat.h"
#include "tasks/batch/shell_words.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

namespace {

constexpr std::size_t kMaxScripts = 8;
constexpr std::size_t kMaxScriptSize = std::size_t{64} << 10;
constexpr std::string_view kNameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

class WordExpander {
 public:
  explicit WordExpander(const Environment& environment)
      : environment_(environment) {}

  // Also takes note of an assignment.
  std::string Expand(std::string word) {
    if (word.starts_with("~/")) {
      word.replace(0, 1, "$HOME");
    }
    constexpr std::size_t kLongest = 4096;
    for (auto at = word.find('$'); at < kLongest; at = word.find('$', at + 1)) {
      const bool is_braced = word[at + 1] == '{';
      const std::size_t begin = at + (is_braced ? 2 : 1);
      const std::size_t end =
          std::min(word.find_first_not_of(kNameCharacters, begin), word.size());
      if (const std::string value = ValueOf(word.substr(begin, end - begin));
          !value.empty()) {
        word.replace(at, (is_braced ? word.find('}', at) + 1 : end) - at,
                     value);
        at += value.size() - 1;
      }
    }
    if (const auto sign = word.find_first_not_of(kNameCharacters);
        sign < word.size() && word[sign] == '=') {
      const std::string value = word.substr(sign + 1, kLongest);
      assigned_[word.substr(0, sign)] =
          value.starts_with("~/") ? ValueOf("HOME") + value.substr(1) : value;
    }
    return word;
  }

 private:
  [[nodiscard]] std::string ValueOf(const std::string& name) const {
    const auto found = assigned_.find(name);
    return found == assigned_.end() ? ValueIn(environment_, name)
                                    : found->second;
  }

  const Environment& environment_;
  std::map<std::string, std::string> assigned_;
};

bool IsShellCommand(const std::string& word) {
  constexpr std::array kShells = {".",   "source", "sh",  "bash",
                                  "ksh", "zsh",    "csh", "tcsh"};
  return std::ranges::contains(kShells, word.substr(word.rfind('/') + 1));
}

// Returns "" unless it is a shell script. No data file is opened.
std::string ReadShellScript(const std::string& path, bool follows_shell) {
  const auto file = StatFile(path);
  if (!file || !S_ISREG(file->mode) || file->size > kMaxScriptSize ||
      (!follows_shell && (file->mode & S_IXUSR) == 0)) {
    return "";
  }
  std::string text = ReadFile(path, kMaxScriptSize).value_or("");
  const bool is_shell = !text.starts_with("#!") ||
                        text.substr(0, text.find('\n')).contains("sh") ||
                        text.contains("\n#SBATCH");
  return is_shell && !text.contains('\0') ? text : "";
}

struct ScriptText {
  std::string name;
  std::string text;
};

// Adds the scripts that those in `found` call, in the order of the calls.
std::vector<ScriptText> FindScripts(std::vector<ScriptText> found,
                                    const Environment& environment) {
  WordExpander expander(environment);
  std::filesystem::path directory;
  int lookups_left = 64;
  for (std::size_t i = 0; i < found.size(); ++i) {
    std::string previous;
    for (const batch::ShellWord& each : batch::SplitShellWords(found[i].text)) {
      if (each.text.starts_with('-')) {
        continue;
      }
      const std::string word = expander.Expand(each.text);
      const bool follows_shell = IsShellCommand(previous);
      if (previous == "cd" && !word.contains('$')) {
        directory /= word;
      } else if ((follows_shell || word.contains('/')) &&
                 previous != "sbatch" && found.size() <= kMaxScripts &&
                 --lookups_left > 0) {
        if (auto text = ReadShellScript(directory / word, follows_shell);
            !text.empty()) {
          found.push_back(
              {(directory / word).lexically_normal(), std::move(text)});
        }
      }
      previous = word;
    }
  }
  return found;
}

JobScript ScriptFrom(std::vector<ScriptText> texts,
                     const Environment& environment) {
  constexpr std::array kPathResets = {"sh -l",   "--login", "module ", "ml ",
                                      "profile", "bashrc",  "PATH="};
  JobScript script;
  for (const ScriptText& found : FindScripts(std::move(texts), environment)) {
    if (auto options = slurm::SkimScript(found.text);
        script.file.empty() ||
        (script.options.by_name.empty() && !options.by_name.empty())) {
      script.file = found.name;
      script.options = std::move(options);
    }
    std::ranges::move(PathWords(found.text, ValueIn(environment, "HOME")),
                      std::back_inserter(script.words));
    script.may_reset_path |= std::ranges::any_of(
        kPathResets,
        [&found](const char* text) { return found.text.contains(text); });
  }
  return script;
}

}  // namespace

bool JobScript::Mentions(std::string_view word) const {
  return std::ranges::any_of(
      words, [word](const std::string& one) { return one.contains(word); });
}

JobScript ReadJobScript(const std::string& line,
                        const Environment& environment) {
  return ScriptFrom({{"", line}}, environment);
}

JobScript ReadSubmittedScript(const std::string& path, const std::string& text,
                              const std::string& arguments,
                              const Environment& environment) {
  JobScript script = ScriptFrom({{"", arguments}, {path, text}}, environment);
  script.file = path;
  return script;
}

std::set<std::string> ExpandWords(const std::vector<std::string>& words,
                                  const Environment& environment) {
  WordExpander expander(environment);
  std::set<std::string> expanded;
  for (const std::string& word : words) {
    expanded.insert(expander.Expand(word));
  }
  return expanded;
}

}  // namespace ssi::tasks
