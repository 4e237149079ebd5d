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

// A Slurm of its own with the nodes n1 and n2, both of them this machine, each
// with one CPU, or with two CPUs and two GPUs: slurmctld, two slurmd and
// munged, with all their files in one folder. Skips the test where that cannot
// be: slurmd needs root.
class Slurm {
 public:
  enum class Nodes : std::uint8_t { kSmall, kWithGpus };

  // `environment`: for what is run in it.
  explicit Slurm(const std::map<std::string, std::string>& environment = {},
                 Nodes nodes = Nodes::kSmall);
  // Ends its jobs first, and fails the test if anything of them is left.
  ~Slurm();
  Slurm(const Slurm&) = delete;
  Slurm& operator=(const Slurm&) = delete;
  Slurm(Slurm&&) = delete;
  Slurm& operator=(Slurm&&) = delete;

  // Where jobs are submitted: empty at first, with a home of its own beside it.
  [[nodiscard]] const std::string& directory() const { return work_; }
  // For a program that its user starts there.
  [[nodiscard]] Spawn Typed(std::vector<std::string> command) const;
  // A command of Slurm or of ours, as its user types it there.
  Output Run(std::vector<std::string> command,
             std::chrono::milliseconds limit = std::chrono::seconds(60)) const;
  // The same on a node of a job.
  Output RunIn(const std::string& job, const std::string& node,
               std::vector<std::string> command) const;
  // sbatch with these words; the number of the job.
  [[nodiscard]] std::string Submit(std::vector<std::string> words) const;
  // "RUNNING", "COMPLETED", ...
  [[nodiscard]] std::string StateOf(const std::string& job) const;
  // The ssid of a node of a job; -1 where none runs.
  [[nodiscard]] static pid_t SsidOf(const std::string& job,
                                    const std::string& node);

 private:
  // Skips the test, before anything is made.
  struct Needs {
    Needs();
  };
  void WriteConfiguration(Nodes nodes) const;
  // What it says goes to NAME.log.
  void Start(const std::string& name, std::vector<std::string> command);

  Needs needs_;
  TemporaryDirectory directory_;
  std::string work_;
  std::map<std::string, std::string> environment_;
  std::list<Child> daemons_;  // in the order of their start
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_SLURM_SLURM_H_
