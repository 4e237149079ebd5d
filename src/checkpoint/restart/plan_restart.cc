#include "checkpoint/restart/plan_restart.h"

#include <algorithm>

#include "base/wording.h"
#include "checkpoint/files/open_paths.h"
#include "checkpoint/machine.h"
#include "checkpoint/processes/resource_limits.h"
#include "checkpoint/processes/save_masks.h"
#include "checkpoint/restart/task_plan.h"
#include "checkpoint/sockets/tcp_listeners.h"
#include "process/cpu/cpu_features.h"

namespace ssi {

namespace {

Planned<void> PlanForCpu(CpuRule rule, const NoticePrinter& say,
                         RestartPlan& plan) {
  using enum RestartedJob::SaveMaskAction;
  RestartedJob& job = plan.job;
  checkpoint::Manifest here;
  checkpoint::DescribeMachine(here);
  auto differences = CompareCpus(job.manifest(), here, rule);
  if (!differences) {
    return RefuseRestart(RestartVerdict::kTryAnotherNode,
                         "the {} cannot resume here: {}", JobWord(),
                         differences.error().message);
  }
  if (!differences->more_registers.empty()) {
    SSI_ASSIGN(const std::string program,
               checkpoint::FindUnprotectedProgram(
                   job.store().PathOf(job.number()), job.manifest()));
    const std::string risk = fmt::format(
        "the CPU here has more registers than the one the {} ran on ({}), and "
        "saving them could overwrite the stack of {}",
        JobWord(), FormatFeatureList(differences->more_registers), program);
    if (!program.empty() && rule != CpuRule::kAny) {
      return RefuseRestart(RestartVerdict::kTryAnotherNode,
                           "the {} cannot resume here: {}; use a machine with "
                           "the same kind of CPU as before{}",
                           JobWord(), risk, AdviceFor(Remedy::kAnyCpu));
    }
    if (!program.empty()) {
      say("warning: " + risk);
    }
    job.set_save_masks(rule == CpuRule::kAny ? kNarrowSome : kNarrowAll);
  }
  plan.missing_cpu_features = std::move(differences->missing);
  if (!plan.missing_cpu_features.empty()) {
    say(fmt::format(
        "warning: the CPU here lacks {}, which the former CPU had; a "
        "process that uses such a feature gets SIGILL (illegal instruction)",
        FormatFeatureList(plan.missing_cpu_features)));
  }
  return {};
}

Planned<void> PlanJobFiles(const RestartRequest& request,
                           const RestartRequest::Scratch& scratch,
                           RestartPlan& plan) {
  plan.covered = std::make_unique<checkpoint::Manifest>(plan.job.manifest());
  SSI_ASSIGN(plan.files, PlanFiles(plan.job.store(), *plan.covered,
                                   request.changed, *request.others, scratch));
  SSI_ASSIGN(plan.outputs,
             PlanOutputs(*plan.covered, *plan.files, *request.others));
  return {};
}

}  // namespace

Planned<RestartPlan> PlanRestart(const RestartRequest& request) {
  using enum RestartRequest::Subject;
  SSI_ASSIGN(RestartedJob job,
             ChooseCheckpoint(request.directory, request.named,
                              request.if_damaged, request.say));
  RestartPlan plan{std::move(job)};
  if (request.cpu) {
    SSI_TRY(PlanForCpu(*request.cpu, request.say, plan));
  }
  RestartRequest::Scratch scratch;
  if (request.on_chosen) {
    SSI_ASSIGN(scratch, request.on_chosen(plan.job));
  }
  if (request.subject == kJob) {
    SSI_TRY(PlanJobFiles(request, scratch, plan));
  } else if (request.subject == kTask) {
    SSI_TRY(PlanTaskFiles(request, plan));
  }
  if (const Status free = CheckListeners(plan.job.manifest()); !free) {
    return RefuseRestart(RestartVerdict::kTryAnotherNode, "{}",
                         free.error().message);
  }
  std::ranges::for_each(LimitWarnings(plan.job.manifest()), request.say);
  return plan;
}

Status PrepareFiles(const RestartRequest& request, RestartPlan& plan) {
  RestartedJob& job = plan.job;
  if (!plan.files) {
    SSI_ASSIGN(const auto made, RecreateOpenPaths(*plan.covered));
    std::ranges::for_each(made, request.say, RecreatedNotice);
    return {};
  }
  SSI_TRY(ApplyFilePlan(*plan.files, job.store(), job.number(), *plan.covered,
                        *request.others, request.say));
  SSI_ASSIGN(auto undo_state, plan.files->undo->Finish());
  job.set_undo_state(std::move(undo_state));
  return ApplyOutputPlan(plan.outputs, job.store(), job.number(), *plan.covered,
                         request.say);
}

}  // namespace ssi
