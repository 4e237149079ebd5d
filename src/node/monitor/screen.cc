#include "node/monitor/screen.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/printable.h"
#include "node/monitor/tables.h"
#include "proto/pool_text.h"
#include "proto/states.h"

namespace ssi::monitor {

namespace {

// Lines taken by the title, two headings and the message line.
constexpr std::size_t kFixedLines = 4;

struct Layout {
  std::size_t nodes = 0;  // lines of each list
  std::size_t processes = 0;
};

// Returns at most `most` lines about direct tasks and workers.
std::vector<std::string> FooterTexts(const Model& model, std::size_t most) {
  std::vector<std::string> texts;
  if (model.direct.batches > 0) {
    texts.push_back("direct tasks: " + model.direct.Text());
  }
  for (const auto& pool : model.nodes.pools()) {
    texts.push_back(proto::PoolSummary(pool));
    for (const auto& worker : pool.workers()) {
      texts.push_back("  " + proto::WorkerSummary(worker));
    }
  }
  if (texts.size() > most) {
    texts.resize(most);
    if (most > 2) {
      texts.back() = "  (ssictl workers lists the rest)";
    }
  }
  return texts;
}

// Splits the screen between the lists. If both do not fit, the nodes get at
// most half, unless their list has the focus.
Layout Divide(const Model& model, std::size_t height) {
  const std::size_t fixed = kFixedLines + FooterTexts(model, height / 3).size();
  std::size_t room = height > fixed ? height - fixed : 0;
  auto nodes = static_cast<std::size_t>(model.nodes.nodes_size());
  std::size_t processes = Listed(model).size();
  std::size_t least = room / 2;
  if (model.mode == Mode::kNodes || model.mode == Mode::kMove) {
    least = room - std::min<std::size_t>(room, 3);
  }
  Layout layout;
  layout.nodes = std::min(
      nodes, std::max(least, room - std::min(room, std::max<std::size_t>(
                                                       processes, 1))));
  layout.processes = room - std::min(room, layout.nodes);
  return layout;
}

std::string Title(const Model& model) {
  const auto& nodes = model.nodes.nodes();
  int up = 0;
  for (const auto& node : nodes) {
    up += GetState(node) == NodeState::kUp ? 1 : 0;
  }
  int away = 0;
  int guests = 0;
  for (const auto& process : model.processes.processes()) {
    guests += process.guest() ? 1 : 0;
    away += !process.guest() && !process.where().empty() &&
                    process.where() != process.home()
                ? 1
                : 0;
  }
  std::string text = fmt::format(
      "ssimon on {}: {} of {} nodes up; {}processes: {}, away {}, guests {}",
      nodes.empty() ? "?" : nodes[0].info().name(), up, nodes.size(),
      model.all ? "all " : "", model.processes.processes_size() - guests, away,
      guests);
  if (!model.filter.empty()) {
    text += "; filter \"" + model.filter + "\"";
  }
  return text;
}

Line TitleLine(const Model& model, std::size_t width) {
  if (model.trouble.empty()) {
    return {{Fit(Title(model), width), Style::kPlain}};
  }
  return {{Fit(Printable(model.trouble), width), Style::kBad}};
}

Line BottomLine(const Model& model, std::size_t width) {
  std::string text =
      "? help  q quit  m move  h home  b bring all  l/u lock  s sort: " +
      std::string(NameOf(model.order)) + "  / filter";
  Style style = Style::kDim;
  if (model.mode == Mode::kFilter) {
    text = "filter: " + model.filter + "_";
    style = Style::kChosen;
  } else if (model.mode == Mode::kMove) {
    text = fmt::format(
        "move {} to {}  (arrows or name, Enter moves, Esc cancels)",
        SelectedProcess(model) == nullptr ? 0 : SelectedProcess(model)->pid(),
        model.chosen_node);
    style = Style::kChosen;
  } else if (!model.message.empty()) {
    text = model.message;
    style = Style::kPlain;
  }
  return {{Fit(Printable(text), width), style}};
}

// Returns the first row of the page that contains row `at`. A page has `room`
// rows.
std::size_t FirstOfPage(std::size_t at, std::size_t room) {
  return room == 0 ? 0 : at / room * room;
}

// Appends the page of `lines` that contains row `at`.
void AddPage(std::vector<Line>& screen, std::vector<Line> lines, std::size_t at,
             std::size_t room) {
  const std::size_t first = FirstOfPage(at, room);
  for (std::size_t i = first; i < first + room; ++i) {
    screen.push_back(i < lines.size() ? std::move(lines[i]) : Line());
  }
}

std::vector<Line> Help(std::size_t width, std::size_t height) {
  std::vector<Line> lines;
  for (const char* text : {
           "ssimon: the nodes of the cluster, this node's processes and guests",
           "",
           "  arrows, PgUp, PgDn, Home, End   select a process",
           "  Tab      switch between processes and nodes",
           "  m        move the process: choose a node, Enter",
           "  mouse    the same: click on the process, then on the node",
           "  h        bring it home",
           "  b        bring all home; they stay until ssictl nolstay",
           "  l  u     lock it where it is; let the balancer move it again",
           "  a        show the processes of all nodes, or of this node only",
           "  s        sort by CPU, memory, calls, hops, place, pid",
           "  /        filter processes by text; Esc clears the filter",
           "  q        quit",
           "",
           "  LOAD     runnable threads; a full bar is one per CPU",
           "           # the owner's threads, | jobs and guests",
           "  MEMORY   in use",
           "  SPEED    relative CPU speed; 1 is the reference",
           "  AGE      time since the node's last report",
           "  CALLS/S  system calls forwarded to the home node",
           "",
           "Press any key to return.",
       }) {
    lines.push_back({{Fit(text, width), Style::kPlain}});
  }
  lines.resize(height);
  return lines;
}

}  // namespace

std::size_t PageOf(const Model& model, std::size_t height) {
  auto layout = Divide(model, height);
  return std::max<std::size_t>(
      1, model.mode == Mode::kNodes ? layout.nodes : layout.processes);
}

std::vector<Line> Render(const Model& model, std::size_t width,
                         std::size_t height) {
  if (model.mode == Mode::kHelp) {
    return Help(width, height);
  }
  Layout layout = Divide(model, height);
  std::vector<Line> screen = {TitleLine(model, width)};
  Table nodes = NodesTable(model, width);
  screen.push_back(std::move(nodes.heading));
  AddPage(screen, std::move(nodes.rows), nodes.chosen, layout.nodes);
  Table processes = ProcessesTable(model, width);
  screen.push_back(std::move(processes.heading));
  AddPage(screen, std::move(processes.rows), processes.chosen,
          layout.processes);
  for (const std::string& text : FooterTexts(model, height / 3)) {
    screen.push_back({{Fit(Printable(text), width), Style::kPlain}});
  }
  screen.resize(std::max<std::size_t>(height, 1) - 1);
  screen.push_back(BottomLine(model, width));
  return screen;
}

ScreenItem ItemAt(const Model& model, std::size_t width, std::size_t height,
                  std::size_t line) {
  constexpr std::size_t kFirstNode = 2;  // below title and heading
  const Layout layout = Divide(model, height);
  const std::size_t first_process = kFirstNode + layout.nodes + 1;
  if (model.mode == Mode::kHelp) {
    return {};
  }
  if (line >= kFirstNode && line < kFirstNode + layout.nodes) {
    const std::size_t index =
        FirstOfPage(NodesTable(model, width).chosen, layout.nodes) + line -
        kFirstNode;
    return std::cmp_less(index, model.nodes.nodes_size())
               ? ScreenItem{ScreenItem::Kind::kNode, index}
               : ScreenItem();
  }
  if (line >= first_process && line < first_process + layout.processes) {
    const std::size_t index =
        FirstOfPage(ProcessesTable(model, width).chosen, layout.processes) +
        line - first_process;
    return index < Listed(model).size()
               ? ScreenItem{ScreenItem::Kind::kProcess, index}
               : ScreenItem();
  }
  return {};
}

std::string RenderAll(const Model& model, std::size_t width) {
  std::string text = PlainText(TitleLine(model, width)) + "\n";
  for (const Table& table :
       {NodesTable(model, width), ProcessesTable(model, width)}) {
    text += PlainText(table.heading) + "\n";
    for (const auto& row : table.rows) {
      text += PlainText(row) + "\n";
    }
  }
  for (const std::string& line : FooterTexts(model, SIZE_MAX)) {
    text += Printable(line) + "\n";
  }
  return text;
}

}  // namespace ssi::monitor
