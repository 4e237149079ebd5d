// Decides which of the user's files are part of a job's state, and how they
// have changed since its checkpoint. Does no I/O: find_files.h gathers the
// input, and save_files.h, compare_files.h and roll_back.h use the results.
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
  std::int64_t modified_at = 0;  // ns, like all times here
  std::int64_t changed_at = 0;   // ctime
  std::uint32_t mode = 0;
  std::uint64_t inode = 0;
  bool open_for_writing = false;
  bool is_memory = false;  // mapped shared and writable
  // Hard-linked or bind-mounted, so a watch on its directory may miss changes.
  bool has_other_paths = false;
  std::uint64_t holes = 0;  // bytes that a copy skips
  bool operator==(const FoundFile&) const = default;
};

// Whether a job that started at `started_at` may have changed the file.
bool MayHaveChanged(const FoundFile& file, std::int64_t started_at);

// The files that cannot be reflinked, split so that `copied` fits into `limit`
// bytes. Open files come first, then the smallest.
struct Choice {
  std::vector<FoundFile> copied;
  std::vector<FoundFile> left_out;
};
Choice ChooseWithin(std::vector<FoundFile> files, std::uint64_t limit);

// A file that differs from its state in the checkpoint.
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
  // Path of its saved contents in the checkpoint, if any.
  std::string stored;
  // Alternatively, the path of its copy in KeptPrograms.
  std::string kept{};
  // It has no copy, but the file itself is unchanged under this path.
  std::string renamed_to{};
  bool can_be_undone = false;
  // The job may have changed it, but it was too large to save.
  bool left_out = false;
  bool is_memory = false;        // the job's shared memory, not a user's file
  std::uint32_t other_type = 0;  // S_IFDIR and others; 0: a regular file
  bool is_disposable = false;    // its current contents need no backup
};

// `now` lists the files currently in the watched directories, plus those of the
// manifest that still exist. `is_equal` compares contents. It is called for
// saved files of unchanged size that are mapped as memory or have a different
// mtime, as copies may.
std::vector<Difference> FindDifferences(
    const Manifest& manifest, const std::vector<FoundFile>& now,
    const std::function<bool(const JobFile&)>& is_equal);

// "out.log was changed: 1200 bytes, the checkpoint knew 900".
std::string Describe(const Difference& difference);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_JOB_FILES_H_
