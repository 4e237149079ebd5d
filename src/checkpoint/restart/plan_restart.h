// Decides whether a job, a direct task or a migrating whole job goes on from
// its checkpoint on this node, and what that does to the user's files. All
// rules for a restart are reached from here.
#ifndef SSI_CHECKPOINT_RESTART_PLAN_RESTART_H_
#define SSI_CHECKPOINT_RESTART_PLAN_RESTART_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "checkpoint/restart/choose_checkpoint.h"
#include "checkpoint/restart/cpu_rules.h"
#include "checkpoint/restart/file_plan.h"
#include "checkpoint/restart/output_plan.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/restart/verdict.h"

namespace ssi {

struct RestartRequest {
  enum class Subject : std::uint8_t {
    kJob,
    kTask,
    kMigration,  // its files are in place, but for RestartedJob::SettleFiles()
  };
  using Scratch = std::optional<checkpoint::Graft>;

  Subject subject = Subject::kJob;
  std::string directory{};
  std::optional<NamedCheckpoint> named{};
  IfDamaged if_damaged = IfDamaged::kUsePrevious;
  ChangedFiles changed = ChangedFiles::kRollBackExactly;
  // Unset if the job has begun on this CPU, whichever node has saved it since.
  std::optional<CpuRule> cpu{};
  // Borrowed by the plan. Not needed for a migration.
  const checkpoint::OtherWriters* others = nullptr;
  // Called once the checkpoint is chosen, and before any file is compared.
  // Returns the directory that replaces the job's scratch, if any.
  std::function<Result<Scratch>(RestartedJob&)> on_chosen{};
  NoticePrinter say = [](const std::string& /*line*/) {
  };
};

struct RestartPlan {
  RestartedJob job;
  std::vector<std::string> missing_cpu_features{};
  // The part of the manifest that `files` refers to.
  std::unique_ptr<checkpoint::Manifest> covered{};
  std::optional<FilePlan> files{};  // unset if there is nothing to roll back
  OutputPlan outputs{};
};

// Changes neither the checkpoints nor the user's files. A plan means kResume.
Planned<RestartPlan> PlanRestart(const RestartRequest& request);

// Rolls the files of a job or task back. Can be repeated with a new plan after
// an error or a crash.
Status PrepareFiles(const RestartRequest& request, RestartPlan& plan);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_PLAN_RESTART_H_
