// A catalogue of small, realistic batch jobs: third-party programs with
// deterministic output and files. The checkpoint and whole-job migration tests
// run them (interrupted_run.h).
#ifndef SSI_TEST_CLUSTER_CHECKPOINT_BATCH_JOBS_H_
#define SSI_TEST_CLUSTER_CHECKPOINT_BATCH_JOBS_H_

#include <string>
#include <string_view>
#include <vector>

namespace ssi::test {

struct BatchJob {
  std::string name;
  // A shell command that fails if the job's programs are not installed.
  std::string available;
  std::string script;  // for bash, in an empty directory
  // Never drawn at random. Set for jobs whose programs only the long suite
  // installs, so that the draw does not depend on the installed packages.
  bool only_by_name = false;
};

const std::vector<BatchJob>& BatchJobs();
// Skips the test if the job's programs are missing.
const BatchJob& BatchJobOrSkip(std::string_view name);
bool IsAvailable(const BatchJob& job);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CHECKPOINT_BATCH_JOBS_H_
