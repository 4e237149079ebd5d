// Compares and repositions the open file descriptions (see open(2)) of other
// processes, using kcmp(2) and pidfd_getfd(2). Used by fs/home, the deputy
// and checkpoints.
#ifndef SSI_PROCESS_DESCRIPTORS_FILE_DESCRIPTIONS_H_
#define SSI_PROCESS_DESCRIPTORS_FILE_DESCRIPTIONS_H_

#include <cstdint>
#include <optional>

#include "base/ids.h"

namespace ssi {

struct HeldDescriptor {
  HostPid process{};
  int number = -1;
};

// Returns true if two fds refer to the same open file description, or if the
// kernel cannot tell.
bool MayShareDescription(HeldDescriptor one, HeldDescriptor other);

// Returns true if all threads of a process share one fd table, and neither its
// parent nor a child shares it.
bool HasPrivateFdTable(HostPid process);

// Sets the file position as lseek(2) in the process would. No-op if the fd is
// no longer open.
void SetPosition(HeldDescriptor file, std::int64_t position);

// Unlike /proc/PID/fdinfo, this waits for a read or write that is under way in
// any process that shares the description.
std::optional<std::int64_t> AwaitPosition(HeldDescriptor file);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_FILE_DESCRIPTIONS_H_
