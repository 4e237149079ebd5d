#ifndef SSI_NODE_ADOPTING_ADOPTED_PAST_H_
#define SSI_NODE_ADOPTING_ADOPTED_PAST_H_

#include "proto/control.pb.h"

namespace ssi {

// What is known of an adopted process from the home supervisors that it has
// had, each of which knows only its own time.
class AdoptedPast {
 public:
  // Of one that ends.
  void Add(wire::WhyResponse parting);
  // By a person.
  void SetLocked(bool locked) { all_.mutable_process()->set_steered(locked); }

  // To what is known without it.
  void AddTo(wire::ProcessStatus& process) const;
  void AddTo(wire::WhyResponse& why) const;

 private:
  wire::WhyResponse all_;
};

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_ADOPTED_PAST_H_
