// Duplicates an fd of another process, with pidfd_getfd(2). Without that call,
// as on RHEL 8, the process is made to send the fd through a socket.
#ifndef SSI_PROCESS_DESCRIPTORS_COPY_FD_H_
#define SSI_PROCESS_DESCRIPTORS_COPY_FD_H_

#include <functional>

#include "base/unique_fd.h"
#include "process/tracing/stepped_calls.h"

namespace ssi {

// Runs the calls in the process that has the fd.
using Injection = std::function<Status(const CallSequence&)>;

// Uses `inject` only without pidfd_getfd.
Result<UniqueFd> CopyFd(HostPid process, int fd, const Injection& inject);

// For a thread whose call the tracer's filter has trapped.
Result<UniqueFd> CopyFdOfCaller(HostPid thread, int fd);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_COPY_FD_H_
