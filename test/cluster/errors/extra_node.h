// An additional ssid that a test starts and joins to a cluster: under a
// resource limit, from another build, or with a kernel feature hidden. Used
// mainly by the error and membership tests.
#ifndef SSI_TEST_CLUSTER_ERRORS_EXTRA_NODE_H_
#define SSI_TEST_CLUSTER_ERRORS_EXTRA_NODE_H_

#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

class ExtraNode {
 public:
  struct Plan {
    std::string name = "n2";
    // A wrapper command that executes `program`.
    std::vector<std::string> under{};
    std::string program = std::string(SSI_BIN_DIR) + "/ssid";
    std::vector<std::string> options{};
    std::string join = "n1";
    // The daemon's runtime directory; if empty, it gets a private one.
    std::string runtime_dir{};
  };
  // Joins `cluster` with its key. The destructor terminates the daemon and
  // checks that it is gone.
  ExtraNode(const Cluster& cluster, const Plan& plan);
  ~ExtraNode();
  ExtraNode(const ExtraNode&) = delete;
  ExtraNode& operator=(const ExtraNode&) = delete;
  ExtraNode(ExtraNode&&) = delete;
  ExtraNode& operator=(ExtraNode&&) = delete;

  // Fails the test if the cluster does not list it as up soon.
  void AwaitUp() const;
  [[nodiscard]] bool Runs() { return daemon_.Runs(); }
  [[nodiscard]] pid_t pid() const { return daemon_.pid(); }
  [[nodiscard]] std::string log() const { return ReadAllOf(log_); }
  [[nodiscard]] bool LogSays(const std::string& text) const;
  // Returns the pids of the guests on this node.
  [[nodiscard]] std::vector<pid_t> Bodies() const {
    return Cluster::BodiesBelow(daemon_.pid());
  }

 private:
  const Cluster& cluster_;
  std::string name_;
  std::string log_;
  Child daemon_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_ERRORS_EXTRA_NODE_H_
