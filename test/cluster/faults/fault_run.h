// Runs one fault injection scenario (scenario.h) on its own cluster and checks
// the outcome. faults_table_test.cc runs many in parallel threads, so nothing
// here uses Catch.
#ifndef SSI_TEST_CLUSTER_FAULTS_FAULT_RUN_H_
#define SSI_TEST_CLUSTER_FAULTS_FAULT_RUN_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/faults/double_run_detector.h"
#include "cluster/faults/scenario.h"
#include "support/child.h"

namespace ssi::test {

class FaultRun {
 public:
  explicit FaultRun(Scenario scenario);
  // Returns the problems found. With `must_reach`, a migration that never
  // reaches the step is a problem too.
  std::vector<std::string> Run(bool must_reach);
  // How CMD ended.
  [[nodiscard]] const std::string& ended() const { return ended_; }

  // Returns the program's output in a native run.
  static std::string NativeOutput(std::size_t program);

 private:
  // Environment variable that marks all processes of this run.
  static constexpr const char* kMark = "SSI_FAULT_RUN";
  static constexpr std::chrono::seconds kEndLimit{60};

  void Check(bool good, const std::string& wrong);
  bool Up();
  [[nodiscard]] Spawn Ours(std::vector<std::string> command) const;
  bool Begin();
  Spawn Move(int node) const;
  // Waits for the result of the migration request.
  void EndMove(std::optional<Child>& move);
  bool MoveToB();
  std::optional<int> Await(Child& child, std::chrono::milliseconds limit);

  pid_t Paused();
  pid_t MoveToStep(std::optional<Child>& move);
  pid_t AwaitStep(std::optional<Child>& move);
  [[nodiscard]] pid_t SupervisorOn(int node) const;
  [[nodiscard]] pid_t VictimPid(pid_t paused) const;
  void Strike(pid_t victim);

  void JudgeEnd();
  [[nodiscard]] bool MustEndWell() const;
  void JudgeRest();
  void TakeDown();
  [[nodiscard]] std::vector<pid_t> Marked() const;
  // Returns the marked processes other than daemons and their spare
  // supervisors.
  [[nodiscard]] std::vector<pid_t> Strays() const;
  [[nodiscard]] std::vector<pid_t> BodiesAnywhere() const;
  [[nodiscard]] std::set<std::string> Files() const;
  [[nodiscard]] static std::string Tell(const std::vector<pid_t>& pids);

  Scenario scenario_;
  TemporaryDirectory directory_;
  std::map<int, pid_t> daemons_;
  std::set<std::string> files_before_;
  std::optional<Child> front_;
  pid_t supervisor_ = -1;
  pid_t command_ = -1;
  int until_ = -1;
  pid_t victim_ = -1;
  std::optional<DoubleRunDetector> twice_;
  bool reached_ = false;
  std::string missed_;
  std::string ended_;
  std::vector<std::string> wrong_;
};

// Result of RunAll(), which runs several scenarios at a time. `text` has a line
// for each failure, with the number that reproduces it.
struct Failed {
  std::string text;
  std::size_t runs = 0;
  std::map<std::string, std::size_t> ends;
};
Failed RunAll(const std::vector<Scenario>& scenarios,
              const std::vector<std::string>& names, bool all_reached);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_FAULTS_FAULT_RUN_H_
