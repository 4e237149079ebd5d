// What a process of a job has, as far as a checkpoint may stumble over it.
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
  dev_t file_system = 0;  // with `inode`: which file it is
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
  // OtherNameOf them, by their addresses.
  std::map<std::uint64_t, std::string> other_names;
};

// On the kernel's own file system for memory: criu takes all there for shared
// memory without a file, and can save it.
bool IsKernelMemory(const Vma& area);
// Of an AIO context (io_setup(2)), which criu knows.
bool IsAioRing(const Vma& area);

// Of a shared area whose name was taken away: another one that the same file
// has still.
std::optional<std::string> OtherNameOf(const Vma& area);

// What its descriptors are open on.
Result<std::vector<OpenFile>> ReadOpenFiles(HostPid pid);

// kGone where it has ended, or is about to.
Result<ProcessFacts> ReadProcessFacts(HostPid pid);
// Of all that have not. kGone where none is left.
Result<std::vector<ProcessFacts>> ReadJobFacts(
    std::span<const HostPid> processes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_PROCESS_FACTS_H_
