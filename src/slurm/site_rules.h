// A cluster's time limits and preemption, as they apply to one user. Pure.
#ifndef SSI_SLURM_SITE_RULES_H_
#define SSI_SLURM_SITE_RULES_H_

#include <functional>
#include <string>
#include <vector>

#include "slurm/fields.h"
#include "slurm/options.h"

namespace ssi::slurm {

// Each is empty for the default.
struct Placement {
  std::string partitions{};  // separated by commas
  std::string qos{};
  std::string account{};
};

// Times are seconds, and 0 is no limit.
struct SiteRules {
  struct Qos {
    std::string name{};
    unsigned max_wall = 0;
    std::string flags{};
    std::string preempt_mode{};
  };
  struct Association {
    std::string account{};
    std::string partition{};  // empty: all
    unsigned max_wall = 0;
    std::string default_qos{};
    bool is_default = false;
  };

  // From the four texts below, separated by form feeds.
  static SiteRules Parse(const std::string& text);
  // From `scontrol --oneliner show partition`.
  void AddPartitions(const std::string& text);
  // From `scontrol --oneliner show assoc_mgr`, which lacks the flags of a QOS
  // and the default one, but works where sacctmgr does not.
  void AddAccountingCache(const std::string& text);
  // From sacctmgr: lines NAME|FLAGS, and ACCOUNT|DEFAULT QOS|QOS LIST.
  void AddAccountingDetails(const std::string& flags,
                            const std::string& defaults);

  // Leaves only the limits of the partitions.
  void ForgetMaxWalls();

  // Returns the limit in each of the job's partitions that is known.
  [[nodiscard]] std::vector<unsigned> TimeLimits(const Placement& job) const;
  // From 24.11 on, a job may name several.
  [[nodiscard]] unsigned TimeLimitOfAnyQos(Placement job,
                                           const Fields& partition) const;
  [[nodiscard]] bool MayPreempt(const Placement& job) const;
  // For a job that runs.
  [[nodiscard]] bool PreemptsByCancelling(const Placement& job) const;

  std::vector<Fields> partitions;
  std::vector<Qos> qos;
  std::vector<Association> associations;
};

// Returns the text for SiteRules::Parse(). `run` returns a command's output.
std::string DescribeSite(const std::string& user,
                         const std::function<std::string(const Words&)>& run);

}  // namespace ssi::slurm

#endif  // SSI_SLURM_SITE_RULES_H_
