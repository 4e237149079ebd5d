#include "node/control/printing.h"

#include <time.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/util/json_util.h>

#include "base/files.h"
#include "base/printable.h"
#include "base/shell_quote.h"
#include "base/text_format.h"
#include "base/this_machine.h"
#include "node/membership/reachable_address.h"
#include "node/membership/self.h"
#include "node/options.h"
#include "proto/protobuf_versions.h"
#include "proto/slow_file_text.h"
#include "proto/states.h"

namespace ssi {

namespace {

using Row = std::vector<std::string>;

// Pads each column but the last to its widest cell.
std::string Table(const std::vector<Row>& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], row[i].size());
    }
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string cell = Printable(row[i]);
      line +=
          i + 1 < row.size() ? fmt::format("{:<{}}  ", cell, widths[i]) : cell;
    }
    text += line + "\n";
  }
  return text;
}

const std::string kHead = "    ";

// Returns the display name of a process, job or batch.
template <typename Listed>
std::string NameOf(const Listed& listed, Names names) {
  return names == Names::kOfThisNode
             ? std::to_string(listed.pid())
             : fmt::format("{}@{}", listed.pid(), listed.home());
}

std::string ReservationText(unsigned cpus, std::uint64_t memory) {
  return fmt::format("{} CPU{}{}", cpus, cpus == 1 ? "" : "s",
                     memory == 0 ? "" : " and " + FormatSize(memory));
}

std::string DirectBatchText(const wire::DirectBatch& batch) {
  std::string text = fmt::format("direct, {} for each task",
                                 ReservationText(batch.cpus(), batch.memory()));
  if (!batch.checkpoints().empty()) {
    text += fmt::format("; {} saved in {}", batch.saved(), batch.checkpoints());
  }
  if (!batch.waits_for().empty()) {
    text += fmt::format("; {} waiting: {}", batch.ready(), batch.waits_for());
  }
  return text;
}

std::string DirectTaskText(const wire::ProcessStatus& process) {
  const wire::DirectTask& task = process.direct();
  return fmt::format(
      "{} of ssirun {} on {}; reserves {}",
      task.line() == 0 ? "the command" : fmt::format("line {}", task.line()),
      task.batch(), process.home(),
      ReservationText(task.cpus(), task.memory()));
}

// A direct task that waits is on no node.
std::string OnNodeText(const wire::ProcessStatus& process) {
  return process.where().empty() ? "" : " on " + process.where();
}

// Returns an empty string if there are no batches.
std::string BatchesTable(const wire::JobsResponse& jobs, Names names) {
  if (jobs.batches().empty()) {
    return "";
  }
  std::vector<Row> rows = {
      {"BATCH", "HOME", "LINES", "DONE", "FAILED", "RUNNING", "FILE"}};
  std::string details;
  for (const auto& batch : jobs.batches()) {
    if (batch.has_direct()) {
      details += fmt::format("{}: {}\n", NameOf(batch, names),
                             DirectBatchText(batch.direct()));
    }
    rows.push_back(
        {NameOf(batch, names), batch.home(),
         fmt::format("{}{}", batch.lines(), batch.all_known() ? "" : "+"),
         std::to_string(batch.done()), std::to_string(batch.failed()),
         std::to_string(batch.running()),
         batch.name() == "-" ? "(standard input)" : batch.name()});
  }
  return "\n" + Table(rows) + details;
}

std::string StateOf(const wire::ProcessStatus& process) {
  return process.guest() ? "guest" : process.state();
}

// "read 12, write 3": the most frequent first, and how many are left out.
std::string MostFrequent(
    const google::protobuf::RepeatedPtrField<wire::CallStats>& calls) {
  std::vector<wire::CallStats> sorted(calls.begin(), calls.end());
  std::stable_sort(
      sorted.begin(), sorted.end(),
      [](const auto& a, const auto& b) { return a.count() > b.count(); });
  constexpr std::size_t kMaxListed = 12;
  std::string text;
  for (std::size_t i = 0; i < std::min(sorted.size(), kMaxListed); ++i) {
    text += fmt::format("{}{} {}", i == 0 ? "" : ", ", sorted[i].name(),
                        sorted[i].count());
  }
  return sorted.size() > kMaxListed
             ? text + fmt::format(", {} others", sorted.size() - kMaxListed)
             : text;
}

std::string FreezeText(const wire::FreezeStats& freeze) {
  return fmt::format(
      "downtime {:.1f} ms last, {:.1f} min, {:.1f} median, {:.1f} max, {:.1f} "
      "total",
      freeze.last_ms(), freeze.min_ms(), freeze.median_ms(), freeze.max_ms(),
      freeze.total_ms());
}

std::string CallsText(const wire::ProcessStats& stats) {
  std::uint64_t trapped = 0;
  std::uint64_t answered = 0;
  for (const auto& sum : stats.classes()) {
    trapped += sum.count();
    answered += sum.answered_there();
  }
  if (trapped == 0) {
    return "";
  }
  std::string text =
      WrapText("    system calls: ",
               fmt::format("{} needed the home node, {} handled remotely",
                           trapped - answered, answered));
  if (stats.home_calls_size() > 0) {
    text += WrapText("    forwarded: ", MostFrequent(stats.home_calls()));
  }
  text += proto::SlowFilesText(stats.slow_files(), "    slow: ");
  for (const auto& call : stats.came_home()) {
    text += WrapText(
        "    returned home for: ",
        fmt::format("{} {}: {}", call.name(), call.count(), call.reason()));
  }
  return text;
}

std::string StatsText(const wire::ProcessStatus& process) {
  const auto& stats = process.stats();
  std::string cpu;
  for (const auto& node : stats.cpu()) {
    cpu += fmt::format("{}{} {:.2f} s user {:.2f} s system",
                       cpu.empty() ? "" : ", ", node.node(), node.user(),
                       node.system());
  }
  std::string text = WrapText("    CPU: ", cpu);
  if (stats.freeze().count() > 0) {
    text += WrapText(kHead, fmt::format("{} migration{}, {}", process.hops(),
                                        process.hops() == 1 ? "" : "s",
                                        FreezeText(stats.freeze())));
  }
  return text + CallsText(stats);
}

}  // namespace

namespace {

std::string AsJson(const google::protobuf::Message& message, bool whitespace) {
  const auto options = proto::JsonOptions(whitespace);
  std::string text;
  (void)google::protobuf::util::MessageToJsonString(message, &text, options);
  return text;
}

}  // namespace

std::string AsJson(const google::protobuf::Message& message) {
  return AsJson(message, true);
}

std::string ClockTime(double seconds) {
  auto time = static_cast<time_t>(seconds);
  std::tm parts{};
  ::localtime_r(&time, &parts);
  std::array<char, 32> text{};
  (void)std::strftime(text.data(), text.size(), "%F %T", &parts);
  return fmt::format(
      "{}.{:03}", text.data(),
      static_cast<int>((seconds - static_cast<double>(time)) * 1000));
}

std::string AsJsonLine(const google::protobuf::Message& message) {
  return AsJson(message, false) + "\n";
}

std::string EventsText(const wire::EventsResponse& events) {
  std::string text;
  for (const auto& event : events.events()) {
    text += fmt::format("{}  {} is {}: {}", ClockTime(event.time()),
                        event.node(), event.state(), event.reason());
    text += event.by() == event.node()
                ? "\n"
                : fmt::format(" (reported by {})\n", event.by());
  }
  return text;
}

std::string NodesTable(const wire::NodesResponse& nodes) {
  std::vector<Row> rows = {{"NODE", "STATE", "ADDRESS", "CPUS", "LOAD",
                            "MEMORY", "FREE", "GUESTS", "JOBS", "AGE",
                            "SWITCHES", "VERSION", "KERNEL", "SANDBOX"}};
  for (const auto& node : nodes.nodes()) {
    const auto& info = node.info();
    const auto& load = node.load();
    std::string state = node.state();
    if (!node.reason().empty()) {
      state += " (" + node.reason() + ")";
    }
    std::string switches = fmt::format("{}", fmt::join(node.switches(), ","));
    rows.push_back(
        {info.name(), state,
         Reachable(info.address(), rows.size() == 1 ? HostName() : info.name()),
         std::to_string(info.cpus_size()),
         fmt::format("{:.2f}", load.runnable()),
         FormatSize(info.memory_total()), FormatSize(load.memory_free()),
         std::to_string(load.guests()), std::to_string(load.jobs()),
         fmt::format("{:.0f}s", node.age()), switches, info.version(),
         info.kernel(), info.sandbox()});
  }
  return Table(rows);
}

std::string ProcessesTable(const wire::ProcessesResponse& processes,
                           Names names) {
  std::vector<Row> rows = {{"PID", "HOME", "WHERE", "STATE", "HOPS", "CALLS",
                            "CAME-HOME", "CPU-HOME", "CPU-AWAY", "COMMAND"}};
  std::string under_way;
  for (const auto& process : processes.processes()) {
    if (GetState(process) == ProcessState::kMoving && !process.last().empty()) {
      under_way +=
          fmt::format("{}: {}\n", NameOf(process, names), process.last());
    }
    rows.push_back(
        {NameOf(process, names), process.home(),
         process.where().empty() ? "-" : process.where(), StateOf(process),
         std::to_string(process.hops()), std::to_string(process.home_calls()),
         std::to_string(process.came_home()),
         fmt::format("{:.2f}s", process.cpu_home()),
         fmt::format("{:.2f}s", process.cpu_away()), process.command()});
  }
  return Table(rows) + under_way;
}

std::string JobsTable(const wire::JobsResponse& jobs, Names names) {
  std::vector<Row> rows = {{"PID", "HOME", "WHERE", "PROCESSES", "AWAY",
                            "SINCE", "CHECKPOINT", "COMMAND"}};
  std::string advice;
  // Omit the milliseconds.
  auto time = [](double at) {
    return ClockTime(at).substr(0, 19);
  };
  for (const auto& job : jobs.jobs()) {
    const auto& kept = job.checkpoints();
    std::string newest = "-";
    if (kept.newest() > 0) {
      newest = fmt::format("{}/{} of {}", kept.folder(), kept.newest(),
                           time(kept.taken_at()));
    } else if (!kept.folder().empty()) {
      newest = "none yet";
    }
    if (!kept.failure().empty()) {
      newest += " (the last attempt failed)";
    }
    if (job.is_replica()) {
      rows.push_back({"-", job.home() + (job.home_is_up() ? "" : " (down)"),
                      "-", "-", "-", time(job.started_at()), newest,
                      job.command()});
      if (!job.home_is_up()) {
        advice += fmt::format(
            "{} is down: `ssirun --restart {}` resumes its job here; make sure "
            "that it no longer runs there\n",
            job.home(), ShellQuote(kept.folder()));
      }
      continue;
    }
    if (job.waiting() > 0) {
      advice += fmt::format("{}: {} waiting for a CPU\n", NameOf(job, names),
                            job.waiting());
    }
    if (kept.replicas_size() > 0) {
      newest += fmt::format(", also on {}", fmt::join(kept.replicas(), ", "));
    }
    rows.push_back({NameOf(job, names), job.home(),
                    job.where().empty() ? job.home() : job.where(),
                    std::to_string(job.processes()), std::to_string(job.away()),
                    time(job.started_at()), newest, job.command()});
  }
  return Table(rows) + advice + BatchesTable(jobs, names);
}

std::string ProcessesText(const wire::ProcessesResponse& processes,
                          Names names) {
  std::string text;
  for (const auto& process : processes.processes()) {
    text += WrapText(NameOf(process, names) + "  ", process.command());
    text +=
        WrapText(kHead, fmt::format("{}{}, home {}, job {}", StateOf(process),
                                    OnNodeText(process), process.home(),
                                    process.job().substr(0, 8)));
    if (process.guest()) {
      text += WrapText(kHead, fmt::format("CPU: {} {:.2f} s", process.where(),
                                          process.cpu_away()));
      continue;
    }
    if (process.has_direct()) {
      text += WrapText(kHead, DirectTaskText(process));
      text += WrapText(
          kHead, fmt::format("CPU: {:.2f} s, memory: {}", process.cpu_away(),
                             FormatSize(process.memory())));
    } else {
      text += process.has_stats()
                  ? StatsText(process)
                  : WrapText(kHead, "(too many processes to show details)");
    }
    if (!process.last().empty()) {
      text += WrapText("    last: ", process.last());
    }
  }
  return text;
}

namespace {

// "n2 1.24 (1.00 of a CPU), n1 2.31 (0.50 of a CPU), n3 closed: it is full"
std::string CostsText(const wire::Decision& decision) {
  std::string text;
  for (const auto& node : decision.nodes()) {
    text += text.empty() ? "" : ", ";
    text += node.closed().empty()
                ? fmt::format("{} {:.2f} ({:.2f} of a CPU)", node.node(),
                              node.cost(), node.speed())
                : fmt::format("{} unavailable: {}", node.node(), node.closed());
  }
  return text;
}

// Formats the per-node obstacles. The caller prints those common to all nodes.
std::string PlacesText(const wire::WhyResponse& why) {
  std::string closed;
  std::map<std::string, std::string> noted;  // the nodes of each note
  for (const auto& place : why.places()) {
    if (!place.closed().empty()) {
      closed += (closed.empty() ? "" : "; ") + place.closed();
    } else if (!place.note().empty()) {
      std::string& nodes = noted[place.note()];
      nodes += (nodes.empty() ? "" : ", ") + place.node();
    }
  }
  std::string text = closed.empty() || !why.cantmove().empty()
                         ? ""
                         : WrapText("  except: ", closed);
  for (const auto& [note, nodes] : noted) {
    text += WrapText("  ", fmt::format("{}: {}", nodes, note));
  }
  return text;
}

std::string ExpectationText(const wire::Expectation& expected) {
  std::string source =
      expected.runs() == 0
          ? "as much as it has used so far"
          : fmt::format(
                "the median of {} of this job's runs of {} that got "
                "this far",
                expected.runs(), expected.program());
  return WrapText("", fmt::format("expected to use {:.2g} s of a CPU: {}",
                                  expected.seconds(), source));
}

std::string DecisionsText(const wire::WhyResponse& why) {
  std::string text = why.decisions().empty() ? "" : "balancer decisions:\n";
  for (const auto& decision : why.decisions()) {
    std::string times = decision.times() > 1
                            ? fmt::format(" ({} times)", decision.times())
                            : "";
    text += fmt::format("{}  {}{}\n", ClockTime(decision.time()),
                        decision.text(), times);
    if (!decision.nodes().empty()) {
      text += WrapText("    costs: ", CostsText(decision));
    }
  }
  return text;
}

}  // namespace

std::string WhyText(const wire::WhyResponse& why) {
  const auto& process = why.process();
  std::string text =
      fmt::format("{} {} ({}): {}{}, {} migration{}\n",
                  process.has_direct() ? "task" : "process", process.pid(),
                  process.command(), process.state(), OnNodeText(process),
                  process.hops(), process.hops() == 1 ? "" : "s");
  if (process.has_direct()) {
    text += DirectTaskText(process) + "\n";
    const bool is_in_history = !why.history().empty() &&
                               why.history().rbegin()->text() == process.last();
    text +=
        process.last().empty() || is_in_history ? "" : process.last() + "\n";
  } else if (GetState(process) == ProcessState::kWaiting) {
    text += "its job holds it until a CPU is free (see ssictl nodes)\n";
  } else if (process.steered()) {
    text += "it is pinned there (ssictl unlock hands it to the balancer)\n";
  } else if (!why.unattended().empty()) {
    text += fmt::format(
        "the balancer leaves it alone: {} (ssictl unlock changes that)\n",
        why.unattended());
  } else if (!why.decisions().empty()) {
    text += WrapText("balancer: ", why.decisions().rbegin()->text());
  }
  text += why.cantmove().empty()
              ? std::string("can move now\n")
              : fmt::format("cannot move now: {}\n", why.cantmove());
  text += PlacesText(why);
  text += proto::SlowFilesText(why.slow_files(), "slow: ");
  for (const auto& entry : why.history()) {
    text += fmt::format("{}  {}\n", ClockTime(entry.time()), entry.text());
  }
  return text;
}

std::string BalancerText(const wire::WhyResponse& why) {
  return (why.has_expectation() ? ExpectationText(why.expectation()) : "") +
         DecisionsText(why);
}

}  // namespace ssi
