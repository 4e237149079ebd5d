// Iterates over the numeric entries (pids, tids, fds) of a /proc directory.
// Used by the daemon and the home supervisor to scan processes.
#ifndef SSI_PROCESS_PROCFS_NUMERIC_ENTRIES_H_
#define SSI_PROCESS_PROCFS_NUMERIC_ENTRIES_H_

#include <dirent.h>
#include <sys/types.h>

#include <cstdlib>
#include <memory>

namespace ssi {

// Calls `each(dirfd, n)` for every positive numeric entry n. Takes ownership of
// `directory`; a negative fd counts as an empty directory.
template <typename Each>
void ForEachNumericEntry(int directory, const Each& each) {
  if (directory < 0) {
    return;
  }
  std::unique_ptr<DIR, int (*)(DIR*)> dir(::fdopendir(directory), &::closedir);
  while (const dirent* entry = dir ? ::readdir(dir.get()) : nullptr) {
    if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9') {
      each(::dirfd(dir.get()), static_cast<pid_t>(std::atoi(entry->d_name)));
    }
  }
}

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_NUMERIC_ENTRIES_H_
