// Table-driven harness for changed_world_test.cc. It changes a job's files or
// environment between checkpoint and restart, and checks the outcome.
#ifndef SSI_TEST_CLUSTER_CHECKPOINT_CHANGED_WORLD_H_
#define SSI_TEST_CLUSTER_CHECKPOINT_CHANGED_WORLD_H_

#include <string>
#include <vector>

namespace ssi::test {

// One change between a checkpoint and its restart. All commands are for bash,
// and run in the job's directory $ROOT/work.
struct Situation {
  std::string name;
  std::string setup{};
  // The job is checkpointed where it calls `pause`. `list` prints everything in
  // its directory.
  std::string job;
  std::string checkpoints = "saved";           // relative to $ROOT
  std::string start = R"(exec "$@" >../out)";  // with ssirun as "$@"
  bool has_old_files = false;  // files from `setup` predate the job
  bool runs_on = false;        // killed at its end, not in its pause
  std::string change{};
  // A first restart, which must change nothing and print `refusal`.
  std::string refused{};
  std::string refusal{};
  std::string restart = R"(exec "$@")";
  std::string notice{};  // of that restart
  std::string check = "diff $NATIVE/out ../out";
};

// Runs each job natively without interruption. Then starts it on another node,
// saves and kills it, makes the change, restarts it and compares.
void CheckSituations(const std::vector<Situation>& situations);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CHECKPOINT_CHANGED_WORLD_H_
