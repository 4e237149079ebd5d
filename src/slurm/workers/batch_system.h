// The interface to Slurm and PBS: submit, query and cancel a pool's jobs with
// their command-line tools. Used by PoolRunner and `ssictl workers add`.
#ifndef SSI_SLURM_WORKERS_BATCH_SYSTEM_H_
#define SSI_SLURM_WORKERS_BATCH_SYSTEM_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "slurm/workers/command.h"
#include "slurm/workers/pool.pb.h"

namespace ssi::workers {

inline constexpr Nanos kCommandTimeout = std::chrono::seconds(60);

struct JobHandle {
  std::string id;  // empty if its submission was not answered
  std::string name;
  bool is_confirmed = false;  // the id has lately been seen with this name
};

struct ListedJob {
  enum class Phase : std::uint8_t {
    kQueued,
    kRunning,
    kSuspended,
    kEnding,
    // The job is over in the remaining phases.
    kExited,
    kCancelled,
    kPreempted,  // or its node failed
  };
  std::string id{};
  std::string name{};
  Phase phase = Phase::kQueued;
  std::string reason{};  // why it waits, or else its state, verbatim
  double time_left = 0;  // seconds; 0 if not known
  double cpu_seconds = 0;
  bool is_out_of_memory = false;  // from its log

  [[nodiscard]] bool IsOver() const { return phase >= Phase::kExited; }
};

struct CheckedOptions {
  unsigned time_limit = 0;  // seconds; 0 if not known
  std::string warning{};
};

// Threads: any. The methods block, and change no member.
class BatchSystem {
 public:
  virtual ~BatchSystem() = default;

  // Fails if the pool's options cannot yield a worker.
  [[nodiscard]] virtual Result<CheckedOptions> Check() const = 0;
  // Submits the worker directory's script, and returns the job's id. After any
  // error but kDenied the job may exist.
  [[nodiscard]] virtual Result<std::string> Submit(
      const std::string& name) const = 0;
  // Lists this user's jobs: at least those of `jobs` that are not over.
  [[nodiscard]] virtual Result<std::vector<ListedJob>> Query(
      const std::vector<JobHandle>& jobs) const = 0;
  // Pools with the same text get the same answer from Query(). Returns "" if
  // that depends on their jobs.
  [[nodiscard]] virtual std::string SharedQueue() const { return ""; }
  // Spares a job that has the id but not the name.
  [[nodiscard]] virtual Status Cancel(const JobHandle& job) const = 0;
};

// The commands run in `directory`.
std::shared_ptr<const BatchSystem> MakeBatchSystem(
    const Settings& settings, const std::string& directory,
    Nanos timeout = kCommandTimeout);

// Selects the variables that the commands and the workers need.
std::vector<std::string> PoolEnvironment(const char* const* environment);
bool IsKeptByPools(const std::string& name);

// ---- for the implementations ------------------------------------------------

std::shared_ptr<const BatchSystem> MakeSlurm(std::vector<std::string> options,
                                             CommandContext context);
std::shared_ptr<const BatchSystem> MakePbs(std::vector<std::string> options,
                                           CommandContext context);

// Interprets the output of a submit command as Submit() does.
Result<std::string> SubmittedId(const CommandOutput& output);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_BATCH_SYSTEM_H_
