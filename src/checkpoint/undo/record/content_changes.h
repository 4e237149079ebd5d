// Records the calls that change a file's contents or attributes.
//
// A file that the job creates or truncates is written without traps, since it
// has nothing more to lose. So is an output that it has open at its end at a
// checkpoint: only the calls that can go back in it are trapped. The writes to
// any other file are trapped, so that only the overwritten parts are saved, and
// other programs' changes can be told apart.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_CONTENT_CHANGES_H_
#define SSI_CHECKPOINT_UNDO_RECORD_CONTENT_CHANGES_H_

#include "checkpoint/undo/record/recording.h"

namespace ssi::undo {

// SQLite guards such a file with locks on another.
inline bool IsWriteAheadLog(const std::string& path) {
  return path.ends_with("-wal");
}

// Whether a truncation is bound to fail: the job has no more rights than we do.
bool IsWriteProtected(const std::string& path);

// Notes an open for writing. Returns the traps that its fd needs.
WatchedFds OnOpened(Recording& recording, const FilePtr& file,
                    FdOfThread holder, std::uint64_t flags);

Handling BeforeWrite(Recording& recording, const FileChange& change);
Handling BeforeOverwrite(Recording& recording, const FileChange& change);
Handling BeforeMap(Recording& recording, const FileChange& change);
Handling BeforeSeek(Recording& recording, const FileChange& change);
Handling BeforeDuplicate(Recording& recording, const FileChange& change);
Handling BeforeLock(Recording& recording, const FileChange& change);
Handling BeforeSetAttribute(Recording& recording, const FileChange& change);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_CONTENT_CHANGES_H_
