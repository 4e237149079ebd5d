// Gathers the facts about a node and a line from which a task's job follows,
// and prepares the files that the job names. Used by the task host.
#ifndef SSI_TASKS_JOB_JOB_BUILDER_H_
#define SSI_TASKS_JOB_JOB_BUILDER_H_

#include <optional>
#include <string>
#include <vector>

#include "tasks/job/id_needs.h"
#include "tasks/job/site_scratch.h"
#include "tasks/job/task_environment.h"
#include "tasks/relay/task_relay.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

class JobBuilder {
 public:
  // Call in the batch's working directory.
  JobBuilder(const BatchSetup& setup, bool is_movable);

  [[nodiscard]] bool gives_own_jobs() const {
    return common_.view == TaskJob::View::kOwnJob;
  }

  // Fills in the environment and the directories. Returns warnings for the
  // user.
  Result<std::vector<std::string>> Build(const StartTask& start,
                                         const std::vector<unsigned>& gpus,
                                         TaskRelay::Spec& spec);
  // Call when the start has ended.
  void CleanUp(const StartTask& start) const;

 private:
  Status Install();
  [[nodiscard]] std::string StepsFile(const StartTask& start) const;
  // Returns a warning, or "". Fails with kInvalid if the task must not run.
  Result<std::string> ShareScratch(TaskJob& job) const;

  Environment caller_;
  Environment node_ = OwnEnvironment();
  std::string runtime_;
  TaskJob common_;
  WorkerJob worker_;
  SiteScratch scratch_;
  IdNeeds id_needs_;
  // Only the ssirun that has set up this host has checked it.
  std::optional<bool> shares_tmpdir_;
  std::optional<std::map<std::string, std::string>>
      replaced_files_;  // once installed
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_JOB_BUILDER_H_
