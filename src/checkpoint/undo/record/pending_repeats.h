// The output that a restarted job will repeat in the shared logs that it opens
// itself. The relay has that of a log that is its standard output or error too.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_PENDING_REPEATS_H_
#define SSI_CHECKPOINT_UNDO_RECORD_PENDING_REPEATS_H_

#include <map>
#include <set>

#include "checkpoint/manifest.pb.h"
#include "checkpoint/undo/log/repeated_output.h"
#include "checkpoint/undo/record/tracked_files.h"

namespace ssi::undo {

void AddRepeat(const std::string& path, const Extents& own,
               checkpoint::UndoState& state);

// Returns a part of a write's data, or "" if that is not in readable memory.
std::string ReadWritten(const FileChange& write, Extent part);

class PendingRepeats {
 public:
  explicit PendingRepeats(const checkpoint::UndoState& state);

  // Returns what to append in place of `write`, or nullopt if that is all of
  // it.
  std::optional<FilteredAppend> Filter(const TrackedFile& file,
                                       const FileChange& write);
  [[nodiscard]] bool Has(const TrackedFile& file) const {
    return logs_.contains(KeyOf(file.info));
  }
  void Drop(const TrackedFile& file) { logs_.erase(KeyOf(file.info)); }

  [[nodiscard]] checkpoint::UndoState State() const;

 private:
  struct Log {
    std::shared_ptr<std::string> path;  // follows renames
    RepeatedOutput output;
  };

  std::optional<FilteredAppend> FilterInRelay(const TrackedFile& file,
                                              const FileChange& write);

  std::map<InodeKey, Log> logs_;
  std::set<InodeKey> not_relayed_;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_PENDING_REPEATS_H_
