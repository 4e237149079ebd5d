// Fixtures for the cluster tests: real daemons on this machine (`ssictl
// local`), a job under ssirun, and an observer that verifies through /proc
// where a job runs.
#ifndef SSI_TEST_SUPPORT_CLUSTER_H_
#define SSI_TEST_SUPPORT_CLUSTER_H_

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "support/child.h"

namespace ssi::test {

class Cluster {
 public:
  // Starts `ssictl local up -n nodes` with `options`; fails the test if that
  // does not work.
  explicit Cluster(unsigned nodes = 2, std::vector<std::string> options = {});
  // Stops the cluster, and fails the test if anything of it is left.
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;
  Cluster(Cluster&&) = delete;
  Cluster& operator=(Cluster&&) = delete;

  // Prepares an ssirun or ssictl command with the cluster's environment.
  [[nodiscard]] Spawn Ours(std::vector<std::string> command) const;
  Output Ssictl(
      const std::vector<std::string>& arguments,
      std::chrono::milliseconds limit = std::chrono::seconds(30)) const;
  // The environment that ssirun and ssictl need to find node 1.
  [[nodiscard]] std::map<std::string, std::string> environment() const;
  [[nodiscard]] const std::string& runtime_dir() const { return runtime_dir_; }
  [[nodiscard]] const std::string& directory() const {
    return directory_.path();
  }

  // The daemon of node n1, n2, ...
  [[nodiscard]] pid_t daemon(const std::string& node) const;
  [[nodiscard]] std::string address(const std::string& node) const;
  [[nodiscard]] std::string log(const std::string& node) const;
  // The CPUs that this process was started with, in the order in which the
  // nodes get them.
  [[nodiscard]] static const std::vector<unsigned>& AllCpus();
  // AllCpus(), formatted for `ssictl local up --cpus`.
  [[nodiscard]] static std::string CpuOrder();
  // Node 1's share of them, for native runs.
  [[nodiscard]] static std::vector<unsigned> HomeCpus();
  // Confines this thread and its future children to node 1's CPUs, in a new
  // session. If a session keeps one CPU busy and also uses others, Linux 6.18
  // starves other sessions there for seconds (sched_autogroup), and parallel
  // tests have their homes on different CPUs.
  static void StayAtHome();
  // Returns the guest processes on a node: the children of its sandbox inits.
  [[nodiscard]] std::vector<pid_t> Bodies(const std::string& node) const {
    return BodiesBelow(daemon(node));
  }
  [[nodiscard]] static std::vector<pid_t> BodiesBelow(pid_t daemon);
  // Waits until the node has `count` guests. Returns false after `limit`.
  [[nodiscard]] bool WaitForBodies(
      const std::string& node, std::size_t count,
      std::chrono::seconds limit = std::chrono::seconds(10)) const;
  // Waits until the node has exactly one guest and that guest uses CPU time,
  // which shows that it has been resumed.
  [[nodiscard]] bool SeenComputing(const std::string& node) const;

 private:
  TemporaryDirectory directory_;
  std::string runtime_dir_;
  std::map<std::string, pid_t> daemons_;
  std::map<std::string, std::string> addresses_;
};

// One ssirun under test.
class Job {
 public:
  // Runs `ssirun options... -- command...`; output goes to files in `directory`
  // as NAME.out and NAME.err.
  Job(const Cluster& cluster, std::vector<std::string> options,
      std::vector<std::string> command, Spawn rest = {});

  [[nodiscard]] Child& front() { return front_; }
  // Waits until ssirun has started CMD, and returns its pid.
  pid_t CommandPid();
  // Runs `ssictl migrate` or `home`. Returns true on success. Otherwise
  // `last_refusal` has the message.
  bool MoveTo(const std::string& node);
  [[nodiscard]] const std::string& last_refusal() const { return refusal_; }
  [[nodiscard]] bool CommandRuns();

 private:
  const Cluster& cluster_;
  Child front_;
  pid_t command_ = -1;
  std::string refusal_;
};

// Samples, through /proc and independently of ssi, the CPU time of a node's
// guests. `in_kernel` adds system time, for programs that mostly wait or make
// calls.
class Witness {
 public:
  Witness(const Cluster& cluster, std::string node, bool in_kernel = false);
  ~Witness();
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;
  Witness(Witness&&) = delete;
  Witness& operator=(Witness&&) = delete;
  // Seconds seen so far.
  [[nodiscard]] double AwaySeconds();

 private:
  void Look();

  const Cluster& cluster_;
  std::string node_;
  bool in_kernel_;
  std::mutex mutex_;
  std::map<pid_t, unsigned long> ticks_;  // guarded by mutex_
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_CLUSTER_H_
