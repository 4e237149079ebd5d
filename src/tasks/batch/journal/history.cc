#include "tasks/batch/journal/history.h"

#include <algorithm>
#include <numeric>

#include "base/files.h"
#include "tasks/batch/journal/journal_file.h"

namespace ssi::batch {

namespace {

std::string_view TakeField(std::string_view& record) {
  const std::string_view field = record.substr(0, record.find(' '));
  record.remove_prefix(std::min(field.size() + 1, record.size()));
  return field;
}

}  // namespace

bool History::Apply(std::string_view record) {
  const std::string_view kind = TakeField(record);
  if (kind == "begin") {
    ++runs_;
    if (!record.empty() && record == source_list_) {
      source_ = {};
      source_.number = runs_;
    }
  } else if (kind == "boot") {
    OnBoot(record);
  } else if (kind == "barrier") {
    AddStep({0, BarrierOf(record)});
  } else if (kind == "complete") {
    source_.read_all |= source_.number == runs_;
  } else if (kind == "directory") {
    run_directory_ = record;
  } else if (kind == CheckpointStates::kRecordKind) {
    return ApplyToCheckpoints(record);
  } else if (kind == "synced") {
    const auto count = ParseNumber<std::uint64_t>(record);
    while (!unsynced_.empty() && unsynced_.front().number <= count) {
      unsynced_.pop_front();
    }
  } else if (kind == "end") {
    if (ParseNumber<std::uint32_t>(record) == source_.number) {
      source_.listed_all = true;
      source_.steps.clear();
    }
  } else {
    return ApplyToLine(kind, record);
  }
  return true;
}

bool History::ApplyToLine(std::string_view kind, std::string_view rest) {
  const auto id = ParseNumber<std::uint32_t>(TakeField(rest)).value_or(0);
  if (kind == "line" && id == lines_.size() + 1) {
    lines_.push_back({.hash = HashOfText(WithoutTrailingBlanks(rest))});
    failed_.push_back(false);
    if (texts_ != nullptr) {
      texts_->Append(rest);
    }
    AddStep({.id = id});
    return true;
  }
  if (id == 0 || id > lines_.size()) {
    return false;
  }
  const bool done = kind == "done" || kind == "printed";
  lines_[id - 1].done_in = done ? runs_ : 0;
  failed_[id - 1] = kind == "failed";
  if (done) {
    checkpoints_.Set(id, CheckpointState::kNone);
    saved_in_.erase(id);
  }
  if (kind == "again") {
    AddStep({.id = id});
    return true;
  }
  const auto attempt = ParseNumber<std::uint32_t>(TakeField(rest));
  lines_[id - 1].attempts = attempt.value_or(0) + 1;
  unsynced_.push_back({++results_, id, kind == "printed", std::string(rest)});
  return attempt && (done || kind == "failed" || kind == "retry");
}

bool History::ApplyToCheckpoints(std::string_view fields) {
  if (!checkpoints_.Apply(fields)) {
    return false;
  }
  const auto id = ParseNumber<std::uint32_t>(TakeField(fields)).value_or(0);
  if (checkpoints_.Of(id) == CheckpointState::kNone) {
    saved_in_.erase(id);
  } else {
    saved_in_.try_emplace(id, runs_);
  }
  return true;
}

void History::AddStep(SourceRun::Step step) {
  if (source_.number == runs_) {
    source_.steps.push_back(step);
  }
}

void History::OnBoot(std::string_view boot_id) {
  if (boot_id == boot_id_) {
    return;
  }
  boot_id_ = boot_id;
  std::erase_if(unsynced_, [this](const Unsynced& result) {
    if (Line& lost = lines_[result.id - 1];
        result.printed && lost.done_in != 0) {
      lost.done_in = 0;
      --lost.attempts;
    }
    return result.printed;
  });
}

// Equal lines are matched in order, but a list of failed lines first stands for
// those that were not done when it was written.
void History::SortByText() {
  by_text_.resize(lines_.size());
  matched_.resize(lines_.size());
  std::iota(by_text_.begin(), by_text_.end(), 0U);
  const auto rank = [this](std::uint32_t index) {
    const std::uint32_t run = lines_[index].done_in;
    return std::pair(run != 0 && run <= source_.number, index);
  };
  std::sort(by_text_.begin(), by_text_.end(),
            [&](std::uint32_t a, std::uint32_t b) {
              const std::uint64_t of_a = lines_[a].hash;
              const std::uint64_t of_b = lines_[b].hash;
              return of_a != of_b ? of_a < of_b : rank(a) < rank(b);
            });
}

std::optional<std::uint32_t> History::Match(std::string_view text) {
  if (by_text_.size() != lines_.size()) {
    SortByText();
  }
  const std::uint64_t hash = HashOfText(WithoutTrailingBlanks(text));
  const auto found = std::partition_point(
      by_text_.begin(), by_text_.end(), [&](std::uint32_t index) {
        const std::uint64_t other = lines_[index].hash;
        return other < hash || (other == hash && matched_[index]);
      });
  if (found == by_text_.end() || lines_[*found].hash != hash) {
    return std::nullopt;
  }
  matched_[*found] = true;
  return *found + 1;
}

}  // namespace ssi::batch
