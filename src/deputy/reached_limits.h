// Tells the user, once for each, about the resource limits that keep a job's
// processes at home.
#ifndef SSI_DEPUTY_REACHED_LIMITS_H_
#define SSI_DEPUTY_REACHED_LIMITS_H_

#include <set>
#include <string_view>

namespace ssi {

// Owner:   HomeContext.
// Threads: event loop thread only.
class ReachedLimits {
 public:
  // Refusals come from other nodes as text, in which a limit is recognized by
  // the setting that raises it. Returns whether `reason` names one.
  bool OnRefusal(std::string_view reason);

 private:
  std::set<std::string_view> told_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REACHED_LIMITS_H_
