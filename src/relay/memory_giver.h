// The large memory of a job that has come, for processes that criu has made of
// it: they are stopped, and below its home supervisor.
#ifndef SSI_RELAY_MEMORY_GIVER_H_
#define SSI_RELAY_MEMORY_GIVER_H_

#include <string>

#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/memory/memory_receiver.h"

namespace ssi {

// In the process that has received it. Blocks.
Status GiveMemory(checkpoint::MemoryReceiver& memory, HostPid supervisor);

// Where a relay asks for it that makes the job again itself: a socket beside
// the files of the job's image.
std::string MemorySocketIn(const std::string& directory);

// Answers there, once.
//
// Owner:   a job host whose job comes home.
// Threads: the loop's, which stands still while it gives.
class MemoryGiver {
 public:
  MemoryGiver(Loop& loop, UniqueFd listener,
              checkpoint::MemoryReceiver& memory);

 private:
  void OnRelay();

  UniqueFd listener_;
  checkpoint::MemoryReceiver& memory_;
  ReadWatch watch_;
};

// In the relay. Returns when the processes have it.
Status AskForMemory(const std::string& directory, HostPid supervisor);

}  // namespace ssi

#endif  // SSI_RELAY_MEMORY_GIVER_H_
