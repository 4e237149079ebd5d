// Reads and replaces a file's extended attributes (xattr(7)), except those that
// only root can set. Follows no symbolic link, except the links to open files
// in /proc.
#ifndef SSI_FS_SHARED_XATTRS_H_
#define SSI_FS_SHARED_XATTRS_H_

#include <map>
#include <string>

#include "base/result.h"

namespace ssi {

using Xattrs = std::map<std::string, std::string>;

Xattrs ReadXattrs(const std::string& path);

// Skips those that the file system does not support, or the user may not set.
Status ReplaceXattrs(const std::string& path, const Xattrs& wanted);

}  // namespace ssi

#endif  // SSI_FS_SHARED_XATTRS_H_
