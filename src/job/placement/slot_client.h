// Keeps the daemon informed of a job's demand for slots, and receives its
// offers. Used by Placer.
#ifndef SSI_JOB_PLACEMENT_SLOT_CLIENT_H_
#define SSI_JOB_PLACEMENT_SLOT_CLIENT_H_

#include <functional>
#include <optional>
#include <string>

#include "balancer/placement_queue.h"
#include "job/job.h"

namespace ssi {

// Owner:   Placer, until the supervisor exits.
// Threads: event loop thread only.
class SlotClient {
 public:
  // Gets nullopt if automatic migration is turned off. Without a daemon the
  // offer has only home.
  using OnOffer = std::function<void(std::optional<balancer::SlotOffer>)>;

  SlotClient(const Job& job, OnOffer on_offer)
      : job_(job), on_offer_(std::move(on_offer)), timer_(job.loop) {}

  // Sends the demand soon if it has grown, and else in time to keep the slots.
  void Report(const balancer::SlotDemand& demand);
  // Why the job has too few slots, for the user.
  [[nodiscard]] const std::string& shortage() const { return shortage_; }

 private:
  void Ask();
  void OnAnswer(const Result<wire::Response>& answer);

  const Job& job_;
  OnOffer on_offer_;
  Timer timer_;
  balancer::SlotDemand demand_;
  balancer::SlotOffer offer_;
  std::string shortage_;
  unsigned asked_for_ = 0;
  Nanos asked_at_{};
  Nanos due_{};  // of the timer
  bool is_asking_ = false;
};

}  // namespace ssi

#endif  // SSI_JOB_PLACEMENT_SLOT_CLIENT_H_
