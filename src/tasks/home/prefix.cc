#include "tasks/home/prefix.h"

#include <algorithm>
#include <array>

#include "base/files.h"
#include "tasks/batch/shell_words.h"

namespace ssi::tasks {

namespace {

bool IsMake(const std::string& program) {
  const std::string name = program.substr(program.rfind('/') + 1);
  return name == "make" || name == "gmake";
}

bool PrecedesCommand(const batch::ShellWord& word) {
  constexpr std::array kKeywords = {"do", "then", "else", "if",   "{",
                                    "!",  "exec", "env",  "time", "nice"};
  return word.text.contains('=') || std::ranges::contains(kKeywords, word.text);
}

}  // namespace

std::string DescriptorArgument(const std::vector<std::string>& command) {
  for (const std::string& word : command) {
    for (const std::string_view directory : {"/dev/fd/", "/proc/self/fd/"}) {
      const auto at = word.find(directory);
      if (at != std::string::npos && !word.contains(' ') &&
          ParseNumber<int>(word.substr(at + directory.size())) > 2) {
        return word;
      }
    }
  }
  return "";
}

bool RunsMake(const std::vector<std::string>& command) {
  if (!command.front().ends_with("sh")) {
    return IsMake(command.front());
  }
  bool at_command = true;
  for (const batch::ShellWord& word : batch::SplitShellWords(command.back())) {
    // A continued line leaves its newline in the word.
    const auto begin = word.text.find_first_not_of('\n');
    if (begin == std::string::npos) {
      continue;
    }
    if (at_command && !word.text.contains('=') &&
        IsMake(word.text.substr(begin))) {
      return true;
    }
    at_command = word.is_operator
                     ? word.text.find_first_of("<>") == std::string::npos
                     : at_command && PrecedesCommand(word);
  }
  return false;
}

}  // namespace ssi::tasks
