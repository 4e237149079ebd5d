// Deputy: handles process exit, at home or remote, and loss of the node.
#include <signal.h>

#include <spdlog/spdlog.h>

#include "deputy/deputy.h"
#include "migration/image_wire.h"
#include "migration/move_wire.h"
#include "process/descriptors/file_descriptions.h"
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
    SetPosition({process_.pid, ended.fds[0]}, ended.position);
  }
  // A SIGKILL sent at home kills the stand-in first and the remote second, so
  // this one originated on the remote node.
  bool foreign = exit.killed() && exit.code() == SIGKILL && !exit.unborn();
  if (foreign || !exit.reason().empty()) {
    std::string why = exit.reason().empty()
                          ? "killed on that node, possibly out of memory"
                          : exit.reason().substr(0, migration::kMaxPeerText);
    ReportLoss(why);
  }
  if (!exit.killed() && exit.code() == 0) {
    ReportDeferred(process_.open_files->writes().TakeUnreportedError());
  }
  process_.open_files->OnGuestGone();
  MirrorExit(exit);
  return {};
}

// Reports that the process was lost on its current node.
void Deputy::ReportLoss(const std::string& why) {
  std::string reason = fmt::format(
      "node {}: {}; process {} ({}) was running there and is lost with its "
      "work",
      Where(), why, Raw(process_.pid), process_.command);
  process_.history.Note(context_.clock.Real(), reason);
  hooks_.lost(reason);
}

// Makes the stand-in exit the way the remote did, so that the kernel itself
// notifies the parent and provides the wait status.
void Deputy::MirrorExit(const wire::Exit& exit) {
  Feed(placement::RemoteExited{});
  WatchEnd();
  process_.open_files->reads().Clear();
  process_.threads.GiveUpOffers();  // or the threads would never stop
  auto check = [this](const Status& status) {
    if (!status && status.error().code != ErrorCode::kGone) {
      spdlog::error("process {}: cannot reproduce its exit at home: {}",
                    Raw(process_.pid), status.error().message);
      ::kill(Raw(process_.pid), SIGKILL);
    }
  };
  auto mirror = [this, killed = exit.killed(), code = exit.code()] {
    return killed ? process_.stand_in->DieBySignal(code)
                  : process_.stand_in->Exit(code);
  };
  if (exit.killed() && !process_.threads.IdleGeneration()) {
    check(mirror());  // it borrows a window, so no call may be posted meanwhile
  } else {
    process_.fiber.Run(mirror, check);
  }
}

void Deputy::OnEnded() {
  process_.fiber.Finish();
  if (Ended()) {
    return;
  }
  leader_timer_.Stop();
  end_timer_.Stop();
  wait_timer_.Stop();
  usage_.End();
  EndRemote();
  process_.open_files->reads().Clear();
  SettleUsage();
  context_.children.OnEnded(process_.pid, process_.history.CpuAway());
  process_.history.CountHomeCalls(process_.threads.Counts());
  // A short program can exit before its failed migration has been reported.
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
