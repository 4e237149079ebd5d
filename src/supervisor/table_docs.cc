#include "supervisor/table_docs.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "supervisor/call_table.h"
#include "supervisor/option_args.h"
#include "supervisor/table_labels.h"

namespace ssi::supervisor {

namespace {

std::string ClassText(CallClass call_class, ComesHome comes_home) {
  if (comes_home == ComesHome::kNot) {
    return std::string(NameOf(call_class));
  }
  return fmt::format("{} ({})", NameOf(call_class), NameOf(comes_home));
}

// Returns text like "MSG_ZEROCOPY: come home (permanent), the kernel sends
// ...". Rules that differ only in their condition share one entry.
std::string RulesText(const CallRow& row) {
  std::string text;
  std::string before;
  for (const ArgRule& rule : row.rules) {
    std::string_view condition = ConditionOf(row, rule);
    std::string fate = ClassText(rule.call_class, rule.comes_home);
    if (condition.empty()) {
      condition = rule.note;
    } else if (!rule.note.empty()) {
      fate += fmt::format(", {}", rule.note);
    }
    if (text.ends_with(fmt::format("{}: {}", condition, fate))) {
      continue;
    }
    if (fate == before) {
      text.insert(text.size() - fate.size() - 2,
                  fmt::format(", {}", condition));
    } else {
      text +=
          fmt::format("{}{}: {}", text.empty() ? "" : "; ", condition, fate);
    }
    before = fate;
  }
  return text;
}

std::string Difference(const CallRow& row) {
  std::string text(row.note);
  auto add = [&text](const std::string& more) {
    text += more.empty() || text.empty() ? more : "; " + more;
  };
  if (row.name == "ioctl" || row.name == "prctl") {
    add("the others are listed below");
  } else {
    add(RulesText(row));
  }
  for (const DocSection& more : AllDocSections()) {
    if (std::ranges::contains(more.calls, row.name)) {
      add(fmt::format("[{}](semantics.md#{})", more.heading,
                      AnchorOf(more.heading)));
    }
  }
  return text;
}

std::string OptionTable(std::string_view title,
                        const std::vector<OptionLine>& lines) {
  std::string text = fmt::format(
      "\n## {}\n\n| number | name | class | what differs "
      "|\n|---|---|---|---|\n",
      title);
  for (const OptionLine& line : lines) {
    text += fmt::format("| {:#x} | {} | {} | {} |\n", line.number, line.name,
                        ClassText(line.call_class, line.comes_home), line.note);
  }
  return text;
}

}  // namespace

std::string RenderTable() {
  std::string text =
      "| number | name | class | files | what differs away |\n"
      "|---|---|---|---|---|\n";
  for (const CallRow& row : AllCalls()) {
    text += fmt::format("| {} | {} | {} | {} | {} |\n", row.nr, row.name,
                        ClassText(row.call_class, row.comes_home),
                        NameOf(row.files), Difference(row));
  }
  text += OptionTable("ioctl requests", KnownIoctls());
  text += OptionTable("prctl options", KnownPrctls());
  return text;
}

}  // namespace ssi::supervisor
