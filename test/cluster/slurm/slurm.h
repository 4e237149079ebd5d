// Fixture that runs a private Slurm installation (slurmctld, two slurmd and
// munged) on this machine, for the tests in cluster/slurm.
#ifndef SSI_TEST_CLUSTER_SLURM_SLURM_H_
#define SSI_TEST_CLUSTER_SLURM_SLURM_H_

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "support/child.h"

namespace ssi::test {

// The nodes n1 and n2 each have one CPU, or two CPUs and two GPUs. All files
// are in one directory. Skips the test if Slurm cannot run: slurmd needs root.
class Slurm {
 public:
  enum class Nodes : std::uint8_t { kSmall, kWithGpus };

  // `environment` is passed to the commands that run in it.
  explicit Slurm(const std::map<std::string, std::string>& environment = {},
                 Nodes nodes = Nodes::kSmall);
  // Cancels the jobs, and fails the test if they leave anything behind.
  ~Slurm();
  Slurm(const Slurm&) = delete;
  Slurm& operator=(const Slurm&) = delete;
  Slurm(Slurm&&) = delete;
  Slurm& operator=(Slurm&&) = delete;

  // The submit directory, initially empty. A private HOME is next to it.
  [[nodiscard]] const std::string& directory() const { return work_; }
  // Prepares `command` as if the user had typed it in that directory.
  [[nodiscard]] Spawn Typed(std::vector<std::string> command) const;
  // Runs a Slurm or ssi command in that directory.
  Output Run(std::vector<std::string> command,
             std::chrono::milliseconds limit = std::chrono::seconds(60)) const;
  // Like Run(), on a node of a job.
  Output RunIn(const std::string& job, const std::string& node,
               std::vector<std::string> command) const;
  // Runs sbatch with these arguments. Returns the job id.
  [[nodiscard]] std::string Submit(std::vector<std::string> words) const;
  // "RUNNING", "COMPLETED", ...
  [[nodiscard]] std::string StateOf(const std::string& job) const;
  // Returns the pid of the ssid on a node of a job, or -1.
  [[nodiscard]] static pid_t SsidOf(const std::string& job,
                                    const std::string& node);

 private:
  // Skips the test if necessary, before other members are constructed.
  struct Needs {
    Needs();
  };
  void WriteConfiguration(Nodes nodes) const;
  // Starts a daemon with its output in NAME.log.
  void Start(const std::string& name, std::vector<std::string> command);

  Needs needs_;
  TemporaryDirectory directory_;
  std::string work_;
  std::map<std::string, std::string> environment_;
  std::list<Child> daemons_;  // in the order of their start
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_SLURM_SLURM_H_
