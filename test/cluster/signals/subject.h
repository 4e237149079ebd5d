// Runs a program natively, on n2, or hopping, so that a test can send it
// signals and compare the runs. Used by the signal, descriptor and shared
// memory tests.
#ifndef SSI_TEST_CLUSTER_SIGNALS_SUBJECT_H_
#define SSI_TEST_CLUSTER_SIGNALS_SUBJECT_H_

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

enum class Mode { kNative, kAway, kHopping };
std::string NameOfMode(Mode mode);

class Subject {
 public:
  // `cluster` may be null in kNative. The program's output goes to a file.
  Subject(const Cluster* cluster, Mode mode,
          const std::vector<std::string>& command, Spawn rest = {},
          std::vector<std::string> options = {});
  ~Subject();
  Subject(const Subject&) = delete;
  Subject& operator=(const Subject&) = delete;
  Subject(Subject&&) = delete;
  Subject& operator=(Subject&&) = delete;

  // The program's own pid, and the test's direct child.
  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] Child& child() { return job_ ? job_->front() : *child_; }
  // Waits for `count` lines `text` in the output. In kAway the program must
  // also be on n2 then.
  bool Await(const std::string& text, int count = 1);
  void Signal(int signal) const;
  void Queue(int signal, int value) const;
  // Waits for the exit. Returns the raw wait status, or nullopt on timeout.
  std::optional<int> End(
      std::chrono::milliseconds limit = std::chrono::seconds(20));
  [[nodiscard]] std::string out() const;
  [[nodiscard]] std::string err() const;
  // Returns whether /proc shows the program below n2's daemon.
  [[nodiscard]] bool IsAway() const;
  // Completed migrations. refused() has any refusal not caused by its exit.
  [[nodiscard]] int hops() const { return hops_; }
  [[nodiscard]] std::string refused() const { return refused_; }

 private:
  void Hop();

  const Cluster* cluster_;
  Mode mode_;
  TemporaryDirectory directory_;
  std::optional<Child> child_;
  std::optional<Job> job_;
  pid_t pid_ = -1;
  std::atomic<bool> stop_{false};
  std::atomic<int> hops_{0};
  std::string refused_;  // read when hopper_ has ended
  std::thread hopper_;
};

// CheckScenario() applies `drive` to the program in each mode, and asserts that
// stdout, stderr and the raw wait status are the same.
struct Scenario {
  std::vector<std::string> command{};
  std::function<void(Subject&)> drive = [](Subject&) {
  };
  bool hopping = true;
  int least_hops = 1;
};
void CheckScenario(const Scenario& scenario);

// The exit status and log of a guest that takes random steps.
struct StepLog {
  std::string status;
  std::string log;
};
// Shows the first difference between the logs, if any.
void CheckSameSteps(const StepLog& native, const StepLog& moved);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_SIGNALS_SUBJECT_H_
