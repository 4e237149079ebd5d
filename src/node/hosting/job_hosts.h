// Starts and tracks this node's job host processes (job/relay/job_host.h): one
// for each whole job that runs here or is returning home to this node. Used by
// the daemon and JobRouter.
#ifndef SSI_NODE_HOSTING_JOB_HOSTS_H_
#define SSI_NODE_HOSTING_JOB_HOSTS_H_

#include <map>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "node/hosting/session_hosts.h"
#include "node/hosting/sessions.h"
#include "node/options.h"
#include "proto/control.pb.h"

namespace ssi {

// Owner:   the daemon.
// Threads: event loop thread only.
class JobHosts {
 public:
  JobHosts(Loop& loop, const DaemonOptions& options)
      : options_(options),
        hosts_(loop, "job-host",
               [this](const std::string& id) { jobs_.erase(id); }) {}
  ~JobHosts() = default;
  JobHosts(const JobHosts&) = delete;
  JobHosts& operator=(const JobHosts&) = delete;
  JobHosts(JobHosts&&) = delete;
  JobHosts& operator=(JobHosts&&) = delete;

  // Starts a job host. The caller has already admitted the job.
  Result<wire::SessionOpened> Open(const wire::OpenSession& request);
  [[nodiscard]] SessionHosts& hosts() { return hosts_; }
  // Called when the home node reports that the job has exited.
  void EndJob(const std::string& job);
  void AskToLeave(const wire::GuestsLeave& leave,
                  const HomeFilter& from = AnyHome);
  // Adds an entry for each job from another home node.
  void List(wire::ProcessesResponse& list) const;

 private:
  const DaemonOptions& options_;
  std::map<std::string, wire::OpenSession> jobs_;  // by session
  SessionHosts hosts_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_JOB_HOSTS_H_
