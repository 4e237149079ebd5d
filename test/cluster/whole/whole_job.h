#ifndef SSI_TEST_CLUSTER_WHOLE_WHOLE_JOB_H_
#define SSI_TEST_CLUSTER_WHOLE_WHOLE_JOB_H_

#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

// A cluster whose nodes all see one folder, where whole jobs work.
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

  // Its front, which is what `ssictl` names it by.
  [[nodiscard]] Child& front() { return front_; }
  [[nodiscard]] std::string number() const {
    return std::to_string(front_.pid());
  }
  // Tries again where the node has not heard of the job yet. False where the
  // job has ended.
  bool MoveTo(const std::string& node);
  // The processes of the job that are below the daemon of `node`, or below
  // ssirun for n1: by their names.
  [[nodiscard]] std::vector<std::string> NamesOn(const std::string& node) const;
  // Nothing of the job computes at home, and `name` does on `node`.
  [[nodiscard]] bool IsOn(const std::string& node,
                          const std::string& name) const;

 private:
  const Cluster& cluster_;
  Child front_;
};

// The processes below one that have this name.
std::vector<pid_t> Named(const std::string& name, pid_t below);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_WHOLE_WHOLE_JOB_H_
