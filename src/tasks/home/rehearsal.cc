#include "tasks/home/rehearsal.h"

#include "base/files.h"
#include "base/text_format.h"
#include "checkpoint/store/store.h"
#include "tasks/messages.h"

namespace ssi::tasks {

namespace {

constexpr unsigned kRehearsedSaves = 3;
constexpr unsigned kMaxRefusedSaves = 3;  // an obstacle may pass

}  // namespace

void Rehearsal::Enter(State state) {
  state_ = state;
  entered_at_ = SystemClock().Monotonic();
  timer_.Stop();
}

double Rehearsal::SecondsInState() const {
  return InSeconds(SystemClock().Monotonic() - entered_at_);
}

void Rehearsal::Conclude(int status, const std::string& text) {
  Enter(State::kOver);
  client_.Conclude(
      status,
      (status == 0 ? "rehearsal passed: " : "rehearsal failed: ") + text);
}

void Rehearsal::OnStarted(const std::string& node,
                          const std::string& cannot_save) {
  node_ = node;
  Enter(State::kStarting);
  if (!cannot_save.empty()) {
    Conclude(1,
             fmt::format("tasks cannot be saved on {}: {}", node, cannot_save));
  }
}

void Rehearsal::SaveAfter(Nanos delay) {
  Enter(State::kRunning);
  timer_.Start(delay, [this, delay] {
    save_() ? Enter(State::kSaving) : SaveAfter(delay);
  });
}

void Rehearsal::OnEvent(const TaskEvent& event, const RunDirectory& run) {
  if (is_over()) {
    return;
  }
  if (event.has_started_over()) {
    Conclude(1, "the task could not resume, and has started again");
  } else if (event.kind() == TaskEvent::RUNNING) {
    client_.Say(
        saves_ == 0
            ? fmt::format("rehearsal: started on {}; it is saved every {}",
                          node_, FormatDuration(options_.rehearsal))
            : fmt::format("rehearsal: resumed on {} in {:.1f} s", node_,
                          SecondsInState()));
    SaveAfter(options_.rehearsal);
  } else if (event.kind() == TaskEvent::SAVED && state_ == State::kSaving) {
    OnSaved(event.id().task(), run);
  } else if (event.kind() == TaskEvent::UNFIT) {
    Conclude(1, fmt::format("the task cannot resume on {}: {}", node_,
                            event.text()));
  } else if (EndsAttempt(event.kind())) {
    Enter(State::kOver);
    client_.Say(fmt::format(
        "rehearsal incomplete: the task has ended after {} of {} saves", saves_,
        kRehearsedSaves));
  } else if (EndsStart(event.kind())) {
    Enter(State::kStarting);
  }
}

void Rehearsal::OnSaved(std::uint64_t task, const RunDirectory& run) {
  const double seconds = SecondsInState();
  const std::uint64_t size = run.ImageSize(task);
  client_.Say(
      fmt::format("rehearsal: save {} of {} took {:.1f} s; its image has {}",
                  ++saves_, kRehearsedSaves, seconds, FormatSize(size)));
  refusals_ = 0;
  Enter(State::kStarting);
  if (saves_ == kRehearsedSaves) {
    Conclude(0,
             fmt::format(
                 "the task has resumed twice, and is saved in {}, with its "
                 "programs and the checkpoint before. To continue it:\n  {}",
                 FormatSize(DiskUsageOf(run.path())), options_.resume_command));
  }
}

void Rehearsal::OnNotSaved(const std::string& reason) {
  if (state_ != State::kSaving) {
    return;
  }
  if (++refusals_ < kMaxRefusedSaves) {
    SaveAfter(options_.rehearsal / 2);
  } else {
    Conclude(1, "the task cannot be saved, and has been ended: " + reason);
  }
}

}  // namespace ssi::tasks
