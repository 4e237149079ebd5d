// Reads and compares a file's identity and version.
#ifndef SSI_CHECKPOINT_UNDO_LOG_FILE_INFO_H_
#define SSI_CHECKPOINT_UNDO_LOG_FILE_INFO_H_

#include <string>

#include "base/result.h"
#include "checkpoint/undo.pb.h"
#include "fs/shared/xattrs.h"

namespace ssi::undo {

// The log does not cover these directories, which all users of a module share.
inline constexpr const char* kPythonCache = "__pycache__";

// Asks the file server, if there is one. Follows no symbolic link, except the
// links to open files in /proc.
Result<FileInfo> ReadInfo(const std::string& path);
// Never waits for a file server, so the size and time may be stale.
Result<FileInfo> ReadCachedInfo(const std::string& path);

// Lets HasVersion() notice changes within one tick of the file system's clock.
void AddDigest(const std::string& path, FileInfo& info);

using StoredXattrs = google::protobuf::RepeatedPtrField<Record::Xattr>;
void AddXattrs(const Xattrs& xattrs, StoredXattrs& stored);
Xattrs XattrsIn(const StoredXattrs& stored);

bool IsSameInode(const FileInfo& one, const FileInfo& other);
// Whether the file at `path`, described by `now`, is unchanged since `version`.
bool HasVersion(const std::string& path, FileInfo now, const FileInfo& version);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_FILE_INFO_H_
