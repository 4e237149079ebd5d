// One look at the user's jobs. Their records say how far they are, and Slurm
// whether they still go on. It changes no job.
#ifndef SSI_TASKS_SUBMITTED_JOB_SURVEY_H_
#define SSI_TASKS_SUBMITTED_JOB_SURVEY_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "tasks/submitted/dependencies.h"
#include "tasks/submitted/job_record.h"
#include "tasks/submitted/slurm_listing.h"

namespace ssi::queue {

class JobSurvey {
 public:
  using Visitor = std::function<void(const accounting::Task&)>;
  struct View {
    accounting::Batch summary;  // without tasks
    Elements elements;
    // Those with checkpoints, whose end only Slurm's accounting can tell.
    Positions forgotten{};
    // Those that are known to be cancelled, but not yet cleaned up.
    Positions abandoned{};
  };

  // Whether a job can never start depends on the whole chain before it.
  enum class Depth : std::uint8_t { kOwnState, kDependencies };
  JobSurvey() = default;
  explicit JobSurvey(Depth depth) : depth_(depth) {}

  // Makes the next survey ask Slurm.
  static void ForgetListing(const JobRecord& record);

  // `index` selects one element; all others then count as waiting.
  View Look(const JobRecord& record, std::optional<std::uint32_t> index = {},
            const Visitor& visit = {});
  // Asks Slurm at most twice a minute, among all processes.
  const SlurmListing& ListingFor(const JobRecord& record);

  // Returns nullopt if only Slurm knows one of the jobs that `job` waits for.
  std::optional<Dependencies> DependenciesOf(const Job& job);
  Dependencies::Verdict Judge(const Dependencies& dependencies,
                              std::uint32_t index,
                              bool has_earlier_namesake = false);

 private:
  Dependencies::Other FindOther(std::uint32_t id);
  bool IsBlocked(const Job& job, const Elements& elements);

  Depth depth_ = Depth::kDependencies;
  std::map<std::string, SlurmListing> listings_;  // by their files
  std::map<std::uint32_t, std::optional<View>> others_;
};

// A whole job, or one element.
struct FoundJob {
  JobRecord record;
  JobName name;
};

// An element also goes by its own SLURM_JOB_ID.
Result<FoundJob> FindJob(JobName name);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_SURVEY_H_
