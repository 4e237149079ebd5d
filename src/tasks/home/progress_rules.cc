#include "tasks/home/progress_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text_format.h"
#include "base/wording.h"

namespace ssi::tasks {

namespace {

// A task fails at kMaxPenalty. The others are what a start adds to it.
constexpr unsigned kMaxPenalty = 20;
constexpr unsigned kBadLuckPenalty = 1;
constexpr unsigned kLossPenalty = 4;
constexpr unsigned kIdleAllocationPenalty = 7;

// Losing more work than this is too costly to pass for bad luck.
constexpr Nanos kCheapLoss = std::chrono::minutes(10);
constexpr int kStayPerMove = 4;

}  // namespace

bool FailureRounds::Add(Nanos began_at, Nanos now, const std::string& reason) {
  reason_ = reason;
  if (count_ > 0 && began_at <= counted_at_) {
    return false;
  }
  ++count_;
  counted_at_ = now;
  return true;
}

void TaskProgress::OnStarted(const NodeTerms& terms, Nanos now) {
  terms_ = terms;
  is_running_ = false;
  started_at_ = saved_at_ = now;
}

void TaskProgress::OnEvent(const TaskEvent& event, Nanos now, bool was_alone) {
  if (event.kind() == TaskEvent::RUNNING) {
    restores_ = {};
    is_running_ = true;
    if (event.is_from_zero() || event.has_started_over()) {
      before_checkpoints_ = unsaved_;
    }
  } else if (event.kind() == TaskEvent::CHECKPOINTED) {
    unsaved_ = {};
    saved_at_ = now;
  } else if (event.kind() == TaskEvent::SAVED) {
    event.is_requeued() ? OnRequeued(event) : OnSaved(event, now);
  } else if (event.kind() == TaskEvent::INTERRUPTED) {
    OnInterrupted(event, now, was_alone);
  } else if (event.kind() == TaskEvent::UNFIT && is_running_) {
    ++unsaved_.losses;  // to an instruction that the CPU lacks
    unsaved_.penalty += kLossPenalty;
    unsaved_.last_loss = event.text();
  } else if (event.kind() == TaskEvent::UNFIT && terms_.in_pool) {
    restores_.Add(terms_.joined_at, now, event.text());
  }
}

void TaskProgress::VoidCheckpoints() {
  unsaved_ = before_checkpoints_;
  saved_at_ = started_at_;
}

// A pool may replace a worker well before its time limit.
bool TaskProgress::HadItsTime(const TaskEvent& end, Nanos now) const {
  return end.cause() == TaskEvent::TIME_LIMIT ||
         (terms_.time_left > Nanos(0) &&
          now - started_at_ >= terms_.time_left / 3);
}

void TaskProgress::OnSaved(const TaskEvent& end, Nanos now) {
  if (HasAdvanced(end)) {
    move_time_ = Nanos(end.move_time());
    idle_penalty_ = 0;
    return;
  }
  move_time_ = std::max(move_time_, Nanos(end.move_time()));
  if (HadItsTime(end, now)) {
    unsaved_.longest_run = 2 * terms_.time_left;
    idle_penalty_ += terms_.is_fresh ? kIdleAllocationPenalty : kBadLuckPenalty;
  } else if (end.cause() == TaskEvent::NOTICE && terms_.in_allocation) {
    idle_penalty_ += kBadLuckPenalty;
  }
}

void TaskProgress::OnRequeued(const TaskEvent& end) {
  unsaved_ = {};
  const bool began_late = end.cause() == TaskEvent::TIME_LIMIT &&
                          terms_.in_pool && !terms_.is_fresh;
  if (!end.changed_no_file()) {
    runs_in_vain_ = 0;
  } else if (!began_late) {
    ++runs_in_vain_;
  }
}

void TaskProgress::OnInterrupted(const TaskEvent& end, Nanos now,
                                 bool was_alone) {
  const Nanos lost =
      end.unsaved_time() > 0 ? Nanos(end.unsaved_time()) : now - saved_at_;
  const bool has_limit = terms_.time_left > Nanos(0);
  const bool is_cheap = lost < kCheapLoss && (!has_limit || !terms_.is_fresh ||
                                              lost < terms_.time_left / 2);
  bool is_bad_luck =
      is_cheap && terms_.in_allocation && end.cause() != TaskEvent::OTHER;
  if (end.cause() == TaskEvent::HOST_DIED) {
    is_bad_luck = !was_alone && !IsSuspect();
    ++unsaved_.host_deaths;
  }
  ++unsaved_.losses;
  unsaved_.penalty += is_bad_luck ? kBadLuckPenalty : kLossPenalty;
  unsaved_.last_loss = end.text();
  if (!end.not_saved().empty()) {
    unsaved_.obstacle = end.not_saved();
  }
  if (!unsaved_.obstacle.empty() || !is_cheap) {
    unsaved_.longest_run = std::max(unsaved_.longest_run, lost);
  }
  if (end.cause() == TaskEvent::TIME_LIMIT && terms_.is_fresh &&
      saved_at_ == started_at_) {
    ++unsaved_.outlasted;
  }
}

Nanos TaskProgress::TimeNeeded() const {
  return std::max(kStayPerMove * move_time_, unsaved_.longest_run);
}

bool TaskProgress::Fits(const NodeTerms& terms) const {
  return terms.is_fresh || terms.time_left == Nanos(0) ||
         terms.time_left >= TimeNeeded();
}

std::string TaskProgress::WhyHopeless(unsigned allocations) const {
  if (runs_in_vain_ >= 2) {
    return fmt::format(
        "two runs in a row have changed no file, so it does not save itself: "
        "check the signal and the time in {}=SIGNAL@SECONDS",
        AdviceFor(Remedy::kRequeue));
  }
  if (unsaved_.outlasted >= allocations) {
    return fmt::format(
        "it outlasts a whole allocation ({}) and cannot be saved ({}): change "
        "that, or add workers with a longer time limit",
        FormatDuration(unsaved_.longest_run),
        unsaved_.obstacle.empty() ? "the time was too short"
                                  : unsaved_.obstacle);
  }
  if (idle_penalty_ >= kMaxPenalty) {
    return fmt::format(
        "its allocations keep ending before it has run (saving and restoring "
        "it take {}): add workers that last longer",
        FormatDuration(move_time_));
  }
  if (unsaved_.penalty >= kMaxPenalty) {
    return fmt::format(
        "interrupted {} times without being saved ({}{}{}){}", unsaved_.losses,
        unsaved_.last_loss, unsaved_.obstacle.empty() ? "" : "; ",
        unsaved_.obstacle,
        terms_.in_allocation && !IsSuspect()
            ? ": it needs checkpoints, or workers that last longer"
            : "");
  }
  return "";
}

}  // namespace ssi::tasks
