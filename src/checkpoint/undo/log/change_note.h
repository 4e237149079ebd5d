// The file `ssi-changes` among a direct task's checkpoints. It says whether the
// task could start again without repeating a change to a file, and outlasts the
// segments of the undo log from which that was learned. Its first line has the
// task's start, the level and the segment; the rest is the reason.
#ifndef SSI_CHECKPOINT_UNDO_LOG_CHANGE_NOTE_H_
#define SSI_CHECKPOINT_UNDO_LOG_CHANGE_NOTE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace ssi::undo {

struct ChangeNote {
  enum class Level : std::uint8_t {
    kHarmless = 0,
    kUndoable = 1,  // by a rollback to the start of `segment`
    kLasting = 2,
  };

  // Returns nullopt if nothing is known, as for a job or an older release.
  static std::optional<ChangeNote> Read(const std::string& store);
  [[nodiscard]] Status Write(const std::string& store) const;

  std::int64_t started_at = 0;  // CLOCK_REALTIME, ns
  Level level = Level::kHarmless;
  unsigned segment = 0;
  std::string reason{};
};

// Updates the note, if there is one. The level only rises, so that takes at
// most two writes.
class ChangeNoteKeeper {
 public:
  explicit ChangeNoteKeeper(std::string store)
      : store_(std::move(store)), note_(ChangeNote::Read(store_)) {}

  // Whether a further change could matter.
  [[nodiscard]] bool IsOpen() const {
    return note_ && note_->level != ChangeNote::Level::kLasting;
  }
  [[nodiscard]] std::int64_t started_at() const {
    return note_ ? note_->started_at : 0;
  }
  // Call before the change runs.
  void Raise(ChangeNote::Level level, unsigned segment,
             const std::string& reason);

 private:
  std::string store_;
  std::optional<ChangeNote> note_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_CHANGE_NOTE_H_
