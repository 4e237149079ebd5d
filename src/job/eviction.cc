#include "job/eviction.h"

#include <utility>

namespace ssi {

void Eviction::Request(JobLink& daemon, Subject subject) {
  if (!round_ && subject.presence() != Presence::kGone) {
    round_ = std::make_shared<Round>(
        Round{daemon, std::move(subject), clock_.Monotonic()});
    AskDaemon("");
  }
}

void Eviction::AskDaemon(const std::string& failed) {
  // Most of Slurm's 30 s of notice must remain for the way home.
  constexpr int kMaxAttempts = 4;
  constexpr std::chrono::seconds kSearchLimit{5};
  constexpr std::chrono::seconds kDaemonLimit{2};
  if (++round_->attempts > kMaxAttempts ||
      clock_.Monotonic() - round_->began > kSearchLimit) {
    MoveTo("");
    return;
  }
  wire::Request request;
  auto& move = *request.mutable_move();
  move.set_pid(round_->subject.pid);
  move.set_evicted_from(round_->subject.node);
  move.set_node(failed);
  move.mutable_load()->set_memory(round_->subject.memory);
  timer_.Start(kDaemonLimit, [this] { MoveTo(""); });
  round_->daemon.Ask(std::move(request),
                     [this, round = std::weak_ptr(round_)](
                         const Result<wire::Response>& picked) {
                       if (!round.expired()) {
                         MoveTo(picked ? picked->move().node() : "");
                       }
                     });
}

void Eviction::MoveTo(const std::string& node) {
  constexpr std::chrono::milliseconds kPause{20};
  timer_.Stop();
  const Subject subject = round_->subject;
  const Presence presence = subject.presence();
  if (presence == Presence::kGone) {
    round_.reset();
  } else if (node.empty()) {
    round_.reset();
    subject.send_home();
  } else if (presence == Presence::kMigrating) {
    timer_.Start(kPause, [this, node] { MoveTo(node); });
  } else {
    subject.move(node,
                 [this, node, round = std::weak_ptr(round_)](bool failed) {
                   if (round.expired()) {
                     return;
                   }
                   if (failed) {
                     AskDaemon(node);
                   } else {
                     round_.reset();
                   }
                 });
  }
}

}  // namespace ssi
