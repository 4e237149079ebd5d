#include "ssirun_arguments.h"

#include <algorithm>
#include <set>

#include "base/exit_status.h"
#include "command_line.h"

namespace ssi {

namespace {

// Adds the long names of the options in `word`. Returns whether the next word
// is the last one's value: as in `--on n2` and `-vr n2`, but not in `--on=n2`
// and `-vrn2`.
bool ReadOptionNames(const CLI::App& app, const std::string& word,
                     std::set<std::string>& names) {
  const auto takes_value = [&](const std::string& name) {
    const auto* option = app.get_option_no_throw(name);
    if (option == nullptr) {
      return false;
    }
    names.insert(option->get_name());
    return option->get_items_expected_min() > 0;
  };
  if (word.starts_with("--")) {
    return takes_value(word.substr(0, word.find('='))) && !word.contains('=');
  }
  for (std::size_t i = 1; i < word.size(); ++i) {
    if (takes_value({'-', word[i]})) {
      return i + 1 == word.size();
    }
  }
  return false;
}

}  // namespace

SplitWords SplitArguments(const CLI::App& app,
                          const std::vector<std::string>& words) {
  SplitWords split;
  auto& [own, rest, names] = split;
  auto word = words.begin();
  for (; word != words.end() && *word != "--"; ++word) {
    if (word->size() > 1 && word->starts_with('-')) {
      own.push_back(*word);
      if (ReadOptionNames(app, *word, names) && word + 1 != words.end()) {
        own.push_back(*++word);
      }
    } else if (rest.empty() &&
               (names.contains("--queue") || names.contains("--jobs"))) {
      rest.push_back(*word);
    } else {
      break;
    }
  }
  rest.insert(rest.end(),
              word != words.end() && *word == "--" ? word + 1 : word,
              words.end());
  return split;
}

std::optional<int> ParseArguments(CLI::App& app,
                                  const std::vector<std::string>& words,
                                  std::vector<std::string>& command) {
  auto [own, rest, names] = SplitArguments(app, words);
  // The positional is required, unless CMD is saved or already running.
  if (!rest.empty()) {
    own.push_back(rest.front());
  } else if (names.contains("--restart") || names.contains("--adopt")) {
    own.emplace_back();
  }
  std::ranges::reverse(own);  // CLI11 wants reverse order
  const auto ends = ParseCommandLine(
      app, [&app, &options = own] { app.parse(options); }, kOwnFailure);
  command = std::move(rest);
  return ends;
}

}  // namespace ssi
