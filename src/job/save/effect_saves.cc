#include "job/save/effect_saves.h"

#include <algorithm>

namespace ssi {

namespace {

constexpr Nanos kFirstEffectPause = std::chrono::milliseconds(100);
constexpr Nanos kLongestEffectPause = std::chrono::seconds(30);

}  // namespace

EffectSaves::EffectSaves(Loop& loop, const Clock& clock,
                         JobCheckpoints& checkpoints)
    : clock_(clock),
      checkpoints_(checkpoints),
      budget_(clock.Monotonic()),
      pause_(kFirstEffectPause),
      timer_(loop) {}

void EffectSaves::OnNeed(undo::SaveNeed need) {
  need_ = std::max(need_, need);
  needed_at_ = clock_.Real();
  pause_ = kFirstEffectPause;
  Schedule();
}

// The job has run on while that checkpoint was written.
void EffectSaves::OnSaved() {
  if (checkpoints_.newest().taken_at > needed_at_) {
    need_ = undo::SaveNeed::kNone;
    timer_.Stop();
  }
}

void EffectSaves::Schedule() {
  if (need_ != undo::SaveNeed::kNone) {
    timer_.Start(std::max(pause_, budget_.Delay(need_, clock_.Monotonic())),
                 [this] { Attempt(); });
  }
}

void EffectSaves::Attempt() {
  if (checkpoints_.busy()) {
    Schedule();
    return;
  }
  const Nanos began = clock_.Monotonic();
  checkpoints_.Try([this, began](const Result<JobCheckpoints::Taken>& taken) {
    const Nanos now = clock_.Monotonic();
    if (taken) {
      budget_.OnSaved(now - began, now);
    } else {
      budget_.OnFailed(now - began, now);
      pause_ = std::min(2 * pause_, kLongestEffectPause);
    }
    Schedule();
  });
}

}  // namespace ssi
