// Decides what a seed of the consistency test does in a given setting.
#ifndef SSI_TEST_CLUSTER_CONSISTENCY_SEED_PLAN_H_
#define SSI_TEST_CLUSTER_CONSISTENCY_SEED_PLAN_H_

#include <cstdint>
#include <string>
#include <vector>

namespace ssi::test {

// Where the guest's directories are. kMixed: "top" is at home, and "tree",
// which has the channels, is shared. kInMount: all are on n2, and are reached
// through `ssictl mount`.
enum class FileLayout : std::uint8_t { kAtHome, kShared, kMixed, kInMount };

struct JobSetting {
  FileLayout files = FileLayout::kAtHome;
  bool checkpoints = false;
  bool static_tree = false;
  std::string probe{};     // for SSI_PROBE on all nodes
  std::string features{};  // added to those of each seed
};

struct SeedPlan {
  std::uint64_t seed = 0;
  std::string features;  // of guests/consistency/feature_list.h
  bool slow_link = false;

  [[nodiscard]] bool Has(const std::string& feature) const;
  [[nodiscard]] std::vector<std::string> Command() const;
};

SeedPlan PlanSeed(std::uint64_t seed, const JobSetting& setting);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CONSISTENCY_SEED_PLAN_H_
