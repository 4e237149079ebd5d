#include "fs/mount/open_file.h"

#include <fcntl.h>

namespace ssi::mfs {

bool MayUsePageCache(const CacheFacts& file) {
  const bool allows_all = file.mappings == SharedMappings::kAll;
  switch (file.flags & O_ACCMODE) {
    case O_RDONLY:  // files in /proc report size 0 but have contents
      return file.is_open_with_cache ||
             (!file.is_empty && (file.is_read_only || allows_all));
    case O_RDWR:
      return (file.flags & O_APPEND) == 0 && (file.is_wal_index || allows_all);
    default:
      return false;
  }
}

}  // namespace ssi::mfs
