// The variables by which the commands in tasks/commands know their task. Saved
// tasks keep them across upgrades, so their meaning never changes. Pure.
#ifndef SSI_TASKS_JOB_VARIABLES_H_
#define SSI_TASKS_JOB_VARIABLES_H_

#include <array>
#include <csignal>
#include <cstdint>
#include <string>

#include "base/environment.h"

namespace ssi::tasks {

// The directory of the commands.
inline constexpr const char* kCommandsVariable = "SSI_JOB_COMMANDS";
// The file in which steps lock their CPUs. No other task in sight has this
// value.
inline constexpr const char* kStepsVariable = "SSI_JOB_STEPS";
// --ntasks, or 0. Without it the CPUs may serve as threads or as ranks.
inline constexpr const char* kRanksVariable = "SSI_JOB_RANKS";
// Seconds of CLOCK_MONOTONIC, which stands still while a task is saved.
inline constexpr const char* kStartVariable = "SSI_JOB_START";
inline constexpr const char* kTimeoutVariable = "SSI_JOB_TIMEOUT";  // seconds
// The script's path, which scripts get from `scontrol show job`.
inline constexpr const char* kScriptVariable = "SSI_JOB_SCRIPT";
// Replaces that path under ssibatch, which runs a copy.
inline constexpr const char* kOriginalVariable = "SSI_JOB_ORIGINAL";
// Under --requeue, the pid of the task host. `scontrol requeue` queues
// RequeueSignal() for it, with the task's id.
inline constexpr const char* kRequeueVariable = "SSI_JOB_REQUEUE";
inline int RequeueSignal() {
  return SIGRTMIN;
}
// Set if the task is a Slurm job of its own: the directory of its record.
// kOwnRequeueFile there says that the script has requeued the job.
inline constexpr const char* kRecordVariable = "SSI_JOB_RECORD";
inline constexpr const char* kOwnRequeueFile = "/own-requeue";
// Set if its sbatch leads to ssibatch, which the node need not have in PATH.
inline constexpr const char* kSbatchVariable = "SSI_JOB_SBATCH";
// Set in a rehearsal, which submits no jobs.
inline constexpr const char* kRehearsalVariable = "SSI_REHEARSAL";
// The fingerprints of the variables that ssi has set.
inline constexpr const char* kDefaultsVariable = "SSI_JOB_DEFAULTS";

inline constexpr std::array kSlurmCommands = {"srun",    "scontrol", "squeue",
                                              "scancel", "sbatch",   "sacct",
                                              "sstat",   "sbcast"};
inline constexpr std::array kPbsCommands = {"qdel", "qstat", "qsub"};
inline constexpr std::array kContainerCommands = {"apptainer", "singularity"};
// In their directory: the current worker's job id and node name.
inline constexpr const char* kWorkerFile = ".worker";
// Likewise, for a submitted job: the variables that describe it, each followed
// by NUL. They override the caller's, as the controller's answer would.
inline constexpr const char* kJobFile = ".job";
// Only there, since srun takes Slurm's variables for these as options.
inline constexpr const char* kCpusPerRankVariable = "SSI_JOB_CPUS_PER_RANK";
inline constexpr const char* kMemoryVariable = "SSI_JOB_MEMORY";  // MiB

// `variable` is NAME=VALUE.
std::string FingerprintOf(const std::string& variable);

// The variable in which bash exports a function.
inline std::string FunctionVariable(const std::string& name) {
  return "BASH_FUNC_" + name + "%%";
}

// The memory of a job with Slurm's variables, in MiB; 0 if they do not say.
std::uint64_t MemoryIn(const Environment& job);

// Removes what ssi has added for a task and the task has not changed.
Environment WithoutJobVariables(Environment environment);

// Replaces `id` wherever it is not part of a longer number.
std::string ReplaceJobId(std::string text, const std::string& id,
                         const std::string& replacement);
inline bool HasJobId(const std::string& text, const std::string& id) {
  return ReplaceJobId(text, id, "") != text;
}

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_VARIABLES_H_
