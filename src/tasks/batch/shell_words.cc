#include "tasks/batch/shell_words.h"

#include <algorithm>

namespace ssi::batch {

namespace {

constexpr std::string_view kBlanks = " \t\r\n";
constexpr std::string_view kOperatorCharacters = ";&|<>()`";

std::size_t OperatorLength(std::string_view text) {
  for (const std::string_view known : {"&>>", "<<<", "&&", "||", ">>", "<<",
                                       ">&", "<&", "&>", "|&", ">|", ";;"}) {
    if (text.starts_with(known)) {
      return known.size();
    }
  }
  return 1;
}

std::string TakeWord(std::string_view& text) {
  std::string word;
  for (char quote = 0; !text.empty(); text.remove_prefix(1)) {
    const char c = text.front();
    if (c == '\\' && quote != '\'' && text.size() > 1) {
      text.remove_prefix(1);
      word += text.front();
    } else if (quote != 0 && c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote == 0 &&
               (kBlanks.contains(c) || kOperatorCharacters.contains(c))) {
      break;
    } else {
      word += c;
    }
  }
  return word;
}

}  // namespace

std::vector<ShellWord> SplitShellWords(std::string_view line) {
  std::vector<ShellWord> words;
  while (!line.empty()) {
    if (line.front() == '#') {
      line.remove_prefix(std::min(line.find('\n'), line.size()));
    } else if (kBlanks.contains(line.front())) {
      line.remove_prefix(1);
    } else if (kOperatorCharacters.contains(line.front())) {
      words.push_back(
          {std::string(line.substr(0, OperatorLength(line))), true});
      line.remove_prefix(words.back().text.size());
    } else {
      words.push_back({TakeWord(line), false});
    }
  }
  return words;
}

}  // namespace ssi::batch
