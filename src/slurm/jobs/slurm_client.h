// Calls Slurm's own commands, whatever else has their names in PATH.
#ifndef SSI_SLURM_JOBS_SLURM_CLIENT_H_
#define SSI_SLURM_JOBS_SLURM_CLIENT_H_

#include <optional>
#include <string>

#include "base/environment.h"
#include "slurm/find_command.h"
#include "slurm/jobs/job_view.h"
#include "slurm/options.h"
#include "slurm/site_rules.h"
#include "slurm/workers/command.h"

namespace ssi::slurm {

// Threads: any. Each method blocks for up to the timeout.
class SlurmClient {
 public:
  // `cluster` is empty for the local one.
  SlurmClient(std::string path, const std::string& cluster, Nanos timeout);

  [[nodiscard]] workers::CommandOutput Run(Words words) const;
  // Fails with Slurm's message.
  Status Order(Words words) const;

  // Returns nullopt if the controller does not answer, or does not know `job`.
  [[nodiscard]] std::optional<JobView> ShowJob(const std::string& job) const;
  // For SiteRules::Parse(). What cannot be found out is left empty.
  [[nodiscard]] std::string DescribeSite() const;
  // Such as 2405, or 0.
  [[nodiscard]] unsigned Release() const;

 private:
  std::string path_;
  workers::CommandContext context_;
};

}  // namespace ssi::slurm

#endif  // SSI_SLURM_JOBS_SLURM_CLIENT_H_
