#include "tasks/accounting/report.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <vector>

#include <fmt/ranges.h>

#include "base/clock.h"
#include "base/files.h"
#include "base/printable.h"
#include "base/text_format.h"
#include "tasks/accounting/states.h"

namespace ssi::accounting {

namespace {

std::string Seconds(double seconds) {
  return seconds <= 0 ? "-" : FormatDuration(InNanos(seconds));
}

std::string Ago(double time, double now) {
  return time == 0
             ? "-"
             : FormatDuration(InNanos(std::max(0.0, now - time))) + " ago";
}

std::string OrDash(const std::string& text) {
  return text.empty() ? "-" : text;
}

std::string Headline(const Batch& batch, double now) {
  const std::string what =
      batch.id().empty()
          ? fmt::format("{} in {}", batch.name(), batch.directory())
          : fmt::format("{} {}", batch.id(), batch.name());
  return Printable(
      fmt::format("{}: {}{}", what, CountsText(batch.counts()),
                  GetState(batch) == BatchState::kActive
                      ? ""
                      : fmt::format("; {} {}", batch.state(),
                                    Ago(batch.updated_at(), now))));
}

std::string Advice(const Batch& batch) {
  const bool is_job = !batch.id().empty();
  if (GetState(batch) == (is_job ? BatchState::kEnded : BatchState::kStopped) &&
      !batch.resume_command().empty()) {
    return "continue with: " + batch.resume_command();
  }
  if (!batch.warning().empty()) {
    return "warning: " + batch.warning();
  }
  if (!batch.waits_for().empty()) {
    return "waits for " + batch.waits_for();
  }
  return batch.counts().failed() > 0
             ? "`ssictl tasks --state failed` has the causes"
             : "";
}

using TaskRow = std::array<std::string, 11>;

TaskRow RowOf(const Task& task, double now) {
  const bool has_cause =
      !task.cause().empty() && GetState(task) != TaskState::kWaiting;
  return {
      OrDash(task.id()),
      task.state(),
      OrDash(task.node()),
      Seconds(task.run_seconds()),
      Seconds(task.cpu_seconds()),
      task.peak_memory() == 0 ? "-" : FormatSize(task.peak_memory()),
      Ago(task.checkpointed_at(), now),
      std::to_string(task.starts()),
      Seconds(task.time_limit()),
      Seconds(HasEnded(GetState(task))
                  ? 0
                  : task.time_limit() - task.run_seconds()),
      Printable(has_cause ? fmt::format("{} ({})", task.name(), task.cause())
                          : task.name())};
}

// An element that has never started.
bool IsFoldable(const Task& task) {
  return GetState(task) == TaskState::kWaiting && task.starts() == 0 &&
         task.id().contains('_');
}

// Folds neighbours as squeue does, into 12_[3-99].
void ForEachRow(const PackedBatch& batch, double now, Folding folding,
                const std::function<void(const TaskRow&)>& visit) {
  TaskRow first;
  std::string last;
  std::size_t count = 0;
  const auto flush = [&] {
    if (count > 1) {
      first[0].insert(first[0].find('_') + 1, "[");
      first[0] += fmt::format("-{}]", last.substr(last.find('_') + 1));
      first.back() += fmt::format(" ({} elements)", count);
    }
    if (std::exchange(count, 0) > 0) {
      visit(first);
    }
  };
  batch.ForEach([&](const Task& task) {
    if (folding == Folding::kNone || !IsFoldable(task)) {
      flush();
      visit(RowOf(task, now));
    } else if (last = task.id(); ++count == 1) {
      first = RowOf(task, now);
    }
  });
  flush();
}

std::string CostText(const Task& task) {
  constexpr double kHour = 3600;
  if (task.allocated_cpu_seconds() <= 0) {
    return "";
  }
  return fmt::format(
      "in all runs: {:.3f} CPU hours allocated, {:.3f} used ({:.0f} %); "
      "allocations {}, waiting {}, saving and resuming {}\n",
      task.allocated_cpu_seconds() / kHour, task.cpu_seconds() / kHour,
      100 * task.cpu_seconds() / task.allocated_cpu_seconds(),
      Seconds(task.allocated_seconds()), Seconds(task.waiting_seconds()),
      Seconds(task.saving_seconds()));
}

std::string UsageText(const Task& task) {
  std::string text;
  if (task.starts() > 0) {
    const TaskRow row = RowOf(task, 0);
    text += fmt::format("run time {}, CPU time {}, peak memory {}, starts {}\n",
                        row[3], row[4], row[5], row[7]);
  }
  text += CostText(task);
  if (task.disk_bytes() > 0) {
    text +=
        fmt::format("its checkpoints take {}\n", FormatSize(task.disk_bytes()));
  }
  return text;
}

}  // namespace

std::string CountsText(const Counts& counts) {
  std::vector<std::string> parts;
  for (const auto& [count, word] : {std::pair(counts.done(), "done"),
                                    {counts.failed(), "failed"},
                                    {counts.cancelled(), "cancelled"},
                                    {counts.running(), "running"},
                                    {counts.saved(), "saved"},
                                    {counts.waiting(), "waiting"},
                                    {counts.stopped(), "unfinished"}}) {
    if (count > 0) {
      parts.push_back(fmt::format("{} {}", count, word));
    }
  }
  return parts.empty() ? "no tasks" : fmt::to_string(fmt::join(parts, ", "));
}

std::string StatusText(const Batches& batches, double now) {
  constexpr int kShownOfEachState = 5;
  std::map<std::string, int> seen;
  Counts sum;
  std::string text;
  int omitted = 0;
  for (const Batch& batch : batches.batches() | std::views::reverse) {
    const Counts& counts = batch.counts();
    const bool has_begun = GetState(batch) == BatchState::kActive &&
                           counts.running() + counts.saved() > 0;
    // Newer jobs must not hide a warning.
    const std::string kind = !has_begun                ? batch.state()
                             : batch.warning().empty() ? "begun"
                                                       : "warned";
    if (++seen[kind] <= kShownOfEachState) {
      const std::string advice = Printable(Advice(batch));
      text.insert(
          0, fmt::format(
                 "{:12}{}\n{}",
                 batch.id().empty() ? "batch:" : "job:", Headline(batch, now),
                 advice.empty() ? "" : fmt::format("{:14}{}\n", "", advice)));
      continue;
    }
    ++omitted;
    sum.set_done(sum.done() + counts.done());
    sum.set_failed(sum.failed() + counts.failed());
    sum.set_cancelled(sum.cancelled() + counts.cancelled());
    sum.set_running(sum.running() + counts.running());
    sum.set_saved(sum.saved() + counts.saved());
    sum.set_waiting(sum.waiting() + counts.waiting());
    sum.set_stopped(sum.stopped() + counts.stopped());
  }
  return omitted == 0
             ? text
             : fmt::format("{}{:12}{} (see ssictl tasks)\n", text,
                           fmt::format("{} more:", omitted), CountsText(sum));
}

void WriteTasksTable(const std::vector<PackedBatch>& batches, double now,
                     Folding folding,
                     const std::function<void(const std::string&)>& write) {
  const auto for_each_row = [&](const auto& visit) {
    visit(TaskRow{"ID", "STATE", "NODE", "TIME", "CPU", "MEMORY", "CHECKPOINT",
                  "STARTS", "LIMIT", "LEFT", "NAME"});
    for (const PackedBatch& batch : batches) {
      ForEachRow(batch, now, folding, visit);
    }
  };
  std::array<std::size_t, std::tuple_size_v<TaskRow> - 1> widths{};
  for_each_row([&widths](const TaskRow& row) {
    std::ranges::transform(widths, row, widths.begin(),
                           [](std::size_t width, const std::string& cell) {
                             return std::max(width, cell.size());
                           });
  });
  for_each_row([&](const TaskRow& row) {
    std::string line;
    for (std::size_t i = 0; i < widths.size(); ++i) {
      line += fmt::format("{:{}}  ", row.at(i), widths.at(i));
    }
    write(line + row.back() + "\n");
  });
}

std::string ExplainTask(const Batch& batch, const Task& task, double now) {
  std::string text = Printable(
      fmt::format("{} {} ({}): {}{}{}", batch.id().empty() ? "task" : "job",
                  task.id(), task.name(), task.state(),
                  task.cause().empty() ? "" : ": ", task.cause()));
  text += task.id() == batch.id()
              ? "\n"
              : fmt::format("\nin {} {}\n",
                            batch.id().empty() ? "the batch" : "the array",
                            Headline(batch, now));
  text += UsageText(task);
  if (!task.save_failure().empty()) {
    text += Printable("its saves keep failing: " + task.save_failure()) + "\n";
  }
  for (const Event& event : task.events()) {
    text +=
        fmt::format("  {:>11}  {}{}{}\n", Ago(event.time(), now), event.kind(),
                    event.node().empty() ? "" : " on ", event.node());
  }
  for (const std::string& message : batch.messages()) {
    text += Printable(message) + "\n";
  }
  return text;
}

std::string ExplainArray(const PackedBatch& array, std::uint64_t disk_bytes,
                         double now) {
  constexpr std::size_t kMaxCauses = 10;
  struct Group {
    std::size_t count = 0;
    std::string first;
  };
  std::map<std::string, Group> causes;
  Task sum;
  array.ForEach([&](const Task& task) {
    sum.set_run_seconds(sum.run_seconds() + task.run_seconds());
    sum.set_cpu_seconds(sum.cpu_seconds() + task.cpu_seconds());
    sum.set_peak_memory(std::max(sum.peak_memory(), task.peak_memory()));
    sum.set_starts(sum.starts() + task.starts());
    sum.set_allocated_cpu_seconds(sum.allocated_cpu_seconds() +
                                  task.allocated_cpu_seconds());
    sum.set_allocated_seconds(sum.allocated_seconds() +
                              task.allocated_seconds());
    sum.set_waiting_seconds(sum.waiting_seconds() + task.waiting_seconds());
    sum.set_saving_seconds(sum.saving_seconds() + task.saving_seconds());
    const std::string cause =
        !HasEnded(GetState(task)) && !task.save_failure().empty()
            ? "its saves keep failing: " + task.save_failure()
            : task.cause();
    if (!cause.empty()) {
      ++causes.try_emplace(task.state() + ": " + cause, 0, task.id())
            .first->second.count;
    }
  });
  sum.set_disk_bytes(disk_bytes);
  std::string text = fmt::format("array {}\n{}", Headline(array.summary(), now),
                                 UsageText(sum));
  auto groups =
      std::vector<std::pair<std::string, Group>>(std::from_range, causes);
  std::ranges::stable_sort(groups, std::greater(), [](const auto& entry) {
    return entry.second.count;
  });
  for (const auto& [cause, group] : groups | std::views::take(kMaxCauses)) {
    text +=
        Printable(fmt::format("  {} {} ({}{})", group.count, cause,
                              group.count > 1 ? "first " : "", group.first)) +
        "\n";
  }
  return text + (groups.size() > kMaxCauses
                     ? "  `ssictl tasks` has the other causes\n"
                     : "");
}

}  // namespace ssi::accounting
