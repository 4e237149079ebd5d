// Access to the per-process directories of /proc (proc_pid(5)): paths, files,
// links, and the lists of processes and fds. Used throughout ssi; no code
// outside this directory builds such a path (include_graph_test.cc).
#ifndef SSI_PROCESS_PROCFS_PROC_FILES_H_
#define SSI_PROCESS_PROCFS_PROC_FILES_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace ssi {

// Returns "/proc/PID/name". Here and below, a tid works too.
std::string ProcPath(HostPid pid, std::string_view name);
Result<std::string> ReadProc(HostPid pid, std::string_view name);
// Returns the text for status_text.h, or "" if the process is gone.
std::string ReadStatus(HostPid pid);
// Returns the target of a link such as "exe" or "ns/pid", or "" on error.
std::string ProcLink(HostPid pid, std::string_view name);

// Returns "/proc/PID/fd/N", and the target of that link.
std::string FdPath(HostPid pid, int fd);
std::string FdTarget(HostPid pid, int fd);

// The lists are sorted.
std::vector<HostPid> AllProcesses();
std::vector<int> DescriptorsOf(HostPid pid);  // empty on error
struct FdLink {
  int fd = -1;
  std::string target;  // "" if it was closed meanwhile
};
using FdLinks = std::vector<FdLink>;
// Unlike stat(2) on the fds, this never waits for a file server.
Result<FdLinks> FdLinksOf(HostPid pid);

// Calls `each(dirfd, n)` for every numeric entry n of `directory`.
Status ForEachNumericEntry(const std::string& directory,
                           const std::function<void(int, int)>& each);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PROC_FILES_H_
