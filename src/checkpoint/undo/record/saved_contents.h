// Saves the parts of a file that the job is about to overwrite or discard.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_SAVED_CONTENTS_H_
#define SSI_CHECKPOINT_UNDO_RECORD_SAVED_CONTENTS_H_

#include "checkpoint/undo/log/extents.h"
#include "checkpoint/undo/record/segment_writer.h"

namespace ssi::undo {

// A file's contents at the start of the segment.
struct OldContents {
  std::uint64_t file = 0;
  std::uint64_t size = 0;       // 0 if nothing more needs to be saved
  Extents saved{};              // sorted
  std::string unsynced_copy{};  // of all contents
  bool needs_checksums = true;
};

// Errors: what cannot be saved is recorded as lost, and the job goes on.
class ContentSaver {
 public:
  // `limit` is the number of bytes that it may copy.
  ContentSaver(SegmentWriter& log, std::uint64_t limit)
      : log_(log), left_(limit) {}

  // Returns false if it must be called again: each call copies only so much
  // that the event loop stays responsive. `path` is for messages.
  bool Save(OldContents& old, Extent range, const std::string& access,
            const std::string& path);
  // Records checksums of the contents, unless they are saved or have some.
  void AddChecksums(OldContents& old, const std::string& access);
  // Adopts the copy that a checkpoint has of all contents.
  void UseCopy(OldContents& old, const std::string& copy);
  // Saves nothing more of the file, since the segment has the copy `name`.
  void RelyOnCopy(OldContents& old, const std::string& name);

  // Keeps a file that is about to lose its last name, by a hard link. Returns
  // false if that is impossible. Unkeep() if the removal fails.
  bool Keep(std::uint64_t file, const std::string& path, std::uint64_t call);
  void Unkeep(std::uint64_t file) const;

  [[nodiscard]] std::uint64_t bytes_left() const { return left_; }

 private:
  [[nodiscard]] Extent Widen(const OldContents& old, const Extent& range) const;
  Result<bool> Copy(OldContents& old, const Extents& missing,
                    const std::string& access);
  Result<std::uint64_t> CopyChunk(OldContents& old, const UniqueFd& file,
                                  Extent rest);
  bool Reflink(OldContents& old, const std::string& access);
  [[nodiscard]] std::string PathOf(const std::string& name) const;
  void AddSideFile(Record record);

  SegmentWriter& log_;
  std::uint64_t left_;
  // The job waits while these bytes are read.
  std::uint64_t checksum_budget_ = 128 << 20;
  std::uint64_t copies_ = 0;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_SAVED_CONTENTS_H_
