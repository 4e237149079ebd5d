#include "node/up/daemon_options.h"

#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/format.h>

#include "base/files.h"

namespace ssi::up {

namespace {

constexpr std::string_view kWhiteSpace = " \t\n\r\v\f";

bool IsLoginOption(const std::string& word) {
  return word == "--login-node" || word == "--no-login-node";
}

bool TakesNextWord(const std::string& word) {
  constexpr auto kFlags = std::to_array<std::string_view>(
      {"--weak-sandbox", "--accept-jobs", "--no-accept-jobs", "--discover",
       "--foreground", "--no-guests", "--no-balance", "--adopt", "--login-node",
       "--no-login-node"});
  return word.starts_with('-') && !word.contains('=') &&
         !std::ranges::contains(kFlags, word);
}

std::vector<std::string> SplitOutsideQuotes(const std::string& text) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : text) {
    if (c == quote || (quote == 0 && (c == '"' || c == '\''))) {
      quote = quote == 0 ? c : '\0';
    } else if (quote == 0 && kWhiteSpace.contains(c)) {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  std::erase(words, "");
  return words;
}

}  // namespace

std::vector<std::string> DaemonArguments(const std::string& text) {
  std::vector<std::string> arguments;
  bool is_value = false;
  for (const std::string& word : SplitOutsideQuotes(text)) {
    arguments.push_back(word.starts_with('-') || is_value ? word : "--" + word);
    is_value = TakesNextWord(word);
  }
  return arguments;
}

std::vector<std::string> ClusterWideOptions(
    const std::vector<std::string>& options) {
  constexpr auto kClusterWide = std::to_array<std::string_view>(
      {"--dfsa", "--dfsa-static", "--grace", "--no-balance", "--accept-jobs",
       "--no-accept-jobs", "--discover", "--join"});
  std::vector<std::string> selected;
  bool is_selected = false;
  for (const std::string& word : options) {
    if (word.starts_with("--")) {
      is_selected =
          std::ranges::contains(kClusterWide, word.substr(0, word.find('=')));
    }
    if (is_selected) {
      selected.push_back(word);
    }
  }
  return selected;
}

std::string LoginOptionOf(const std::vector<std::string>& options) {
  const auto found = std::ranges::find_if(options, IsLoginOption);
  return found == options.end() ? "" : *found;
}

std::vector<std::string> WithLoginOption(std::vector<std::string> options,
                                         const std::string& login) {
  std::erase_if(options, IsLoginOption);
  if (!login.empty()) {
    options.push_back(login);
  }
  return options;
}

std::vector<std::string> WithoutConfigFile(std::vector<std::string> options) {
  std::vector<std::string> rest;
  for (std::size_t i = 0; i < options.size(); ++i) {
    if (options[i] == "--config" && i + 1 < options.size()) {
      ++i;
    } else if (!options[i].starts_with("--config=")) {
      rest.push_back(std::move(options[i]));
    }
  }
  return rest;
}

std::vector<std::string> WithUserOptionsOf(
    const std::vector<std::string>& running,
    std::vector<std::string> generated) {
  // In every release the generated arguments end with these, in this order.
  auto at = std::ranges::find(running, "--listen");
  for (const std::string name :
       {"--listen", "--accept-jobs", "--join", "--max-guests"}) {
    if (at != running.end() && *at == name &&
        std::ranges::contains(generated, name)) {
      std::ranges::advance(at, TakesNextWord(name) ? 2 : 1, running.end());
    }
  }
  generated.insert(generated.end(), at, running.end());
  return generated;
}

std::string EncodeWord(const std::string& argument) {
  std::string word;
  for (const char c : argument) {
    word += c == '%' || kWhiteSpace.contains(c)
                ? fmt::format("%{:02X}", static_cast<int>(c))
                : std::string(1, c);
  }
  return word;
}

// Other sequences stay as they are, because release 0.1 stored "%" unencoded.
std::string DecodeWord(std::string word) {
  for (auto at = word.find('%');
       at != std::string::npos && at + 2 < word.size();
       at = word.find('%', at + 1)) {
    const char c = static_cast<char>(
        ParseNumber<int>(word.substr(at + 1, 2), 16).value_or(0));
    if (c == '%' || kWhiteSpace.contains(c)) {
      word.replace(at, 3, 1, c);
    }
  }
  return word;
}

}  // namespace ssi::up
