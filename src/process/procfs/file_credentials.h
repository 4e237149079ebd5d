// Extracts and compares the credentials that govern file access (uids, gids,
// groups, capabilities), as /proc/TID/status shows them. Used by src/fs
// before a remote node accesses a shared directory directly.
#ifndef SSI_PROCESS_PROCFS_FILE_CREDENTIALS_H_
#define SSI_PROCESS_PROCFS_FILE_CREDENTIALS_H_

#include <string>
#include <string_view>

namespace ssi {

// Returns the credential lines of a status text.
std::string FileCredentialsIn(std::string_view status);

// Returns true if a process on another node (`there`) may do everything on a
// shared file system that this process (`here`) may do. Groups that are
// unmapped in this process's user namespace match any gid.
bool HasSameFileAccess(std::string_view here, std::string_view there);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_FILE_CREDENTIALS_H_
