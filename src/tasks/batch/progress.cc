#include "tasks/batch/progress.h"

#include <unistd.h>

#include "base/paths.h"
#include "base/utf8.h"
#include "tasks/batch/script.h"

namespace ssi::batch {

namespace {

StatusLine::Shown WhenShown(const Options& options) {
  using enum StatusLine::Shown;
  if (!options.command.empty()) {
    return kNever;
  }
  return options.progress ? kAlways : options.group ? kOnTerminal : kNever;
}

}  // namespace

Progress::Progress(Loop& loop, const Options& options, const Queue& queue,
                   const Ledger& ledger)
    : options_(options),
      queue_(queue),
      ledger_(ledger),
      line_(WhenShown(options)),
      link_(loop, ControlSocketPaths()) {}

wire::BatchStatus Progress::Describe(const Executor& executor) const {
  const Counts counts = ledger_.counts();
  wire::BatchStatus status;
  status.set_pid(::getpid());
  status.set_name(ValidUtf8(options_.command.empty()
                                ? options_.file
                                : Shortened(LineOfCommand(options_.command))));
  status.set_started_at(InSeconds(began_real_));
  status.set_lines(counts.all() - counts.cancelled);
  status.set_all_known(counts.complete);
  status.set_running(counts.running);
  status.set_done(counts.done);
  status.set_failed(counts.failed);
  status.set_startable(options_.home ? 0 : queue_.Startable(options_.limit()));
  executor.Describe(status);
  return status;
}

void Progress::Show(const Executor& executor) {
  constexpr Nanos kRedrawInterval = std::chrono::milliseconds(20);
  const Nanos now = clock_.Boot();
  if (!line_.shown() ||
      (line_.terminal() && now - shown_at_ < kRedrawInterval)) {
    return;
  }
  const wire::BatchStatus status = Describe(executor);
  Counts counts = ledger_.counts();
  counts.waiting += counts.running - status.running();
  counts.running = status.running();
  const std::size_t saved = status.direct().saved();
  // A log gets a line when a count changes, not whenever the estimate does.
  const std::array figures = {counts.running, counts.done,
                              counts.failed + counts.cancelled, saved};
  if (std::exchange(shown_figures_, figures) == figures && !line_.terminal()) {
    return;
  }
  shown_at_ = now;
  line_.Show(StatusText(
      counts,
      queue_.TimeLeft(std::min(executor.Capacity(), options_.limit()), now),
      line_.width(), saved));
}

void Progress::ShowSummary() {
  const Counts counts = ledger_.counts();
  if (options_.command.empty() &&
      (line_.shown() ||
       counts.failed + counts.cancelled + counts.not_run > 0)) {
    line_.Say(SummaryText(counts, clock_.Boot() - began_) + ledger_.ListText());
  }
}

void Progress::AskForNodes(
    std::function<void(const Result<wire::NodesResponse>&)> then) {
  if (std::exchange(asked_, true)) {
    return;
  }
  wire::Request request;
  request.mutable_nodes();
  link_.Ask(std::move(request), [this, then = std::move(then)](
                                    const Result<wire::Response>& answer) {
    asked_ = false;
    if (answer) {
      then(answer->nodes());
    } else {
      then(std::unexpected(answer.error()));
    }
  });
}

void Progress::ReportToDaemon(const Executor& executor) {
  constexpr Nanos kShortCommand = std::chrono::milliseconds(400);
  if (options_.command.empty() || clock_.Boot() - began_ > kShortCommand) {
    wire::Request request;
    *request.mutable_batch() = Describe(executor);
    link_.Ask(std::move(request), [](const auto& /*response*/) {});
  }
}

}  // namespace ssi::batch
