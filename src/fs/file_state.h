// The state of a remote process's file descriptor, which determines the node
// that executes its reads and writes. FileTable (file_table.h) maintains it;
// the freestanding fast path handler reads it too.
#ifndef SSI_FS_FILE_STATE_H_
#define SSI_FS_FILE_STATE_H_

#include <stdint.h>

namespace ssi {

enum class FileState : uint8_t {
  kHomes,
  kWaits,        // at home; write-behind is requested or refused
  kWriteBehind,  // at home; writes are sent without waiting for a reply
  kShared,       // a file that both nodes see
  kCached,       // a home file, read through this node's page cache
  kDevice,       // a device that every node has; no file offset
};

// The kind of shared directory that a local file or path is in.
enum class Area : uint8_t {
  kNone,
  kChannel,  // others may change it, so home must open its files at once
  kStatic,
  kMount,  // this node's own files, which home reaches through `ssictl mount`
};

}  // namespace ssi

#endif  // SSI_FS_FILE_STATE_H_
