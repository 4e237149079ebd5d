#include "job/save/save_turn.h"

#include <fcntl.h>

namespace ssi {

// A directory takes only shared locks. So a turn is a byte that nobody else has
// locked; two who try at the same moment may both give it up.
UniqueFd TakeSaveTurn(const std::string& directory) {
  auto file = Open(directory, O_RDONLY | O_DIRECTORY);
  if (!file) {
    return Open("/", O_PATH).value_or(UniqueFd());
  }
  const auto apply = [&file](int command, short type, off_t byte) {
    struct flock lock {};
    lock.l_type = type;
    lock.l_start = byte;
    lock.l_len = 1;
    return ::fcntl(file->get(), command, &lock) == 0 ? lock.l_type : F_UNLCK;
  };
  for (off_t turn = 0; turn < kSaveTurns; ++turn) {
    apply(F_OFD_SETLK, F_RDLCK, turn);
    if (apply(F_OFD_GETLK, F_WRLCK, turn) == F_UNLCK) {
      return *std::move(file);
    }
    apply(F_OFD_SETLK, F_UNLCK, turn);
  }
  return {};
}

}  // namespace ssi
