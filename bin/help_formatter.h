// Formats --help for CLI11: grouped, wrapped to 80 columns, and without the
// parser's annotations. Used by ssirun, ssid, ssictl and ssimon.
// share/completion.bash parses the result.
#ifndef SSI_BIN_HELP_FORMATTER_H_
#define SSI_BIN_HELP_FORMATTER_H_

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/text_format.h"

namespace ssi {

struct HelpGroup {
  std::string title;
  std::vector<std::string> names;  // long options and subcommands, in order
};

// The layout of a program's top-level help. Entries in no group come last.
struct HelpPage {
  std::string usage;  // generated if empty
  std::vector<HelpGroup> groups;
  std::vector<std::string> examples;
};

class HelpFormatter : public CLI::FormatterBase {
 public:
  // Call before adding subcommands, which inherit the formatter.
  static void Install(CLI::App& app, HelpPage page) {
    app.formatter(std::make_shared<HelpFormatter>(std::move(page)));
  }

  explicit HelpFormatter(HelpPage page) : page_(std::move(page)) {}

  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode /*mode*/) const override {
    const HelpPage page = app->get_parent() == nullptr ? page_ : HelpPage{};
    std::string text =
        "Usage: " + (page.usage.empty() ? name + Synopsis(*app) : page.usage) +
        "\n\n" + WrapText("", app->get_description());
    std::vector<Entry> entries = EntriesOf(*app);
    for (const auto& group : page.groups) {
      std::string rows;
      for (const auto& member : group.names) {
        rows += Extract(entries, &Entry::name, member);
      }
      text += Section(group.title, rows);
    }
    if (page.usage.empty()) {
      text += Section("Arguments", Extract(entries, &Entry::kind, "argument"));
    }
    text += Section("Commands", Extract(entries, &Entry::kind, "command"));
    text += Section(page.groups.empty() ? "Options" : "Other options",
                    Extract(entries, &Entry::kind, "option"));
    std::string examples;
    for (const auto& example : page.examples) {
      examples += "  $ " + example + "\n";
    }
    text += Section("Examples", examples);
    return app->get_footer().empty()
               ? text
               : text + "\n" + WrapText("", app->get_footer());
  }

 private:
  struct Entry {
    std::string kind;
    std::string name;
    std::string row;
  };

  static std::string Section(const std::string& title,
                             const std::string& rows) {
    return rows.empty() ? "" : "\n" + title + ":\n" + rows;
  }

  static std::string Row(const std::string& label, std::size_t column,
                         const std::string& text) {
    std::string head = "  " + label + "  ";
    head.resize(std::max(head.size(), column), ' ');
    return WrapText(head, text);
  }

  // Removes the entries whose `field` equals `value`, and returns their rows.
  static std::string Extract(std::vector<Entry>& entries,
                             std::string Entry::*field,
                             const std::string& value) {
    std::string rows;
    for (auto& entry : entries) {
      rows += entry.*field == value ? std::exchange(entry.row, "") : "";
    }
    return rows;
  }

  static Entry EntryOf(const CLI::Option& option) {
    constexpr std::size_t kColumn = 27;
    const std::string name = option.get_name();
    std::string text = option.get_description();
    if (option.get_positional()) {
      return {"argument", name, Row(name, kColumn, text)};
    }
    const auto& letters = option.get_snames();
    std::string label =
        (letters.empty() ? "    " : "-" + letters[0] + ", ") + name;
    if (option.get_items_expected_max() > 0) {
      // CLI11 appends its validators' descriptions after a colon.
      const std::string type = option.get_type_name();
      label += " " + type.substr(0, type.find(':', type.starts_with('[')
                                                       ? type.find(']')
                                                       : 0));
      const std::string value = option.get_default_str();
      text += value.empty() ? "" : " (default " + value + ")";
    }
    return {"option", name, Row(label, kColumn, text)};
  }

  static std::vector<const CLI::App*> CommandsOf(const CLI::App& app) {
    return app.get_subcommands(
        [](const CLI::App* command) { return !command->get_group().empty(); });
  }

  static std::vector<Entry> EntriesOf(const CLI::App& app) {
    constexpr std::size_t kColumn = 14;
    std::vector<Entry> entries;
    for (const auto* option : app.get_options()) {
      if (!option->get_group().empty()) {  // otherwise it is hidden
        entries.push_back(EntryOf(*option));
      }
    }
    for (const auto* command : CommandsOf(app)) {
      // The list shows only the first sentence.
      const std::string text = command->get_description();
      entries.push_back(
          {"command", command->get_name(),
           Row(command->get_name(), kColumn, text.substr(0, text.find(". ")))});
    }
    return entries;
  }

  static std::string Synopsis(const CLI::App& app) {
    std::string text = CommandsOf(app).empty() ? " [OPTIONS]" : " COMMAND ...";
    for (const auto* option : app.get_options()) {
      if (option->get_positional()) {
        const std::string word =
            option->get_name() +
            (option->get_items_expected_max() > 1 ? "..." : "");
        text += option->get_required() ? " " + word : " [" + word + "]";
      }
    }
    return text;
  }

  HelpPage page_;
};

}  // namespace ssi

#endif  // SSI_BIN_HELP_FORMATTER_H_
