// Deputy: the links to the process's current node and to a migration target.
#include <spdlog/spdlog.h>

#include "deputy/deputy.h"
#include "proto/session_frames.h"
#include "proto/tls.h"

namespace ssi {

namespace session = proto::session;

void Deputy::OpenSession(std::unique_ptr<RemoteLink>& session,
                         RemoteLink::FirstImage first,
                         std::function<void(Status)> then) {
  session.reset();
  wire::OpenSession request;
  request.set_node(next_.node);
  request.set_home(context_.node);
  request.set_pid(Raw(process_.pid));
  request.set_command(process_.command);
  request.set_grace_seconds(static_cast<std::uint32_t>(
      std::chrono::duration_cast<std::chrono::seconds>(context_.grace)
          .count()));
  session = std::make_unique<RemoteLink>(*context_.remote_jobs, request, first,
                                         HooksOf(next_.node, std::move(then)));
  // Overlap this with the setup of the remote job.
  if (!session->KnowsDirectories()) {
    directories_asked_ = context_.directories->Ask(
        [this](auto question) { next_.directories = std::move(question); });
  }
  proto::PrepareTls();
}

// Prepares the shared-directory query for the next migration, unless the remote
// job has already answered it.
void Deputy::AskForDirectories(const RemoteLink& session,
                               std::function<void()> then) {
  if (session.KnowsDirectories()) {
    next_.directories.reset();
  }
  if (session.KnowsDirectories() || next_.directories) {
    then();
    return;
  }
  directories_asked_ = context_.directories->Ask(
      [this, then = std::move(then)](JobDirectories::Question question) {
        next_.directories = std::move(question);
        then();
      });
}

bool Deputy::IsOther(const std::string& node) const {
  return !process_.session || process_.session->node() != node;
}

RemoteLink::Hooks Deputy::HooksOf(const std::string& node,
                                  std::function<void(Status)> opened) {
  RemoteLink::Hooks hooks;
  hooks.opened = std::move(opened);
  hooks.on_frame = [this, node](const proto::FrameHeader& header,
                                std::span<const std::byte> payload) {
    if (header.type == session::kRefusedDirectory) {
      context_.directories->OnRefused(node, header.id, payload);
    } else if (IsOther(node)) {
      OnOtherFrame(header, payload);
    } else {
      OnFrame(header, payload);
    }
  };
  hooks.lost = [this, node](const Error& error) {
    OnSessionLost(node, error);
  };
  hooks.back = [this, node](Nanos after) {
    OnSessionBack(node, after);
  };
  hooks.closed = [this, node](const Error& error) {
    const bool is_other = IsOther(node);
    process_.fiber.Finish();
    if (is_other) {
      OnOtherClosed(error);
    } else if (auto& writes = process_.open_files->writes();
               writes.IsBehind()) {
      writes.After([this, error] { OnSessionClosed(error); });
    } else {
      OnSessionClosed(error);
    }
  };
  return hooks;
}

void Deputy::EndRemote() {
  SendToRemote(session::kEnd);
}

// Frames sent so far are kept until the link has reconnected. An uncommitted
// migration is aborted, and the process continues at the source.
void Deputy::OnSessionLost(const std::string& node, const Error& error) {
  spdlog::debug("process {}: {}", Raw(process_.pid), error.message);
  bool other = IsOther(node);
  if (move_ || (process_.Away() && !other)) {
    Note(fmt::format("connection to {} lost, reconnecting", node));
  }
  AbortMove(
      fmt::format("the connection to {} was lost: {}", node, error.message));
  if (other) {
    return;  // keep the link until kEnded arrives or it closes
  }
  if (process_.session && process_.session->AllAcknowledged()) {
    DropIdleSession();
  }
}

void Deputy::OnSessionBack(const std::string& node, Nanos after) {
  bool other = IsOther(node);
  if (move_ || (process_.Away() && !other)) {
    Note(fmt::format("connection to {} is back after {:.1f} s", node,
                     InSeconds(after)));
  }
  if (!other) {
    DropIdleSession();
    Feed(placement::CanLeave{});
  }
}

// A process at home needs no link; the next departure opens a new one.
void Deputy::DropIdleSession() {
  later_.Call([this] {
    if (!process_.Away() && !move_ && process_.session &&
        (process_.session->Connected() ||
         process_.session->AllAcknowledged())) {
      process_.session.reset();
    }
  });
}

void Deputy::DropOtherSession() {
  // The link must not be destroyed from one of its own callbacks.
  later_.Call([this] {
    if (!move_) {
      process_.other_session.reset();
    }
  });
}

void Deputy::OnOtherClosed(const Error& error) {
  if (move_ && !move_->Over()) {
    move_->OnLinkLost(HomeMove::Link::kOther, error.message);
  } else {
    DropOtherSession();
  }
}

void Deputy::OnSessionClosed(const Error& error) {
  process_.fiber.Finish();
  if (placement_.IsOver()) {
    process_.session.reset();
    return;
  }
  if (move_ && !move_->Over()) {
    move_->OnLinkLost(HomeMove::Link::kOfProcess, error.message);
    return;
  }
  if (!process_.Away()) {
    process_.session.reset();
    return;
  }
  ReportLoss(error.message);
  Feed(placement::Lost{error.message});
}

}  // namespace ssi
