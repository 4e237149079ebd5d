// Home's part in a move of a whole job, wherever that is just now.
#ifndef SSI_JOB_WHOLE_OPEN_HOST_H_
#define SSI_JOB_WHOLE_OPEN_HOST_H_

#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>

#include "job/job_link.h"
#include "proto/control.pb.h"

namespace ssi {

// The answer to who wants a job moved to `node` that stays where it is. `code`:
// as errno(3) has them.
wire::Response StaysWhereItIs(const std::string& node,
                              const std::string& reason, int code);

// Asks the daemon of the job's home for a job host where `move`, a move request
// with a node, wants it. `then` gets the request with the session there, or the
// answer to it. `front`: ssirun; `command`: what it runs, for people there.
using Opened = std::expected<wire::Request, wire::Response>;
void OpenHost(JobLink& link, const std::string& home, pid_t front,
              const std::string& command, const wire::Request& move,
              std::function<void(Opened)> then);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_OPEN_HOST_H_
