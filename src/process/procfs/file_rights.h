// By what a user may do with files, as /proc/TID/status tells it.
#ifndef SSI_PROCESS_PROCFS_FILE_RIGHTS_H_
#define SSI_PROCESS_PROCFS_FILE_RIGHTS_H_

#include <string>
#include <string_view>

namespace ssi {

// Those lines of it.
std::string FileRightsIn(std::string_view status);

// Whether what this process (`here`) may do with a file of a file system that
// both see, one on another node (`there`) may do, too. A process in a user
// namespace does not know all its groups by number.
bool MayDoSame(std::string_view here, std::string_view there);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_FILE_RIGHTS_H_
