#include "node/membership/peers.h"

#include <algorithm>

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "node/membership/reachable_address.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using balancer::Member;
using balancer::State;

constexpr Nanos kMaintenanceInterval = 1s;  // idle connections and retries

bool IsLiveMember(const Member& member) {
  return member.state != State::kDown && member.state != State::kNeverUp;
}

// Counts the time left down, but not to 0, which means no limit.
balancer::Load LoadAtPresent(const balancer::AgedLoad& aged) {
  balancer::Load load = aged.load;
  if (load.time_left > 0) {
    load.time_left = std::max(
        load.time_left - static_cast<float>(InSeconds(aged.age)), 0.001F);
  }
  return load;
}

}  // namespace

Peers::Peers(Loop& loop, const Clock& clock, const proto::Key& cluster_key,
             wire::NodeInfo self, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      self_(std::move(self)),
      id_(balancer::IdOf(self_.name())),
      hooks_(std::move(hooks)),
      membership_(id_, self_.incarnation(), RandomId, Now()),
      board_(id_),
      log_([this](balancer::NodeId node) { return InfoOfNode(node); }),
      routes_(loop, clock, cluster_key,
              {[this](DecodedGossip heard, const std::string& address) {
                 OnGossip(std::move(heard), address);
               },
               [this](balancer::NodeId to, std::span<const std::byte> message) {
                 SendByLink(to, message);
               }}),
      links_(loop, clock, cluster_key, self_,
             {hooks_.on_request,
              [this](const wire::NodeInfo& info) { Learn(info, true); },
              [this](const std::string& node, const proto::FrameHeader& header,
                     std::span<const std::byte> payload) {
                OnFrame(node, header, payload);
              }}),
      timer_(loop),
      tick_(loop) {
  routes_.SetSenderIdentity(id_, self_.incarnation());
}

Peers::~Peers() = default;

void Peers::Start(const std::string& address,
                  const std::vector<std::string>& join) {
  if (auto status = routes_.Listen(address); !status) {
    spdlog::warn("{}: membership falls back to TCP, which causes more traffic",
                 status.error().message);
  }
  if (join.empty()) {
    BecomeUp();
  }
  for (const auto& member : join) {
    Join(member, [](const Status&) {});
  }
  Tick();
  SetTimer();
}

void Peers::Tick() {
  tick_.Start(kMaintenanceInterval, [this] { Tick(); });
  links_.Tick();
  RepeatEndedJobs();
  ForgetEndedWorkers();
  bool alone = !AnyUp();
  for (const auto& [address, wanted] : std::map(join_targets_)) {
    if (!wanted.trying && (alone || !wanted.reached)) {
      TryJoin(address, [](const Status&) {});
    }
  }
}

// ---- joining ----------------------------------------------------------------

void Peers::Join(const std::string& address, OnDone done) {
  join_targets_.try_emplace(address);
  TryJoin(address, std::move(done));
}

void Peers::TryJoin(const std::string& address, OnDone done) {
  join_targets_[address].trying = true;
  links_.Open({"", address}, [this, address, done = std::move(done)](
                                 const Result<std::string>& node) {
    join_targets_[address].trying = false;
    // A join list shared by all nodes includes this node too.
    if (node || node.error().message == Links::kItself) {
      join_targets_[address].reached = true;
      join_targets_[address].error = {};
      repeats_.Forget();  // log future failures again
    } else {
      join_targets_[address].error = node.error();
      if (repeats_.IsNew(address + node.error().message)) {
        spdlog::warn("{}: {}", address, node.error().message);
      }
    }
    // The node is usable even if joining failed.
    BecomeUp();
    if (!node) {
      done(std::unexpected(node.error()));
      return;
    }
    SendState(*node, true);
    done({});
  });
}

void Peers::JoinOnce(const std::string& address,
                     std::function<void(const Result<std::string>&)> then) {
  links_.Open({"", address},
              [this, then = std::move(then)](const Result<std::string>& node) {
                if (node) {
                  SendState(*node, true);
                }
                then(node);
              });
}

// ---- requests ---------------------------------------------------------------

const Peers::Peer* Peers::FindPeer(const std::string& node) const {
  auto peer = peers_.find(balancer::IdOf(node));
  return peer == peers_.end() ? nullptr : &peer->second;
}

void Peers::Ask(const std::string& node, wire::Request request,
                OnResponse on_response) {
  const Peer* peer = FindPeer(node);
  const Member* member = membership_.Find(balancer::IdOf(node));
  if (peer == nullptr || member == nullptr) {
    on_response(Fail(ErrorCode::kInvalid, "no node {} in this cluster ({})",
                     node, Names()));
    return;
  }
  if (!IsLiveMember(*member)) {
    on_response(
        Fail(ErrorCode::kGone, "node {} is down: {}", node, ReasonOf(*member)));
    return;
  }
  links_.Ask({node, peer->info.address()}, std::move(request),
             [this, node, on_response = std::move(on_response)](
                 Result<wire::Response> response) {
               if (response && response->has_session()) {
                 response->mutable_session()->set_address(AddressOf(node));
               }
               if (response && response->task_host().has_session()) {
                 response->mutable_task_host()->mutable_session()->set_address(
                     AddressOf(node));
               }
               on_response(std::move(response));
             });
}

void Peers::NotifyJobEnded(const std::string& node, const std::string& job) {
  auto id = balancer::IdOf(node);
  if (auto peer = peers_.find(id); peer != peers_.end()) {
    peer->second.ended_jobs.insert(job);
  }
  wire::Request request;
  request.mutable_job_ended()->set_job(job);
  Ask(node, std::move(request),
      [this, id, job](const Result<wire::Response>& response) {
        auto peer = peers_.find(id);
        if (response && peer != peers_.end()) {
          peer->second.ended_jobs.erase(job);
        }
      });
}

// A notification still in flight is sent twice, which is harmless.
void Peers::RepeatEndedJobs() {
  for (const auto& [id, peer] : peers_) {
    const Member* member = membership_.Find(id);
    if (member != nullptr && IsLiveMember(*member)) {
      for (const auto& job : std::set(peer.ended_jobs)) {
        NotifyJobEnded(peer.info.name(), job);
      }
    }
  }
}

// ---- queries ----------------------------------------------------------------

bool Peers::IsUp(const std::string& node) const {
  const Member* member = membership_.Find(balancer::IdOf(node));
  return member != nullptr && IsLiveMember(*member);
}

bool Peers::AnyUp() const {
  return std::ranges::any_of(membership_.members(), IsLiveMember);
}

std::set<std::string> Peers::Up() const {
  std::set<std::string> names;
  for (const auto& [id, peer] : peers_) {
    if (IsUp(peer.info.name())) {
      names.insert(peer.info.name());
    }
  }
  return names;
}

bool Peers::Knows(const std::string& node) const {
  return node == self_.name() || FindPeer(node) != nullptr;
}

std::string Peers::Names() const {
  std::vector<std::string> names;
  names.reserve(peers_.size());
  for (const auto& [id, peer] : peers_) {
    if (!IsHidden(peer)) {
      names.push_back(peer.info.name());
    }
  }
  std::ranges::sort(names);
  return names.empty()
             ? self_.name()
             : fmt::format("{}, {}", self_.name(), fmt::join(names, ", "));
}

Nanos Peers::LastHeard(const std::string& node) const {
  const Peer* peer = FindPeer(node);
  return peer != nullptr && IsUp(node) ? peer->heard : Nanos(0);
}

std::string Peers::AddressOf(const std::string& node) const {
  const Peer* peer = FindPeer(node);
  return peer == nullptr ? "" : peer->info.address();
}

// Returns an empty string for a healthy node.
std::string Peers::ReasonOf(const Member& member) const {
  if (member.silent) {
    return NameOf(balancer::Reason::kNoAnswer);
  }
  if (member.state == State::kUp) {
    return "";
  }
  const auto* event =
      membership_.history().Find(member.node, member.version(), member.state);
  return event == nullptr ? "" : NameOf(event->reason);
}

void Peers::List(wire::NodesResponse& nodes) const {
  auto& self = *nodes.add_nodes();
  *self.mutable_info() = self_;
  *self.mutable_load() = hooks_.load();
  self.set_state(NameOf(membership_.self().state));
  for (std::size_t i = 0; i < proto::kDatagramFaults; ++i) {
    if (routes_.dropped()[i] != 0) {
      (*self.mutable_dropped())[NameOf(static_cast<proto::DatagramFault>(i))] =
          routes_.dropped()[i];
    }
  }
  std::map<balancer::NodeId, balancer::Load> loads;
  for (const auto& aged :
       board_.Newest(balancer::LoadBoard::kMaxLoads, clock_.Boot())) {
    loads.emplace(aged.node, LoadAtPresent(aged));
  }
  std::vector<wire::NodeStatus> others;
  for (const auto& member : membership_.members()) {
    auto peer = peers_.find(member.node);
    if (peer == peers_.end() || IsHidden(peer->second)) {
      continue;
    }
    auto& status = others.emplace_back();
    *status.mutable_info() = peer->second.info;
    if (auto load = loads.find(member.node); load != loads.end()) {
      *status.mutable_load() = FromLoad(load->second);
    }
    status.set_state(NameOf(member.state));
    status.set_reason(ReasonOf(member));
    status.set_age(InSeconds(clock_.Boot() - peer->second.heard));
  }
  std::ranges::sort(others, {}, [](const wire::NodeStatus& status) {
    return status.info().name();
  });
  for (auto& status : others) {
    *nodes.add_nodes() = std::move(status);
  }
  for (const auto& [address, wanted] : join_targets_) {
    if (!wanted.reached && !wanted.error.message.empty()) {
      auto& status = *nodes.add_nodes();
      status.mutable_info()->set_name(address);  // its name is unknown
      status.mutable_info()->set_address(address);
      status.set_state(NameOf(State::kNeverUp));
      status.set_reason(wanted.error.message);
      if (wanted.error.code == ErrorCode::kUnsupported) {
        status.set_is_other_release(true);
      }
    }
  }
}

wire::EventsResponse Peers::Events() const {
  return log_.All(membership_.history());
}

}  // namespace ssi
