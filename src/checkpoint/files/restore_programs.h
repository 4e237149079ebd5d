// Gives restored processes the executables, libraries and inputs that they had
// open, whatever has been installed or edited since, by substituting the
// store's copies. Called by RestoreJob; the relay and the job host use the
// checks.
#ifndef SSI_CHECKPOINT_FILES_RESTORE_PROGRAMS_H_
#define SSI_CHECKPOINT_FILES_RESTORE_PROGRAMS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

enum class FileState : std::uint8_t {
  kSame,      // same contents
  kGrown,     // same inode, only appended to
  kModified,  // same inode, different contents
  kReplaced,  // different inode and contents
  kGone,
};
// Compares the file at `path` with the checkpoint's record.
FileState StateOf(const KeptProgram& file, const std::string& path);
// Whether the job can resume with the file at `path`.
bool IsUsable(const KeptProgram& file, const std::string& path);

// Returns a message for each file in use that has changed and has no intact
// copy. Skips the paths in `restored`, which are about to be rolled back. With
// `accepts_changes` an input only needs to exist.
std::vector<std::string> ChangedData(const Store& store,
                                     const Manifest& manifest,
                                     const std::set<std::string>& restored = {},
                                     bool accepts_changes = false);

// Returns the SHA-256 of each file that is missing or different on this node. A
// job that migrates here must send these files.
std::vector<std::string> MissingPrograms(const Manifest& manifest);

// Maps the paths of changed files to the copies that CRIU must open instead.
// The paths themselves lead to the new files, as for a job that was not saved.
std::map<std::string, std::string> SubstitutePrograms(const Store& store,
                                                      const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_RESTORE_PROGRAMS_H_
