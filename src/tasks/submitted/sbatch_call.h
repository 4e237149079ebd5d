// What ssibatch gives to sbatch: its options, and a script that starts the
// runner. Pure.
#ifndef SSI_TASKS_SUBMITTED_SBATCH_CALL_H_
#define SSI_TASKS_SUBMITTED_SBATCH_CALL_H_

#include <string>

#include "slurm/options.h"
#include "slurm/site_rules.h"
#include "tasks/submitted/queue.pb.h"

namespace ssi::queue {

// Set for sbatch, to notice a wrapper that leads back to ssibatch.
inline constexpr const char* kSubmittingVariable = "SSI_SUBMITTING";

// The options by their source. sbatch reads the variables itself.
struct GivenOptions {
  slurm::Options header;
  slurm::Options command_line;
  slurm::Options all;
};

// Sets the job's options for sbatch, and its allocation. Refuses a job that
// could never finish.
Status PlanSubmission(const GivenOptions& given, const slurm::SiteRules& site,
                      Job& job);

// Those that sbatch gets for a planned job, from all sources.
slurm::Options OptionsOf(const Job& job);
// Plans it anew. Its own fields have the `changes` already.
Status PlanChanges(const slurm::Options& changes, const slurm::SiteRules& site,
                   Job& job);
// Gives a planned job another total time, in whole minutes; 0 is no limit.
Status ChangeTime(unsigned seconds, const slurm::SiteRules& site, Job& job);

// Whether the script has a command `scontrol requeue`.
bool CallsRequeue(const std::string& script);

// Whether ssi, and not only Slurm, deals with the end of its allocations.
bool IsContinued(const Job& job);

// Removes the options with these names from the header and the command line.
void RemoveOptions(SlurmSubmission& slurm, const slurm::Words& names);

void SetOption(SlurmSubmission& slurm, const std::string& name,
               const std::string& value);

// `runner` has the arguments for ssictl.
std::string WrapperScript(const SlurmSubmission& slurm,
                          const slurm::Words& runner);

enum class Refusal : std::uint8_t {
  kNoRoom,   // too many jobs, or too large an array
  kUnclear,  // Slurm may have the job all the same
  kOther,
};
// From sbatch's standard error.
Refusal RefusalIn(const std::string& text);

// Whether sbatch's message says that one allocation may not last that long.
bool IsRefusalOfTime(const std::string& text);

// 0 is no limit.
unsigned ShorterLimit(unsigned one, unsigned other);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_SBATCH_CALL_H_
