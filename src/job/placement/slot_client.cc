#include "job/placement/slot_client.h"

#include <algorithm>

#include "base/cpus.h"

namespace ssi {

namespace {

unsigned TotalSlots(const balancer::SlotDemand& demand) {
  unsigned total = demand.wanted;
  for (const auto& [node, used] : demand.used) {
    total += used;
  }
  return total;
}

balancer::SlotOffer OfferIn(const wire::SlotsResponse& slots, unsigned cpus) {
  balancer::SlotOffer offer{
      .home_slots = std::max(1U, slots.home_cpus() / cpus),
      .home_memory_free = slots.home_memory_free(),
      .is_login_node = slots.login_node()};
  for (const wire::NodeSlots& node : slots.nodes()) {
    // The slowest link that it may use.
    if (offer.nodes.empty() ||
        (node.slots() > 0 && InNanos(node.call_seconds()) > offer.link.call)) {
      offer.link.call = InNanos(node.call_seconds());
      offer.link.move = InNanos(node.move_seconds());
      offer.link.bytes_per_second = std::max(1e5, node.bytes_per_second());
    }
    offer.nodes.push_back({node.node(), node.slots(), node.memory_free()});
  }
  return offer;
}

}  // namespace

void SlotClient::Report(const balancer::SlotDemand& demand) {
  using namespace std::chrono_literals;
  demand_ = demand;
  const Nanos due =
      asked_at_ + (TotalSlots(demand) > asked_for_ ? 10ms : 250ms);
  if (!is_asking_ && (!timer_.running() || due < due_)) {
    due_ = due;
    timer_.Start(std::max(Nanos(0), due - job_.clock.Monotonic()),
                 [this] { Ask(); });
  }
}

void SlotClient::Ask() {
  wire::Request request;
  wire::SlotsRequest& slots = *request.mutable_slots();
  slots.set_job(job_.id);
  slots.set_cpus(job_.options.cpus);
  slots.set_memory(job_.options.memory);
  slots.mutable_used()->insert(demand_.used.begin(), demand_.used.end());
  slots.set_wanted(demand_.wanted);
  slots.set_used_at_home(demand_.used_at_home * job_.options.cpus);
  asked_for_ = TotalSlots(demand_);
  asked_at_ = job_.clock.Monotonic();
  is_asking_ = true;
  job_.link->Ask(std::move(request),
                 [this](const auto& answer) { OnAnswer(answer); });
}

void SlotClient::OnAnswer(const Result<wire::Response>& answer) {
  is_asking_ = false;
  if (answer && answer->slots().disabled()) {
    on_offer_(std::nullopt);
    return;
  }
  if (answer && answer->has_slots()) {
    offer_ = OfferIn(answer->slots(), job_.options.cpus);
    shortage_ = answer->slots().waits_for();
  } else {
    // No worker can come, so the job goes on at home.
    offer_.nodes.clear();
    offer_.is_login_node = false;
    offer_.home_slots = std::max(
        offer_.home_slots,
        static_cast<unsigned>(AllowedCpus().size()) / job_.options.cpus);
    shortage_ = answer ? answer->error() : answer.error().message;
  }
  on_offer_(offer_);
}

}  // namespace ssi
