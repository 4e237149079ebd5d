// Handlers for the control requests that the daemon forwards to a job from
// ssictl, libssi and the balancer: migrate, lock, list, explain, checkpoint.
// HomeSupervisor passes the requests in.
#ifndef SSI_JOB_JOB_REQUESTS_H_
#define SSI_JOB_JOB_REQUESTS_H_

#include <set>
#include <string>
#include <string_view>

#include "job/job.h"
#include "job/job_members.h"
#include "job/save/namespaced_job.h"

namespace ssi {

// Owner:   HomeSupervisor.
// Threads: event loop thread only.
class JobRequests {
 public:
  JobRequests(const Job& job, JobMembers& members, NamespacedJob& space)
      : job_(job), members_(members), space_(space) {}

  void OnRequest(const wire::Request& request);
  // Handles a request from the home node after the whole job has migrated here.
  void OnHomeRequest(std::string_view text);

 private:
  [[nodiscard]] pid_t ResolvePid(pid_t node_pid) const;
  void OnProcessesRequest(const wire::Request& request);
  void OnMoveRequest(const wire::Request& request, int tries = 0);
  void OnNextProgramRequest(const wire::Request& request);
  [[nodiscard]] int CodeOf(const Deputy::MoveResult& result, pid_t pid,
                           const std::string& node) const;
  void OnSteerRequest(const wire::Request& request);
  void OnWhereRequest(const wire::Request& request);
  void OnWhyRequest(const wire::Request& request);
  void DescribeTargetNodes(const wire::NodesResponse& nodes, pid_t pid,
                           wire::WhyResponse& why);
  void OnJobsRequest(const wire::Request& request);

  const Job& job_;
  JobMembers& members_;
  NamespacedJob& space_;
  // Processes that are steered only because their next exec was given a node.
  std::set<pid_t> steered_for_exec_;
  std::set<pid_t> cancellable_;  // in an optional, cancellable migration
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_REQUESTS_H_
