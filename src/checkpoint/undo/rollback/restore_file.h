// Gives one file the contents and attributes that the undo log has saved.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_RESTORE_FILE_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_RESTORE_FILE_H_

#include "checkpoint/files/permissions.h"
#include "checkpoint/undo/rollback/history.h"

namespace ssi::undo {

checkpoint::Permissions PermissionsOf(const Node& node);

// Whether the log has all of the old contents, and the file equals them.
bool HasSavedContents(const Node& node, const std::string& path);

// Writes the saved parts over the file, and restores its size and time.
Status RestoreContents(const Node& node, const std::string& path);
// Cuts off what the job has appended. Fails with kRetry unless the file has
// `size`.
Status RestoreSize(const Node& node, const std::string& path,
                   std::uint64_t size);
// Makes a removed file anew. Its owner may write to it until
// RestoreAttributes().
Status Recreate(const Node& node, const std::string& path);
// Ignores what only another owner could have changed.
Status RestoreAttributes(const Node& node, const std::string& path,
                         const std::set<Record::Kind>& kinds);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_RESTORE_FILE_H_
