// Routes requests about processes to the home supervisor of their job, and
// merges listings from all jobs and guests. The daemon calls it on behalf of
// users, programs and the balancer.
#ifndef SSI_NODE_CONTROL_JOB_ROUTER_H_
#define SSI_NODE_CONTROL_JOB_ROUTER_H_

#include <cstdint>
#include <functional>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "node/adopting/adoptions.h"
#include "node/control/control_server.h"
#include "node/hosting/guest_hosts.h"
#include "node/hosting/job_hosts.h"
#include "proto/control.pb.h"

namespace ssi {

// `code` is an errno(3) value for programmatic clients.
wire::Response ErrorResponse(const std::string& error, int code = 0);
inline wire::Response AsResponse(const Status& status) {
  return status ? wire::Response() : ErrorResponse(status.error().message);
}
// Returns the error for a pid that belongs to no job of this node.
wire::Response NoSuchProcess(std::int32_t pid);

// Owner:   the daemon.
// Threads: event loop thread only.
class JobRouter {
 public:
  using Respond = std::function<void(wire::Response)>;

  JobRouter(Loop& loop, const Clock& clock, ControlServer& jobs,
            Adoptions& adoptions, GuestHosts& guests, JobHosts& hosts)
      : loop_(loop),
        clock_(clock),
        jobs_(jobs),
        adoptions_(adoptions),
        guests_(guests),
        hosts_(hosts) {}

  // Lists the processes of all jobs, the guests, and the whole jobs hosted
  // here.
  void List(const wire::ProcessesRequest& wanted, Respond respond);
  void ListJobs(Respond respond);
  // Forwards a request to the job of `pid`, which may also be the job's ssirun.
  // A process without a job is left to Adoptions.
  void Ask(std::int32_t pid, const wire::Request& request, Respond respond);

 private:
  // Sends `request` to all jobs and merges their answers into `response`.
  void AskAll(const wire::Request& request, wire::Response response,
              Respond respond);
  [[nodiscard]] bool IsNew(std::int32_t pid) const;

  Loop& loop_;
  const Clock& clock_;
  ControlServer& jobs_;
  Adoptions& adoptions_;
  GuestHosts& guests_;
  JobHosts& hosts_;
};

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_JOB_ROUTER_H_
