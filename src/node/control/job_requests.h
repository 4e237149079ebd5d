#ifndef SSI_NODE_CONTROL_JOB_REQUESTS_H_
#define SSI_NODE_CONTROL_JOB_REQUESTS_H_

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

// `code`: as errno(3) has them, for programs.
wire::Response ErrorResponse(const std::string& error, int code = 0);
// For who names a process that no job here has.
wire::Response NoSuchProcess(std::int32_t pid);

// What people, programs and the balancer ask of the processes of this node's
// jobs.
//
// Owner:   the daemon.
// Threads: the loop's.
class JobRequests {
 public:
  using Respond = std::function<void(wire::Response)>;

  JobRequests(Loop& loop, const Clock& clock, ControlServer& jobs,
              Adoptions& adoptions, GuestHosts& guests, JobHosts& hosts)
      : loop_(loop),
        clock_(clock),
        jobs_(jobs),
        adoptions_(adoptions),
        guests_(guests),
        hosts_(hosts) {}

  // The processes of all jobs, the guests, and the jobs that are here whole.
  void List(const wire::ProcessesRequest& wanted, Respond respond);
  void ListJobs(Respond respond);
  // Passes a request on to the job of a process; an ssirun is of its job, too.
  // Where there is none it is for adoptions.h.
  void Ask(std::int32_t pid, const wire::Request& request, Respond respond);

 private:
  // Asks all jobs, and adds what they answer to `response`.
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

#endif  // SSI_NODE_CONTROL_JOB_REQUESTS_H_
