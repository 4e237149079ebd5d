// Writes the pre-copied memory of a migrated job into its restored processes,
// the stopped descendants of its home supervisor. The job host does this
// directly, or on the relay's request over a Unix socket when the job returns
// home.
#ifndef SSI_JOB_RELAY_MEMORY_SERVER_H_
#define SSI_JOB_RELAY_MEMORY_SERVER_H_

#include <string>

#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "migration/memory/memory_receiver.h"

namespace ssi {

// Call in the process that received the memory. Blocks.
Status InstallMemory(memory::MemoryReceiver& memory, HostPid supervisor);

// Returns the path of the socket, in the image directory, on which the relay
// requests the memory.
std::string MemorySocketIn(const std::string& directory);

// Serves the relay's single request on that socket.
//
// Owner:   a JobHost whose job returns home.
// Threads: event loop thread, which blocks while the memory is written.
class MemoryServer {
 public:
  MemoryServer(Loop& loop, UniqueFd listener, memory::MemoryReceiver& memory);

 private:
  void OnRelay();

  UniqueFd listener_;
  memory::MemoryReceiver& memory_;
  ReadWatch watch_;
};

// Call in the relay. Returns once the processes have their memory.
Status RequestMemory(const std::string& directory, HostPid supervisor);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_MEMORY_SERVER_H_
