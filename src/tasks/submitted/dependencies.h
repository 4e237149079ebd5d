// sbatch's --dependency, where Slurm cannot decide it: whether an element may
// start, must wait, or never can. Pure.
#ifndef SSI_TASKS_SUBMITTED_DEPENDENCIES_H_
#define SSI_TASKS_SUBMITTED_DEPENDENCIES_H_

#include <functional>
#include <string>
#include <vector>

#include "tasks/submitted/elements.h"

namespace ssi::queue {

struct Dependencies {
  // From the best to the worst.
  enum class Verdict : std::uint8_t { kMet, kPending, kBlocked };
  struct Term {
    std::string type;  // "afterok"
    JobName job;       // none for "singleton"
  };
  struct Other {
    const Elements* elements = nullptr;  // null if the job is not known
    bool is_blocked = false;
  };
  struct Facts {
    std::function<Other(std::uint32_t id)> find;
    bool has_earlier_namesake = false;
  };

  static Result<Dependencies> Parse(const std::string& text);
  // Whether the verdict can differ between the elements of an array.
  [[nodiscard]] bool IsPerElement() const;
  [[nodiscard]] Verdict Judge(std::uint32_t index, const Facts& facts) const;

  std::vector<Term> terms;
  bool needs_only_one = false;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_DEPENDENCIES_H_
