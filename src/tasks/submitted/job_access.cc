#include "tasks/submitted/job_access.h"

#include <unistd.h>

#include "base/this_machine.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

Result<RunningJob> FindRunningJob(const std::string& id) {
  SSI_ASSIGN(const FoundJob found, FindJob(id));
  JobSurvey survey;
  const accounting::PackedBatch job = DescribeJob(found, survey);
  const accounting::Task task = job.First();
  SSI_ASSIGN(const Ledger ledger, found.record.ReadLedger());
  if (job.size() > 1) {
    return Fail(
        ErrorCode::kInvalid,
        "job {} is an array: name one of its elements (see ssictl tasks)", id);
  }
  const std::uint32_t position = task.key() - 1;
  const JobArray array = found.record.Array();
  const int generation = GenerationOf(ledger, position);
  if (GetState(task) != accounting::TaskState::kRunning ||
      ledger.spans(generation).state() != Span::SUBMITTED) {
    return Fail(
        ErrorCode::kGone,
        "job {} is not running in a Slurm job of its own (see ssictl tasks)",
        id);
  }
  SSI_ASSIGN(const ElementRecord element,
             found.record.ReadElement(array.indexes[position]));
  const std::string& path = found.record.job().slurm().path();
  RunningJob running{{},
                     element.runtime_directory(),
                     element.ssictl(),
                     task.number(),
                     {slurm::FindSlurmCommand("scancel", path), "--full",
                      std::to_string(element.slurm_id())}};
  if (task.node() != HostName() || running.runtime_directory.empty()) {
    running.step = {slurm::FindSlurmCommand("srun", path),
                    fmt::format("--jobid={}", element.slurm_id()),
                    "--overlap",
                    "--nodes=1",
                    "--ntasks=1",
                    "--mem=0",
                    "--mpi=none",
                    "--quiet",
                    "--export=ALL"};
  }
  return running;
}

}  // namespace ssi::queue
