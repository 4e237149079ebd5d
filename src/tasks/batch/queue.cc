#include "tasks/batch/queue.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace ssi::batch {

Nanos RetryPause(unsigned failures) {
  constexpr Nanos kFirstPause = std::chrono::milliseconds(100);
  return kFirstPause * (1 << (std::clamp(failures, 1U, 7U) - 1));
}

void Queue::Add(const Task& task) {
  const std::size_t index = entries_.size();
  if (index > 0 && entries_.back().line_number == task.line_number) {
    repeats_.push_back(static_cast<std::uint32_t>(index));
  }
  entries_.push_back(
      {.id = static_cast<std::uint32_t>(task.id),
       .attempt = task.attempt,
       .line_number = static_cast<std::uint32_t>(task.line_number)});
  texts_.Append(task.line);
  index_of_.resize(std::max(index_of_.size(), task.id + 1));
  index_of_[task.id] = static_cast<std::uint32_t>(index);
  ++counts_[std::to_underlying(entries_.back().state)];
  SetState(index, State::kWaiting);
}

void Queue::AddBarrier(Barrier barrier, std::uint64_t line_number) {
  stages_.push_back({barrier, line_number, entries_.size()});
}

void Queue::SetState(std::size_t index, State state) {
  const bool waits = state == State::kWaiting || state == State::kPaused;
  if (waits && cancelled_.contains(index)) {
    state = State::kWithdrawn;
    withdrawn_.insert(index);
  } else if (waits && given_up_) {
    state = entries_[index].retries > 0 ? State::kFailed : State::kNotRun;
  }
  const State old = std::exchange(entries_[index].state, state);
  --counts_[std::to_underlying(old)];
  ++counts_[std::to_underlying(state)];
  Stage& stage = stages_[StageAt(index)];
  stage.waiting -= old == State::kWaiting ? 1 : 0;
  stage.unfinished -= old < State::kDone ? 1 : 0;
  stage.unfinished += state < State::kDone ? 1 : 0;
  if (state == State::kWaiting) {
    ++stage.waiting;
    next_ = std::min(next_, index);
  }
}

std::optional<std::size_t> Queue::Find(std::uint64_t id, State state) const {
  if (id >= index_of_.size()) {
    return std::nullopt;
  }
  const std::size_t index = index_of_[id];
  return entries_[index].id == id && entries_[index].state == state
             ? std::optional(index)
             : std::nullopt;
}

std::size_t Queue::StageAt(std::size_t index) const {
  const auto next = std::ranges::upper_bound(stages_, index, {}, &Stage::begin);
  return static_cast<std::size_t>(next - stages_.begin()) - 1;
}

std::uint64_t Queue::SerialAt(std::size_t index) const {
  const auto repeats =
      std::ranges::upper_bound(repeats_, index) - repeats_.begin();
  return entries_[index].line_number + static_cast<std::uint64_t>(repeats);
}

Task Queue::TaskAt(std::size_t index) const {
  const Entry& entry = entries_[index];
  return {entry.id, entry.attempt, entry.line_number, texts_.At(index),
          SerialAt(index)};
}

std::size_t Queue::CountOf(State state) const {
  return counts_[std::to_underlying(state)];
}

std::size_t Queue::Startable(std::size_t most) const {
  // A reclaimed line of a later stage must not see its inputs being rewritten.
  if (running_.size() >= most ||
      (!running_.empty() && StageAt(running_.rbegin()->first) > stage_)) {
    return 0;
  }
  return std::min(stages_[stage_].waiting, most - running_.size());
}

Task Queue::StartAt(std::size_t index, Nanos now) {
  SetState(index, State::kRunning);
  return (running_[index] = {TaskAt(index), now}).task;
}

std::optional<Task> Queue::Start(std::size_t most, Nanos now) {
  if (Startable(most) == 0) {
    return std::nullopt;
  }
  while (entries_[next_].state != State::kWaiting) {
    ++next_;
  }
  return StartAt(next_, now);
}

std::optional<Task> Queue::Reclaim(std::uint64_t id, std::uint32_t attempt,
                                   Nanos now) {
  const auto index = Find(id, given_up_ ? State::kNotRun : State::kWaiting);
  if (!index || attempt < entries_[*index].attempt) {
    return std::nullopt;
  }
  entries_[*index].attempt = attempt;
  if (StageAt(*index) > stage_) {
    MarkBegunTooEarly(id);
  }
  return StartAt(*index, now);
}

void Queue::PutBack(std::uint64_t id) {
  if (const auto index = Find(id, State::kRunning)) {
    running_.erase(*index);
    SetState(*index, State::kWaiting);
  }
}

std::optional<Task> Queue::End(std::uint64_t id, Nanos now) {
  const auto index = Find(id, State::kRunning);
  if (!index) {
    return std::nullopt;
  }
  auto running = running_.extract(*index);
  SetState(*index, State::kEnded);
  ++entries_[*index].attempt;
  ++ended_;
  spent_ += now - running.mapped().since;
  return std::move(running.mapped().task);
}

Queue::State Queue::StateAfterSuccess(std::uint64_t id) const {
  if (StageOf(id) > first_failed_stage_) {
    return State::kStale;
  }
  return begun_too_early_.contains(id) ? State::kWaiting : State::kDone;
}

void Queue::Settle(std::uint64_t id, State state) {
  SetState(index_of_.at(id), state);
  begun_too_early_.erase(id);
  if (state == State::kFailed || state == State::kCancelled) {
    first_failed_stage_ = std::min(first_failed_stage_, StageOf(id));
  }
}

std::optional<std::uint64_t> Queue::Cancel(std::uint64_t serial) {
  const auto indexes = std::views::iota(std::size_t{0}, entries_.size());
  const auto found = std::ranges::equal_range(
      indexes, serial, {}, [this](std::size_t at) { return SerialAt(at); });
  if (found.empty() || entries_[found.front()].state >= State::kDone) {
    return std::nullopt;
  }
  const std::size_t index = found.front();
  cancelled_.insert(index);
  SetState(index, entries_[index].state);
  return entries_[index].id;
}

std::optional<Task> Queue::EndWithdrawn() {
  if (withdrawn_.empty()) {
    return std::nullopt;
  }
  const std::size_t index = withdrawn_.extract(withdrawn_.begin()).value();
  Task task = TaskAt(index);
  SetState(index, State::kEnded);
  ++entries_[index].attempt;
  return task;
}

void Queue::Retry(std::uint64_t id, Nanos now) {
  const std::size_t index = index_of_.at(id);
  paused_.emplace(now + RetryPause(++entries_[index].retries), index);
  SetState(index, State::kPaused);
}

std::optional<Nanos> Queue::Wake(Nanos now) {
  for (; !paused_.empty(); paused_.erase(paused_.begin())) {
    const auto [until, index] = *paused_.begin();
    if (until > now) {
      return until - now;
    }
    if (entries_[index].state == State::kPaused) {
      SetState(index, State::kWaiting);
    }
  }
  return std::nullopt;
}

std::optional<Queue::Stage> Queue::PassBarrier() {
  if (given_up_ || stages_[stage_].unfinished > 0 ||
      stage_ + 1 == stages_.size() ||
      stages_[stage_ + 1].begin == entries_.size()) {
    return std::nullopt;
  }
  return stages_[++stage_];
}

void Queue::GiveUp() {
  given_up_ = true;
  paused_.clear();
  for (std::size_t index = 0; index < entries_.size(); ++index) {
    SetState(index, entries_[index].state);
  }
}

bool Queue::IsCancelled(std::uint64_t id) const {
  return cancelled_.contains(index_of_.at(id));
}

std::uint64_t Queue::SerialOf(std::uint64_t id) const {
  return SerialAt(index_of_.at(id));
}

unsigned Queue::RetriesOf(std::uint64_t id) const {
  return entries_[index_of_.at(id)].retries;
}

std::uint32_t Queue::AttemptOf(std::uint64_t id) const {
  const Entry& entry = entries_[index_of_.at(id)];
  return entry.attempt - (entry.state == State::kRunning ? 0 : 1);
}

std::size_t Queue::StageOf(std::uint64_t id) const {
  return StageAt(index_of_.at(id));
}

Barrier Queue::BarrierBetween(std::size_t from, std::size_t to) const {
  Barrier strongest = Barrier::kNone;
  for (std::size_t stage = from + 1; stage <= to; ++stage) {
    strongest = std::max(strongest, stages_[stage].barrier);
  }
  return strongest;
}

void Queue::ForEachUndone(
    const std::function<void(const Task&, State)>& visit) const {
  for (std::size_t index = 0; index < entries_.size(); ++index) {
    if (entries_[index].state != State::kDone) {
      visit(TaskAt(index), entries_[index].state);
    }
  }
}

Counts Queue::counts() const {
  return {CountOf(State::kWaiting) + CountOf(State::kPaused) +
              CountOf(State::kWithdrawn),
          CountOf(State::kRunning) + CountOf(State::kEnded),
          CountOf(State::kDone) + CountOf(State::kStale),
          CountOf(State::kFailed),
          complete_,
          CountOf(State::kNotRun),
          CountOf(State::kCancelled)};
}

bool Queue::Over() const {
  const Counts now = counts();
  return complete_ && now.waiting == 0 && now.running == 0;
}

std::optional<Nanos> Queue::TimeLeft(std::size_t most, Nanos now) const {
  if (ended_ == 0 || !complete_) {
    return std::nullopt;
  }
  const std::size_t waiting = counts().waiting;
  Nanos each = spent_ / ended_;
  Nanos longest = waiting == 0 ? Nanos(0) : each;
  Nanos work = each * static_cast<std::int64_t>(waiting);
  for (const auto& [index, job] : running_) {
    Nanos left = std::max(each - (now - job.since), Nanos(0));
    work += left;
    longest = std::max(longest, left);
  }
  if (work == Nanos(0)) {
    return std::nullopt;
  }
  auto lanes = std::clamp<std::size_t>(most, 1, waiting + running_.size());
  return std::max(longest, work / static_cast<std::int64_t>(lanes));
}

}  // namespace ssi::batch
