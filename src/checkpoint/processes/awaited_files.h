// Tells from /proc which of its descriptors a process waits to read from.
#ifndef SSI_CHECKPOINT_PROCESSES_AWAITED_FILES_H_
#define SSI_CHECKPOINT_PROCESSES_AWAITED_FILES_H_

#include <cstdint>
#include <set>
#include <span>

#include "base/ids.h"
#include "checkpoint/processes/process_facts.h"

namespace ssi::checkpoint {

struct AwaitedFiles {
  // In a read, a poll(2) or a select(2), or registered with an epoll instance.
  std::set<std::uint64_t> inodes;
  bool is_running = false;  // a thread, whose call is therefore unknown
  // Its only thread writes, as a filter does between two reads.
  bool is_passing_on = false;
};

// `files` are those of the process, which may run or be stopped. If a thread's
// call cannot be read, it counts as waiting for all of them.
AwaitedFiles ReadAwaitedFiles(HostPid process, std::span<const OpenFile> files);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PROCESSES_AWAITED_FILES_H_
