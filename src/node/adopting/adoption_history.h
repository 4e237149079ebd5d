// Accumulates the history and statistics of an adopted process across its
// successive home supervisors, each of which knows only its own lifetime.
// Adoptions keeps one per process.
#ifndef SSI_NODE_ADOPTING_ADOPTION_HISTORY_H_
#define SSI_NODE_ADOPTING_ADOPTION_HISTORY_H_

#include "proto/control.pb.h"

namespace ssi {

class AdoptionHistory {
 public:
  // Adds the final report of an exiting supervisor.
  void Add(wire::WhyResponse parting);
  // Records that the user locked or unlocked the process.
  void SetLocked(bool locked) { all_.mutable_process()->set_steered(locked); }

  // Merges the accumulated history into a current report.
  void AddTo(wire::ProcessStatus& process) const;
  void AddTo(wire::WhyResponse& why) const;

 private:
  wire::WhyResponse all_;
};

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_ADOPTION_HISTORY_H_
