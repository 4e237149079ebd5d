#include "checkpoint/store/obstacle_note.h"

#include <unistd.h>

#include <sstream>

#include "base/files.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/layout.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kObstacleNoteName = "/ssi-obstacle";

}  // namespace

std::optional<ObstacleNote> ObstacleNote::Read(const std::string& store) {
  std::istringstream text(ReadFile(store + kObstacleNoteName).value_or(""));
  ObstacleNote note;
  if (!(text >> note.checkpoint >> note.is_early)) {
    return std::nullopt;
  }
  const auto numbers = CheckpointsIn(store);
  if (!numbers || note.checkpoint != (numbers->empty() ? 0 : numbers->back())) {
    return std::nullopt;
  }
  std::getline(text >> std::ws, note.reason, '\0');
  return note;
}

void ObstacleNote::Remove(const std::string& store) {
  ::unlink((store + kObstacleNoteName).c_str());
}

Status ObstacleNote::Write(const std::string& store) const {
  SSI_TRY(WriteFileAtomically(
      store + kObstacleNoteName,
      fmt::format("{} {:d}\n{}", checkpoint, is_early, reason), 0600));
  return SyncPath(store);
}

}  // namespace ssi::checkpoint
