// Fixtures for the tests in cluster/whole: a cluster with a shared directory,
// and a job that migrates as a whole through CRIU.
#ifndef SSI_TEST_CLUSTER_WHOLE_WHOLE_JOB_H_
#define SSI_TEST_CLUSTER_WHOLE_WHOLE_JOB_H_

#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

// A cluster with a shared working directory for whole jobs.
class SharedCluster {
 public:
  explicit SharedCluster(unsigned nodes = 2,
                         std::vector<std::string> options = {});
  [[nodiscard]] const Cluster& operator*() const { return cluster_; }
  [[nodiscard]] const Cluster* operator->() const { return &cluster_; }
  [[nodiscard]] const std::string& directory() const { return shared_.path(); }

 private:
  TemporaryDirectory shared_;
  Cluster cluster_;
};

// `ssirun --engine criu COMMAND` with its output in `directory`/out and err.
class WholeJob {
 public:
  WholeJob(const Cluster& cluster, Spawn spawn,
           const std::vector<std::string>& options = {});

  // The front end, whose pid identifies the job to ssictl.
  [[nodiscard]] Child& front() { return front_; }
  [[nodiscard]] std::string number() const {
    return std::to_string(front_.pid());
  }
  // Retries while the node does not know the job yet. Returns false if the job
  // has exited.
  bool MoveTo(const std::string& node);
  // Returns the names of the job's processes below the daemon of `node`, or
  // below ssirun for n1.
  [[nodiscard]] std::vector<std::string> NamesOn(const std::string& node) const;
  // Returns whether `name` runs on `node` and no part of the job runs at home.
  [[nodiscard]] bool IsOn(const std::string& node,
                          const std::string& name) const;

 private:
  const Cluster& cluster_;
  Child front_;
};

// Returns the descendants of `below` that have this name.
std::vector<pid_t> Named(const std::string& name, pid_t below);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_WHOLE_WHOLE_JOB_H_
