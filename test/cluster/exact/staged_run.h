// Runs a program that pauses at named stages (guests/staged.h), so that the
// tests in cluster/exact can migrate it at known points and compare it with a
// native run.
#ifndef SSI_TEST_CLUSTER_EXACT_STAGED_RUN_H_
#define SSI_TEST_CLUSTER_EXACT_STAGED_RUN_H_

#include <optional>
#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

std::string GuestPath(const std::string& name);
// The command for a Python script, which has `os`, `sys`, `time` and
// `stage(name)`.
std::vector<std::string> Python(const std::string& script,
                                const std::string& argument = "");

class StagedRun {
 public:
  // Runs `command` natively to its end. Then starts it under `launcher`, which
  // is empty for a process that is to be adopted, and waits for the stage
  // "ready".
  StagedRun(const Cluster& cluster, const std::vector<std::string>& command,
            std::vector<std::string> launcher = Ssirun());
  static std::vector<std::string> Ssirun();

  // The process that was started: ssirun, or the program itself.
  [[nodiscard]] pid_t pid() const { return child_->pid(); }
  [[nodiscard]] const std::string& directory() const {
    return directory_.path();
  }
  // The migration must succeed. Verifies the new location in /proc.
  void MoveTo(const std::string& node) const;
  void Release(const std::string& stage) const;
  void Await(const std::string& stage) const;
  // Releases the stage "done", and compares output and exit status.
  void CheckEnd();
  // Migrates to n2 at "ready" and runs the program to completion.
  void FinishOnN2();
  // Waits for that stage, and proves that the program is on n2 then.
  void AwaitOnN2(const std::string& stage) const;
  // FinishOnN2 for a program that has no reason to come home.
  void StayOnN2();

 private:
  const Cluster& cluster_;
  TemporaryDirectory directory_;
  Output native_;
  std::optional<Child> child_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_EXACT_STAGED_RUN_H_
