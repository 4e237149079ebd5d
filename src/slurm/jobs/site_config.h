// The settings of slurm.conf that decide what becomes of an interrupted job.
// Pure.
#ifndef SSI_SLURM_JOBS_SITE_CONFIG_H_
#define SSI_SLURM_JOBS_SITE_CONFIG_H_

#include <optional>
#include <string>

namespace ssi::slurm {

struct SiteConfig {
  // From `scontrol show config`.
  static std::optional<SiteConfig> Parse(const std::string& text);

  bool requeues_by_default = false;  // JobRequeue
  unsigned node_timeout = 0;         // SlurmdTimeout, in seconds
  unsigned kill_wait = 0;            // from SIGTERM to SIGKILL, likewise
};

}  // namespace ssi::slurm

#endif  // SSI_SLURM_JOBS_SITE_CONFIG_H_
