#include "fs/order/call_effects.h"

#include <fcntl.h>
#include <unistd.h>

namespace ssi {

// Even a write-only fd acquires: lseek tells the file's size.
AccessEffects PossibleEffects(const FileTable& table, int fd) {
  if (table.StateOf(fd) != FileState::kShared) {
    return {.reads_cache = table.StateOf(fd) == FileState::kCached};
  }
  return {.acquires = !table.IsStatic(fd),
          .releases = (table.FileOf(fd).flags & O_ACCMODE) != O_RDONLY};
}

AccessEffects EffectsOf(const FileTable& table, int nr, const CallArgs& args) {
  using supervisor::FileUse;
  const supervisor::FileCall call = supervisor::FileCallOf(nr, args);
  const AccessEffects possible = PossibleEffects(table, call.number);
  const AccessEffects read{.reads_cache = possible.reads_cache,
                           .acquires = possible.acquires};
  switch (call.use) {
    case FileUse::kReads:
    case FileUse::kLists:
      return read;
    case FileUse::kSeeks:
      return args[2] == SEEK_SET ? AccessEffects() : read;
    case FileUse::kWrites:
      return {.releases = possible.releases};
    case FileUse::kMoves:
      return possible | PossibleEffects(table, call.other);
    default:
      return {};
  }
}

}  // namespace ssi
