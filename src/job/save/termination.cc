#include "job/save/termination.h"

#include <signal.h>

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "job/whole/departure_checks.h"
#include "process/signals/signal_queues.h"

namespace ssi {

namespace {

// Slurm's SIGKILL follows after 30 s, and the program's handler needs time too.
constexpr std::chrono::seconds kLastSaveLimit{20};
// Slurm sends SIGTERM twice, up to 80 ms apart.
constexpr std::chrono::milliseconds kSameSignal{500};
// A job that lives this long after SIGTERM is not shutting down.
constexpr std::chrono::minutes kLongestShutdown{10};
constexpr const char* kTooLateToSave =
    "the job was not saved, because the signal has also reached its processes";

bool IgnoresSigterm(HostPid pid) {
  return Ignores(pid, SIGTERM);
}

}  // namespace

bool Termination::IsWithin(Nanos period, std::optional<Nanos> time) const {
  return time && job_.clock.Monotonic() - *time < period;
}

void Termination::NoteOwnSignal() {
  if (ConsumePendingSignal(SIGTERM) &&
      (!undo_log_.IsShielded() || job_.main_status)) {
    own_signal_at_ = job_.clock.Monotonic();
    NoteSignalled();
  }
}

void Termination::NoteSignalled() {
  if (job_.main_status || !IgnoresSigterm(HostPid{job_.main}) ||
      !std::ranges::all_of(LivingOf(HostPid{job_.main}), IgnoresSigterm)) {
    signalled_at_ = job_.clock.Monotonic();
  }
}

bool Termination::MayBeDying() {
  NoteOwnSignal();
  return IsWithin(kLongestShutdown, signalled_at_);
}

void Termination::OnSigterm(Receiver receiver) {
  if (waiting_) {
    waiting_ = std::max(*waiting_, receiver);
    return;
  }
  // The relay holds signals back while the job is stopped.
  if (IsWithin(kSameSignal, finished_at_)) {
    return;
  }
  if (MayBeDying()) {
    Deliver(receiver);
    if (!has_reported_) {
      Report(kTooLateToSave);
    }
    return;
  }
  waiting_ = receiver;
  limit_timer_.Start(kLastSaveLimit, [this] {
    Finish(fmt::format("the job was not saved within {} s",
                       kLastSaveLimit.count()));
  });
  Save();
}

void Termination::Save() {
  if (checkpoints_.busy()) {
    retry_timer_.Start(std::chrono::milliseconds(20), [this] { Save(); });
    return;
  }
  checkpoints_.Take(
      [this](const Result<JobCheckpoints::Taken>& taken) {
        Finish(taken ? "the job is saved"
                     : "the job was not saved: " + taken.error().message);
      },
      JobCheckpoints::Ending::kStop);
}

void Termination::Finish(const std::string& outcome) {
  if (!waiting_) {
    return;
  }
  retry_timer_.Stop();
  limit_timer_.Stop();
  // Sent while the job is frozen, a fatal signal leaves its files as saved.
  Deliver(*std::exchange(waiting_, std::nullopt));
  checkpoints_.Thaw();
  finished_at_ = job_.clock.Monotonic();
  Report(outcome);
}

void Termination::Deliver(Receiver receiver) {
  NoteOwnSignal();
  const bool has_it =
      receiver == Receiver::kGroup && IsWithin(kSameSignal, own_signal_at_);
  if (!job_.main_status && !has_it) {
    NoteSignalled();
    ::kill(receiver == Receiver::kGroup ? -job_.main : job_.main, SIGTERM);
  }
}

void Termination::Report(const std::string& outcome) {
  has_reported_ = true;
  spdlog::warn("SIGTERM: {}{}", outcome,
               RestartHint(checkpoints_.directory(), checkpoints_.Last()));
}

bool Termination::OnCommandExited() {
  if (MayBeDying() && !has_reported_) {
    Report(kTooLateToSave);
  }
  return signalled_at_.has_value();
}

}  // namespace ssi
