#include "tasks/batch/checkpoint_states.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/files.h"

namespace ssi::batch {

namespace {

// By CheckpointState.
constexpr std::array<std::string_view, 4> kCheckpointStateNames = {
    "none", "saved", "set-aside", "void"};

}  // namespace

std::string CheckpointStates::RecordOf(std::uint64_t id,
                                       CheckpointState state) {
  return fmt::format("{} {} {}", kRecordKind, id,
                     kCheckpointStateNames.at(std::to_underlying(state)));
}

bool CheckpointStates::Apply(std::string_view fields) {
  const auto space = fields.find(' ');
  const auto id = ParseNumber<std::uint64_t>(fields.substr(0, space));
  const auto* name =
      std::ranges::find(kCheckpointStateNames, fields.substr(space + 1));
  if (!id || name == kCheckpointStateNames.end()) {
    return false;
  }
  Set(*id, static_cast<CheckpointState>(name - kCheckpointStateNames.begin()));
  return true;
}

CheckpointState CheckpointStates::Of(std::uint64_t id) const {
  const auto found = states_.find(id);
  return found == states_.end() ? CheckpointState::kNone : found->second;
}

void CheckpointStates::Set(std::uint64_t id, CheckpointState state) {
  if (state == CheckpointState::kNone) {
    states_.erase(id);
  } else {
    states_[id] = state;
  }
}

}  // namespace ssi::batch
