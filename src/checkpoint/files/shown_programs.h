#ifndef SSI_CHECKPOINT_FILES_SHOWN_PROGRAMS_H_
#define SSI_CHECKPOINT_FILES_SHOWN_PROGRAMS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/space/job_place.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Gives a restored job the programs, libraries and inputs that it had, whatever
// has been installed or edited since.

enum class FileState : std::uint8_t {
  kSame,      // in its contents
  kGrown,     // the same file, and only appended to
  kModified,  // the same file with other contents
  kReplaced,  // another file has the name
  kGone,
};
// Compares what is at `path` with what the checkpoint noted.
FileState StateOf(const KeptProgram& file, const std::string& path);
// Whether the job can go on with what is at `path`.
bool IsUsable(const KeptProgram& file, const std::string& path);

// Files in use that have changed and have no intact copy: a line each.
// `restored` are about to be put back. With `accepts_changes` an input need
// only exist.
std::vector<std::string> ChangedData(const Store& store,
                                     const Manifest& manifest,
                                     const std::set<std::string>& restored = {},
                                     bool accepts_changes = false);

// The SHA-256 of those that this node does not have under their paths: a job
// from another node must bring them along.
std::vector<std::string> MissingPrograms(const Manifest& manifest);

// In `place`, kept programs are mounted over those that have replaced them.
// Inputs and what is gone are opened in the store instead, so that their names
// stay free for the job: the result maps their paths to those of the copies.
Result<std::map<std::string, std::string>> ShowPrograms(
    const Store& store, const Manifest& manifest, JobPlace& place);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SHOWN_PROGRAMS_H_
