// Which of the user's files belong to the state of a job, and what became of
// them since its checkpoint. Decisions alone: find_files.h looks, save_files.h
// and roll_back.h act.
#ifndef SSI_CHECKPOINT_FILES_JOB_FILES_H_
#define SSI_CHECKPOINT_FILES_JOB_FILES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

struct FoundFile {
  std::string path;
  std::uint64_t size = 0;
  std::int64_t modified_at = 0;  // ns, as all times here
  std::int64_t changed_at = 0;   // also its name, owner or times
  std::uint32_t mode = 0;
  std::uint64_t inode = 0;
  bool open_for_writing = false;
  bool is_memory = false;  // mapped to be written to by all who have it
  // It has another name, or lies elsewhere and is mounted here: its folder may
  // not hear that it changes.
  bool has_other_places = false;
  std::uint64_t holes = 0;  // bytes that a copy skips
  bool operator==(const FoundFile&) const = default;
};

// Whether a job that began at `started_at` can have changed it.
bool CanBeChanged(const FoundFile& file, std::int64_t started_at);

// Of files that must be copied byte by byte, those that fit into `limit` bytes
// together: first what is open, then the small ones.
struct Choice {
  std::vector<FoundFile> copied;
  std::vector<FoundFile> left_out;
};
Choice ChooseWithin(std::vector<FoundFile> files, std::uint64_t limit);

// A file that is not as the checkpoint knew it.
struct Difference {
  enum class Kind : std::uint8_t {
    kChanged,
    kGone,
    kNew,
    kMode,  // only its permissions differ
  };
  Kind kind{};
  std::string path;
  std::uint64_t size_then = 0;
  std::uint64_t size_now = 0;
  std::uint32_t mode_then = 0;
  std::int64_t modified_then = 0;
  std::uint64_t inode_then = 0;
  // The checkpoint has its contents, below this path, or needs none.
  std::string stored;
  // Or this file has, which is among the kept programs and inputs.
  std::string kept{};
  // It has no copy, but the file itself is unchanged under this path.
  std::string renamed_to{};
  bool can_be_undone = false;
  // The job can have changed it, and it was too large to be saved.
  bool left_out = false;
  bool is_memory = false;        // of the job: nobody asks for it by name
  std::uint32_t other_type = 0;  // S_IFDIR and others; 0: a regular file
  bool is_disposable = false;    // its present contents need not be set aside
};

// `now` are the files of the same folders, and those of the manifest that are
// still there. `is_equal` is asked of saved ones that have the same size and
// another time, which copied ones may, or are memory.
std::vector<Difference> FindDifferences(
    const Manifest& manifest, const std::vector<FoundFile>& now,
    const std::function<bool(const JobFile&)>& is_equal);

// "out.log was changed: 1200 bytes, the checkpoint knew 900".
std::string Describe(const Difference& difference);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_JOB_FILES_H_
