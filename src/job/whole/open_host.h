// First step of a whole-job migration, always taken on the job's home node:
// asks ssid to start a job host on the target. Called by NamespacedJob, or by
// the relay's home end if the job is remote. Also builds refusals of
// migrations.
#ifndef SSI_JOB_WHOLE_OPEN_HOST_H_
#define SSI_JOB_WHOLE_OPEN_HOST_H_

#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>

#include "job/job_link.h"
#include "proto/control.pb.h"

namespace ssi {

// Returns the response that refuses a migration to `node`. `code` is an errno
// value.
wire::Response MigrationRefusal(const std::string& node,
                                const std::string& reason, int code);

// OpenHost() requests a job host on the node that `move` names. `then` gets
// either `move` with the new session added, or the refusal to respond with.
// `front` is the pid of ssirun; `command` is for display on the target.
using Opened = std::expected<wire::Request, wire::Response>;
void OpenHost(JobLink& link, const std::string& home, pid_t front,
              const std::string& command, const wire::Request& move,
              std::function<void(Opened)> then);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_OPEN_HOST_H_
