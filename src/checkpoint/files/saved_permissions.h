// Keeps the groups and ACLs that belong to a checkpoint's own copies of files.
// Those of the other files are in the undo log.
#ifndef SSI_CHECKPOINT_FILES_SAVED_PERMISSIONS_H_
#define SSI_CHECKPOINT_FILES_SAVED_PERMISSIONS_H_

#include <map>
#include <string>

#include "checkpoint/files/permissions.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Call once `manifest` lists all copies. Nobody else can reach the job's
// temporary files, so those are left out.
void SavePermissions(Manifest& manifest);

// By path.
std::map<std::string, Permissions> SavedPermissions(const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SAVED_PERMISSIONS_H_
