// What squeue says of the user's jobs. Pure.
#ifndef SSI_TASKS_SUBMITTED_SLURM_LISTING_H_
#define SSI_TASKS_SUBMITTED_SLURM_LISTING_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tasks/submitted/elements.h"

namespace ssi::queue {

class SlurmListing {
 public:
  static constexpr const char* kNeverSatisfied = "DependencyNeverSatisfied";
  static constexpr const char* kFormat = "--format=%i|%T|%r|%E|";

  enum class State : std::uint8_t {
    kPending,
    kActive,
    kCompleted,
    kCancelled,
    kFailed,
  };
  struct Entry {
    // Whether Slurm has ended it, rather than its script.
    [[nodiscard]] bool IsByForce() const {
      return name == "TIMEOUT" || name == "PREEMPTED" || name == "NODE_FAIL";
    }

    State state = State::kActive;
    std::string name{};  // Slurm's, for that state
    std::string reason{};
  };

  SlurmListing() = default;  // Slurm has not answered
  SlurmListing(const std::string& text, double asked_at);

  [[nodiscard]] double asked_at() const { return asked_at_; }
  // Returns null if Slurm does not have it.
  [[nodiscard]] const Entry* Find(const JobName& name) const;
  // Of the elements of one Slurm job.
  [[nodiscard]] std::size_t CountUnfinished(std::uint32_t id) const;

 private:
  struct Range {
    JobArray indexes;
    Entry entry;
  };

  double asked_at_ = 0;
  std::map<std::pair<std::uint32_t, std::uint32_t>, Entry>
      single_;  // by id and index
  std::multimap<std::uint32_t, Range> ranges_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_SLURM_LISTING_H_
