#include "node/monitor/tables.h"

#include <algorithm>
#include <map>
#include <string>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/files.h"
#include "base/printable.h"
#include "base/text_format.h"
#include "proto/states.h"

namespace ssi::monitor {

namespace {

// Keyed by column title.
using Cells = std::map<std::string, Piece>;

Line RowOf(const std::vector<Column>& columns, const Cells& cells,
           std::size_t width, bool chosen) {
  Line line;
  std::size_t used = 0;
  for (const auto& column : columns) {
    auto cell = cells.find(column.title);
    Piece piece = cell == cells.end() ? Piece() : cell->second;
    std::size_t cut = std::min(column.width, width - std::min(width, used));
    piece.text = Fit(Printable(piece.text), cut, column.right);
    used += column.width + 1;
    if (used <= width) {
      piece.text += ' ';
    }
    piece.style = chosen ? Style::kChosen : piece.style;
    line.push_back(std::move(piece));
  }
  if (used < width) {
    line.push_back({std::string(width - used, ' '),
                    chosen ? Style::kChosen : Style::kPlain});
  }
  return line;
}

Line HeadingOf(const std::vector<Column>& columns, std::size_t width) {
  Cells cells;
  for (const auto& column : columns) {
    cells[column.title] = {column.title, Style::kHeading};
  }
  Line line = RowOf(columns, cells, width, false);
  for (auto& piece : line) {
    piece.style = Style::kHeading;
  }
  return line;
}

// Returns the length of the longest node name, clamped.
std::size_t NameWidth(const Model& model) {
  std::size_t longest = 5;  // "PLACE"
  for (const auto& node : model.nodes.nodes()) {
    longest = std::max(longest, node.info().name().size());
  }
  return std::min<std::size_t>(longest, 12);
}

Style StyleOf(double used) {
  return used > 0.95 ? Style::kBad : used > 0.75 ? Style::kBusy : Style::kGood;
}

// Returns the state followed by the switches, as in "up owner,stay".
std::string StateOf(const wire::NodeStatus& node) {
  std::string text = node.state();
  for (const auto& name : node.switches()) {
    if (name != node.state()) {
      text += (text == node.state() ? " " : ",") + name;
    }
  }
  return text;
}

// The bars get the width that the other columns leave.
std::vector<Column> NodeColumns(const Model& model, std::size_t width) {
  constexpr std::size_t kFigures = 11 + 4 + 6 + 5 + 6 + 7;  // with gaps
  constexpr std::size_t kMinBarWidth = 12;
  constexpr std::size_t kMaxBarWidth = 32;
  std::size_t others = NameWidth(model) + kFigures;
  std::size_t bar =
      std::clamp(width > others ? (width - others) / 2 : kMinBarWidth,
                 kMinBarWidth, kMaxBarWidth);
  return FitColumns({{"NODE", NameWidth(model), false, 0},
                     {"STATE", 11, false, 1},
                     {"CPUS", 4, true, 6},
                     {"LOAD", bar, false, 2},
                     {"MEMORY", bar, false, 3},
                     {"GUESTS", 6, true, 4},
                     {"SPEED", 5, true, 7},
                     {"AGE", 6, true, 5}},
                    width);
}

Cells CellsOf(const wire::NodeStatus& node, std::size_t bar) {
  const auto& load = node.load();
  Cells cells;
  cells["NODE"] = {node.info().name(), Style::kPlain};
  cells["STATE"] = {StateOf(node), GetState(node) == NodeState::kUp
                                       ? Style::kPlain
                                       : Style::kBad};
  if (GetState(node) == NodeState::kDown ||
      GetState(node) == NodeState::kNeverUp) {
    return cells;  // its last figures are stale
  }
  double cpus = std::max(1, node.info().cpus_size());
  double owner = std::min(load.owner(), load.runnable());
  cells["CPUS"] = {std::to_string(node.info().cpus_size())};
  cells["LOAD"] = {
      fmt::format("{} {:>5.2f}",
                  Bar(owner / cpus, (load.runnable() - owner) / cpus, bar - 6),
                  load.runnable()),
      StyleOf(load.runnable() / cpus - 0.1)};
  auto total = static_cast<double>(node.info().memory_total());
  double used =
      total > 0
          ? std::max(0.0, 1 - static_cast<double>(load.memory_free()) / total)
          : 0;
  cells["MEMORY"] = {
      fmt::format("{} {:>3.0f}%", Bar(0, used, bar - 5), used * 100),
      StyleOf(std::max(used, load.memory_pressure()))};
  cells["GUESTS"] = {std::to_string(load.guests())};
  cells["SPEED"] = {load.speed() > 0 ? fmt::format("{:.2f}", load.speed())
                                     : "-"};
  cells["AGE"] = {FormatDuration(InNanos(node.age()))};
  return cells;
}

std::vector<Column> ProcessColumns(const Model& model, std::size_t width) {
  constexpr std::size_t kMinCommandWidth = 12;
  std::size_t names = NameWidth(model);
  // The numbers and states of direct tasks can be longer.
  std::size_t pids = 7;
  std::size_t states = 6;
  for (const auto& process : model.processes.processes()) {
    pids = std::max(pids, std::to_string(process.pid()).size());
    states = std::max(states, process.state().size());
  }
  auto columns = FitColumns({{"PID", pids, true, 0},
                             {"HOME", names, false, 4},
                             {"PLACE", names, false, 0},
                             {"STATE", states, false, 3},
                             {"CPU%", 5, true, 1},
                             {"MEMORY", 9, true, 2},
                             {"CALLS/S", 7, true, 5},
                             {"HOPS", 4, true, 6},
                             {"COMMAND", kMinCommandWidth, false, 0}},
                            width);
  std::size_t used = 0;
  for (const auto& column : columns) {
    used += column.width + 1;
  }
  columns.back().width += width > used - 1 ? width - (used - 1) : 0;
  return columns;
}

Cells CellsOf(const wire::ProcessStatus& process) {
  bool away = process.where() != process.home();
  Cells cells;
  cells["PID"] = {std::to_string(process.pid())};
  cells["HOME"] = {process.home()};
  cells["PLACE"] = {process.where().empty() ? "-" : process.where(),
                    away ? Style::kBusy : Style::kPlain};
  cells["STATE"] = {process.guest() ? "guest"
                    : process.steered() &&
                            GetState(process) != ProcessState::kMoving
                        ? "locked"
                        : process.state()};
  cells["CPU%"] = {fmt::format("{:.1f}", process.cpu() * 100)};
  cells["MEMORY"] = {process.memory() > 0 ? FormatSize(process.memory()) : "-"};
  cells["CALLS/S"] = {fmt::format("{:.0f}", process.calls_per_second())};
  cells["HOPS"] = {std::to_string(process.hops())};
  cells["COMMAND"] = {process.command()};
  return cells;
}

}  // namespace

Table NodesTable(const Model& model, std::size_t width) {
  auto columns = NodeColumns(model, width);
  auto load = std::ranges::find(columns, "LOAD", &Column::title);
  std::size_t bar = load == columns.end() ? 12 : load->width;
  bool choosing = model.mode == Mode::kNodes || model.mode == Mode::kMove;
  Table table;
  table.heading = HeadingOf(columns, width);
  for (const auto& node : model.nodes.nodes()) {
    bool chosen = choosing && node.info().name() == model.chosen_node;
    if (chosen) {
      table.chosen = table.rows.size();
    }
    Line row = RowOf(columns, CellsOf(node, bar), width, chosen);
    if (!node.reason().empty() && GetState(node) != NodeState::kUp) {
      // Show the reason in place of the missing figures.
      std::string text =
          Fit(PlainText(row), NameWidth(model) + 13) + Printable(node.reason());
      row = {{Fit(text, width), chosen ? Style::kChosen : Style::kBad}};
    }
    table.rows.push_back(std::move(row));
  }
  return table;
}

Table ProcessesTable(const Model& model, std::size_t width) {
  auto columns = ProcessColumns(model, width);
  Table table;
  table.heading = HeadingOf(columns, width);
  const auto* chosen = SelectedProcess(model);
  for (const auto* process : Listed(model)) {
    bool is_chosen = process == chosen && model.mode != Mode::kNodes;
    if (process == chosen) {
      table.chosen = table.rows.size();
    }
    table.rows.push_back(RowOf(columns, CellsOf(*process), width, is_chosen));
  }
  if (table.rows.empty()) {
    table.rows.push_back(
        {{Fit(model.filter.empty() ? model.all ? "  no jobs on any node"
                                               : "  no jobs here, and no guests"
                                   : "  no process matches the filter",
              width),
          Style::kDim}});
  }
  return table;
}

}  // namespace ssi::monitor
