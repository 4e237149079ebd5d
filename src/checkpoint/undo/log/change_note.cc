#include "checkpoint/undo/log/change_note.h"

#include <unistd.h>

#include <sstream>
#include <utility>

#include "base/files.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/log/file_io.h"

namespace ssi::undo {

namespace {

constexpr const char* kChangeNoteName = "/ssi-changes";

}  // namespace

std::optional<ChangeNote> ChangeNote::Read(const std::string& store) {
  std::istringstream text(ReadFile(store + kChangeNoteName).value_or(""));
  ChangeNote note;
  unsigned number = 0;
  if (!(text >> note.started_at >> number >> note.segment) ||
      number > std::to_underlying(Level::kLasting)) {
    return std::nullopt;
  }
  note.level = static_cast<Level>(number);
  std::getline(text >> std::ws, note.reason, '\0');
  return note;
}

Status ChangeNote::Write(const std::string& store) const {
  SSI_TRY(WriteFileAtomically(
      store + kChangeNoteName,
      fmt::format("{} {} {}\n{}", started_at, std::to_underlying(level),
                  segment, reason),
      0600));
  return checkpoint::SyncPath(store);
}

void ChangeNoteKeeper::Raise(ChangeNote::Level level, unsigned segment,
                             const std::string& reason) {
  if (!note_ || level <= note_->level) {
    return;
  }
  note_ = ChangeNote{note_->started_at, level, segment, reason};
  if (!note_->Write(store_)) {
    AwaitWritable(store_);
    ::unlink((store_ + kChangeNoteName).c_str());
    note_.reset();
  }
}

}  // namespace ssi::undo
