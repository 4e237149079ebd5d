// Reads from /proc the properties of a process that matter for a checkpoint:
// open files, mappings, seccomp state and tracer. This is the input for
// obstacles.h, conversion_plan.h and the file, socket and terminal scans.
#ifndef SSI_CHECKPOINT_PROCESSES_PROCESS_FACTS_H_
#define SSI_CHECKPOINT_PROCESSES_PROCESS_FACTS_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/memory/vmas.h"

namespace ssi::checkpoint {

struct OpenFile {
  int fd = -1;
  std::string name;  // as its link in /proc/PID/fd shows it
  mode_t mode = 0;
  dev_t device = 0;       // of a device file
  dev_t file_system = 0;  // with `inode`, identifies the file
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  bool deleted = false;
};

struct ProcessFacts {
  HostPid pid{};
  std::string program;
  bool filters_calls = false;  // seccomp
  pid_t tracer = 0;            // a debugger
  std::string user_namespace;  // "user:[4026531837]"
  std::vector<OpenFile> files;
  std::vector<Vma> areas;
  // The results of OtherLinkOf, by start address.
  std::map<std::uint64_t, std::string> other_links;
};

// Whether the mapping is on the kernel's internal shmem mount. CRIU saves all
// such mappings as anonymous shared memory.
bool IsKernelMemory(const Vma& area);
// Whether the mapping is an AIO ring (io_setup(2)), which CRIU supports.
bool IsAioRing(const Vma& area);

// For a shared mapping whose path was unlinked, returns another hard link to
// the file.
std::optional<std::string> OtherLinkOf(const Vma& area);

// Whether any of its threads has a seccomp mode or filter that this process
// lacks.
bool HasAddedFilter(HostPid pid);

Result<std::vector<OpenFile>> ReadOpenFiles(HostPid pid);

// Fails with kGone if the process has exited or is exiting.
Result<ProcessFacts> ReadProcessFacts(HostPid pid);
// Skips processes that have exited. Fails with kGone if none is left.
Result<std::vector<ProcessFacts>> ReadJobFacts(
    std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PROCESS_FACTS_H_
