// What lies in a job's folders besides regular files: folders, symbolic links,
// named pipes and sockets. A job that runs a part of its way again must find
// them as they were: its mkdir(1) fails where there is one already.
#ifndef SSI_CHECKPOINT_FILES_OTHER_ENTRIES_H_
#define SSI_CHECKPOINT_FILES_OTHER_ENTRIES_H_

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// How `now` differs from what the checkpoint noted, if it noted any. kChanged
// is another type, or another target of a link.
std::vector<Difference> CompareEntries(
    const Manifest& manifest, const std::map<std::string, OtherEntry>& now);

// Makes those that are gone or changed; the ones of other kinds of differences
// it passes over. A socket is made by who restores the process that has it.
Status MakeGoneEntries(const Manifest& manifest,
                       const std::vector<Difference>& differences);
// Sets the permissions of directories and named pipes. Until then this user may
// write into the directories that were made.
Status RestoreEntryModes(const std::vector<Difference>& differences);
// Removes those of this kind, directories only if they are empty.
Status RemoveEntries(const std::vector<Difference>& differences,
                     Difference::Kind kind);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OTHER_ENTRIES_H_
