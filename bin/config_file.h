// Reads the file of `ssid --config` with CLI11's TOML parser, and adds the file
// and line to errors. Used by ssid.cc.
#ifndef SSI_BIN_CONFIG_FILE_H_
#define SSI_BIN_CONFIG_FILE_H_

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text_lines.h"

namespace ssi {

// Errors are CLI11's exceptions, which ParseCommandLine() reports.
class ConfigFile final : public CLI::ConfigTOML {
 public:
  explicit ConfigFile(const CLI::App& app) : app_(app) {}

  std::vector<CLI::ConfigItem> from_config(std::istream& input) const override {
    const std::string bytes{std::istreambuf_iterator<char>(input), {}};
    const auto text = CleanText(bytes);
    if (!text) {
      throw CLI::ConfigError(Path() + ": " + text.error().message);
    }
    FindKeys(*text);
    std::istringstream written(*text);
    std::stringstream lines;
    for (std::string line; std::getline(written, line);) {
      lines << WithValueQuoted(line) << '\n';
    }
    auto parsed = CLI::ConfigTOML::from_config(lines);
    for (CLI::ConfigItem& item : parsed) {
      Check(item);
    }
    return parsed;
  }

  // Calls `parse`. If it fails for an option of the file, names the line.
  template <typename Parse>
  void ParseAndLocate(const std::vector<std::string>& arguments,
                      const Parse& parse) const {
    try {
      parse();
    } catch (const CLI::ParseError& error) {
      for (const auto& [key, lines] : lines_) {
        const std::string option = "--" + key;
        const std::string_view what = error.what();
        auto is_it = [&option](const std::string& word) {
          return word == option || word.starts_with(option + "=");
        };
        if ((what.starts_with(option + ":") || what.contains(option + " = ")) &&
            std::ranges::none_of(arguments, is_it)) {
          Reject(key, error.what());
        }
      }
      throw;
    }
  }

 private:
  [[nodiscard]] std::string Path() const {
    return app_.get_config_ptr()->as<std::string>();
  }

  [[noreturn]] void Reject(const std::string& key,
                           const std::string& why) const {
    const auto lines = lines_.find(key);
    throw CLI::ConfigError(
        lines == lines_.end()
            ? fmt::format("{}: {}", Path(), why)
            : fmt::format("{}:{}: {}", Path(), lines->second.back(), why));
  }

  // A section header counts as the key "[".
  void FindKeys(const std::string& text) const {
    std::istringstream lines(text);
    int number = 0;
    for (std::string line; std::getline(lines, line);) {
      line.erase(0, line.find_first_not_of(" \t"));
      lines_[line.starts_with('[') ? "["
                                   : line.substr(0, line.find_first_of("= \t"))]
          .push_back(++number);
    }
  }

  // The parser splits an unquoted value at blanks, which suits only lists.
  [[nodiscard]] std::string WithValueQuoted(const std::string& line) const {
    const auto equals = line.find('=');
    const auto comment = line.find('#');
    if (equals >= comment) {
      return line;
    }
    const std::string key = CLI::detail::trim_copy(line.substr(0, equals));
    const std::string value =
        CLI::detail::trim_copy(line.substr(equals + 1, comment - equals - 1));
    if (!value.contains(' ') || value.find_first_of("\"'`[") == 0 ||
        IsList(key, value)) {
      return line;
    }
    if (value.contains('"') && value.contains('\'')) {
      Reject(key, "a value with blanks cannot contain both kinds of quotes");
    }
    return fmt::format("{0}={1}{2}{1}", key, value.contains('"') ? '\'' : '"',
                       value);
  }

  static bool IsList(const std::string& key, const std::string& value) {
    if (key.starts_with("dfsa")) {  // "/a /b", but not "/my data"
      return value.contains(',') || value.contains(" /") ||
             value.contains(" \"/") || value.contains(" '/");
    }
    return key.ends_with("cpus") || key == "ends-with" || key == "join";
  }

  void Check(CLI::ConfigItem& item) const {
    if (!item.parents.empty() && lines_.contains("[")) {
      Reject("[", "sections are not used; write only lines like memory=4G");
    }
    const CLI::Option* option =
        app_.get_option_no_throw("--" + item.fullname());
    if (option == nullptr) {
      std::string dashed = item.fullname();
      std::ranges::replace(dashed, '_', '-');
      const bool is_close = app_.get_option_no_throw("--" + dashed) != nullptr;
      Reject(item.fullname(), "there is no option " + item.fullname() +
                                  (is_close ? "; write " + dashed : ""));
    }
    // The parser splits an unquoted value at commas, and the option would take
    // the last piece. Repeated lines also give several values; the last wins.
    if (option->get_multi_option_policy() == CLI::MultiOptionPolicy::TakeLast &&
        item.inputs.size() >
            std::max<std::size_t>(1, lines_[item.name].size())) {
      item.inputs = {fmt::format("{}", fmt::join(item.inputs, ","))};
    }
  }

  const CLI::App& app_;
  mutable std::map<std::string, std::vector<int>> lines_;  // by key
};

}  // namespace ssi

#endif  // SSI_BIN_CONFIG_FILE_H_
