// Compares and rolls back the non-regular entries of a job's directories:
// subdirectories, symbolic links, FIFOs and sockets. A job that repeats part of
// its work must find them as they were; its mkdir(1) fails if the directory
// already exists. Called by CompareFiles and RollBack.
#ifndef SSI_CHECKPOINT_FILES_OTHER_ENTRIES_H_
#define SSI_CHECKPOINT_FILES_OTHER_ENTRIES_H_

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Returns how `now` differs from the checkpoint, if that recorded such entries.
// kChanged means a different type or link target.
std::vector<Difference> CompareEntries(
    const Manifest& manifest, const std::map<std::string, OtherEntry>& now);

// Recreates the entries that are gone or changed. Sockets are skipped: CRIU
// creates them when it restores their process.
Status RecreateEntries(const Manifest& manifest,
                       const std::vector<Difference>& differences);
// Restores the modes of directories and FIFOs. Until then, recreated
// directories are writable by this user.
Status RestoreEntryModes(const std::vector<Difference>& differences);
// Removes the entries whose difference is `kind`; directories only if empty.
Status RemoveEntries(const std::vector<Difference>& differences,
                     Difference::Kind kind);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OTHER_ENTRIES_H_
