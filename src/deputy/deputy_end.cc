// How the process ends: here, elsewhere, or lost with a node.
#include <signal.h>

#include <spdlog/spdlog.h>

#include "deputy/deputy.h"
#include "migration/image_wire.h"
#include "migration/move_wire.h"
#include "process/descriptors/descriptions.h"
#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

namespace session = proto::session;

Status Deputy::OnExit(std::span<const std::byte> payload) {
  wire::Exit exit;
  SSI_TRY(proto::DecodeMessage(payload, exit));
  if (!process_.Away() || placement_.IsOver()) {
    return {};
  }
  for (const auto& file : exit.files()) {
    SSI_ASSIGN(auto ended, migration::SharedFileFromWire(file));
    SetPosition({process_.pid, ended.numbers[0]}, ended.position);
  }
  // A SIGKILL that is sent at home ends the stand-in, and its remote after it:
  // this one came from something there.
  bool foreign = exit.killed() && exit.code() == SIGKILL && !exit.unborn();
  if (foreign || !exit.reason().empty()) {
    std::string why =
        exit.reason().empty()
            ? "something there has killed it, maybe for want of memory"
            : exit.reason().substr(0, migration::kMostText);
    ReportLoss(why);
  }
  if (!exit.killed() && exit.code() == 0) {
    ReportDeferred(process_.open_files->writes().TakeDeferred());
  }
  EndLike(exit);
  return {};
}

// Where it is away now.
void Deputy::ReportLoss(const std::string& why) {
  std::string reason = fmt::format(
      "node {}: {}; process {} ({}) computed there and is lost with its work",
      Where(), why, Raw(process_.pid), process_.command);
  process_.history.Note(places_.clock.Real(), reason);
  hooks_.lost(reason);
}

// The stand-in ends as its remote did: parents, waits and exit statuses are
// the kernel's own.
void Deputy::EndLike(const wire::Exit& exit) {
  Feed(placement::EndsThere{});
  WatchEnd();
  process_.threads.GiveUpOffers();  // or their stops would never come
  auto status = exit.killed() ? process_.stand_in->DieBySignal(exit.code())
                              : process_.stand_in->Exit(exit.code());
  if (!status && status.error().code != ErrorCode::kGone) {
    spdlog::error("process {} cannot end as it did: {}", Raw(process_.pid),
                  status.error().message);
    ::kill(Raw(process_.pid), SIGKILL);
  }
}

void Deputy::OnEnded() {
  if (Ended()) {
    return;
  }
  leader_timer_.Stop();
  end_timer_.Stop();
  wait_timer_.Stop();
  usage_.End();
  EndRemote();
  SettleUsage();
  places_.children.OnEnded(process_.pid, process_.history.CpuAway());
  process_.history.CountHomeCalls(process_.threads.Counts());
  // A short program can end before the reason why it stayed has been reported.
  if (const auto over = move_ ? move_->outcome() : std::nullopt;
      over && over->outcome == migration::Outcome::kStayed) {
    Feed(placement::Stayed{over->reason});
  }
  Feed(placement::Ended{});
  if (move_) {
    move_->OnProcessGone("it ended");
  }
}

void Deputy::SettleUsage() {
  if (process_.session) {
    usage_.Settle(process_.session->node());
  } else {
    usage_.EndAtHome();
  }
}

}  // namespace ssi
