#ifndef SSI_NODE_HOSTING_JOB_HOSTS_H_
#define SSI_NODE_HOSTING_JOB_HOSTS_H_

#include <map>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "node/hosting/session_hosts.h"
#include "node/options.h"
#include "proto/control.pb.h"

namespace ssi {

// The job hosts of this node (src/relay): one for each job that is here as a
// whole, or on its way home to here.
//
// Owner:   the daemon.
// Threads: the loop's.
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

  // Starts one. Whether the node may have the job is decided before.
  Result<wire::SessionOpened> Open(const wire::OpenSession& request);
  [[nodiscard]] SessionHosts& hosts() { return hosts_; }
  // Its home has ended it.
  void EndJob(const std::string& job);
  // Asks all jobs to go home, but those of the homes `but_of`.
  void AskToLeave(const std::string& reason,
                  const std::vector<std::string>& but_of = {});
  // A line for each job that is away from its home here.
  void List(wire::ProcessesResponse& list) const;

 private:
  const DaemonOptions& options_;
  std::map<std::string, wire::OpenSession> jobs_;  // by session
  SessionHosts hosts_;
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_JOB_HOSTS_H_
