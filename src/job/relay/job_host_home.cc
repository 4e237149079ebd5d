// The part of JobHost that forwards between the job's home node and the local
// home supervisor.
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/exit_status.h"
#include "base/printable.h"
#include "base/unique_fd.h"
#include "base/unix_socket.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/streams/settled_streams.h"
#include "job/relay/job_host.h"
#include "migration/limits.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/processes.h"
#include "process/procfs/threads.h"
#include "proto/allocation_frames.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;
using Kind = FrontMessage::Kind;

constexpr Nanos kHomeCheckInterval = 500ms;

std::string_view TextOf(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace

// ---- the local home supervisor ----------------------------------------------

void JobHost::OnSupervisor(std::span<const std::byte> data) {
  if (data.size() < sizeof(FrontMessage)) {
    return;
  }
  FrontMessage message;
  std::memcpy(&message, data.data(), sizeof message);
  const std::string_view text = TextOf(data.subspan(sizeof message));
  if (state_ == State::kMaking) {
    if (message.kind == Kind::kRestored) {
      wire::JobArrived arrived;
      if (auto given = InstallArrivedMemory(); !given) {
        arrived.set_error(given.error().message);
      } else {
        state_ = State::kStopped;
      }
      Answer(arrived);
    } else if (message.kind == Kind::kLog) {
      restore_log_ += text;
    }
    return;
  }
  if (message.kind == Kind::kLog && PrintHere(PrintableLines(text))) {
    return;
  }
  if (message.kind == Kind::kStarted) {
    if (auto* terminal = streams_->terminal();
        terminal != nullptr && terminal->SetGroup(message.value)) {
      Suspend();
    }
    message.value = 0;  // the pid is valid only on this node
  } else if (message.kind == Kind::kResumed) {
    home_has_offsets_ = false;
  } else if (message.kind == Kind::kSettle || IsEnd(message.kind)) {
    tunnel_.ReadAll();  // send pending output first
    SendFileOffsets();
    home_has_offsets_ = true;
    if (const auto& failure = streams_->failure();
        failure && IsEnd(message.kind)) {
      const FrontMessage log{Kind::kLog, 0};
      const std::string line = fmt::format(
          "{}ssirun: output of the job is lost: {}\n",
          TextOf(std::as_bytes(std::span(&log, 1))), failure->message);
      Send(kTunnelMessage, 0, std::as_bytes(std::span(line)));
      message = {Kind::kFailed, kOwnFailure};
    }
  }
  std::vector<std::byte> whole(data.begin(), data.end());
  std::memcpy(whole.data(), &message, sizeof message);
  Send(kTunnelMessage, 0, whole);
}

void JobHost::OnSupervisorOver() {
  if (supervisor_ || supervisor_process_.valid()) {
    return;
  }
  if (state_ == State::kMaking) {
    wire::JobArrived arrived;
    arrived.set_error(restore_log_.empty()
                          ? "the job could not be restored"
                          : restore_log_.substr(0, restore_log_.find('\n')));
    Answer(arrived);
    return;
  }
  state_ = State::kOver;
  tunnel_.ReadAll();
  Send(kTunnelClosed, 0, {});
  ExitIfFlushed();
}

void JobHost::Tell(const FrontMessage& message, std::string_view text,
                   std::vector<UniqueFd> fds) {
  if (!supervisor_) {
    return;
  }
  std::string whole(reinterpret_cast<const char*>(&message), sizeof message);
  whole += text;
  (void)supervisor_->Send(std::as_bytes(std::span(whole)), std::move(fds));
}

// ---- home -------------------------------------------------------------------

void JobHost::AcceptHomeChannel(UniqueFd socket,
                                const proto::TlsContext& context) {
  if (!channel_) {
    proto::ResumableChannel::Callbacks callbacks;
    callbacks.on_open = [this] {
      open_ = true;
      timer_.Stop();
      for (auto& [stream, fd] : streams_->TakeOutputs()) {
        tunnel_.Read(static_cast<std::uint64_t>(stream), std::move(fd));
      }
      tunnel_.on_data = [this](std::string_view typed) {
        OnTyped(typed);
      };
      if (auto input = streams_->TakeInput(); input.valid()) {
        tunnel_.Write(STDIN_FILENO, std::move(input),
                      job_->manifest().unread_input());
      }
      const FrontMessage restored{Kind::kRestored, 0};
      Send(kTunnelMessage, 0, std::as_bytes(std::span(&restored, 1)));
      WatchHome();
    };
    callbacks.on_frame = [this](const proto::FrameHeader& header,
                                std::span<const std::byte> payload) {
      OnFrame(header, payload);
    };
    callbacks.on_received = [this] {
      contact_.OnData(clock_.Boot());
      watchdog_->Heard(contact_.SilentSince());
      ExitIfFlushed();
    };
    callbacks.on_ended = [this](const Error& error) {
      End(error.message);
    };
    channel_ = std::make_unique<proto::ResumableChannel>(
        loop_, std::move(callbacks),
        migration::IdleTimeoutFor(InNanos(setup_.grace_seconds())));
  }
  if (state_ == State::kExpecting || state_ == State::kMaking) {
    return;  // there is no job for home to claim yet
  }
  channel_->Take(std::move(socket), context, proto::TlsRole::kServer);
}

void JobHost::Send(proto::FrameType type, std::uint64_t stream,
                   std::span<const std::byte> payload) {
  if (channel_ && open_) {
    channel_->Send(type, 0, stream, payload);
  }
}

void JobHost::AskToLeave(const wire::GuestsLeave& leave) {
  std::uint64_t memory = 0;
  for (const pid_t pid : WithDescendants(ChildrenOf(Raw(supervisor_pid_)))) {
    memory += PrivateMemoryOf(HostPid{pid});
  }
  const bool moves_on = leave.node_ends() && !setup_.batch_job().empty();
  Send(moves_on ? proto::kNodeEnds : kTunnelLeave, memory,
       std::as_bytes(std::span(leave.reason())));
}

void JobHost::OnSuspension(bool suspended) {
  if (!open_) {
    if (suspended) {
      End("the node is suspended");  // the job continues on the source
    }
    return;
  }
  if (suspended && state_ == State::kRunning && !resume_.valid()) {
    auto pipe = MakePipe();
    if (!pipe) {
      return;  // the grace period runs on
    }
    resume_ = std::move(pipe->in);
    std::vector<UniqueFd> fds;
    fds.push_back(std::move(pipe->out));
    Tell({Kind::kPause, 0}, {}, std::move(fds));
  }
  if (const auto echo = contact_.OnSuspension(suspended, clock_.Boot())) {
    Send(proto::kEcho, *echo, {});
  }
  watchdog_->Heard(contact_.SilentSince());
}

void JobHost::OnEcho(std::uint64_t id) {
  contact_.OnEcho(id);
  if (contact_.MayRun() && resume_.valid()) {
    (void)WriteAll(resume_.get(), "", 1);
    resume_.Reset();
  }
  ReplayEarlyMessages();
}

// The watchdog covers the case that this process hangs.
void JobHost::WatchHome() {
  const Nanos grace = InNanos(setup_.grace_seconds());
  const Nanos silence = clock_.Boot() - contact_.SilentSince();
  if (silence > migration::GuestTimeoutFor(grace)) {
    spdlog::error("terminating job {}: its home node is unreachable",
                  setup_.job());
    End("its home node is unreachable");
    return;
  }
  if (lock_ && silence > checkpoint::HostLock::kSilence &&
      lock_->IsSuperseded()) {
    spdlog::error("terminating job {}: its home node no longer holds its lock",
                  setup_.job());
    End("it has been superseded");
    return;
  }
  timer_.Start(kHomeCheckInterval, [this] { WatchHome(); });
}

void JobHost::OnFrame(const proto::FrameHeader& header,
                      std::span<const std::byte> payload) {
  if (tunnel_.OnFrame(header, payload) ||
      appends_.OnFrame(header, TextOf(payload))) {
    return;
  }
  if (header.type == kTunnelUnread) {
    unread_ += TextOf(payload);
  } else if (header.type == kTunnelMessage &&
             payload.size() >= sizeof(FrontMessage)) {
    OnMessage(payload);
  } else if (header.type == kTunnelWindow &&
             payload.size() == sizeof(winsize)) {
    winsize size{};
    std::memcpy(&size, payload.data(), sizeof size);
    streams_->SetWindow(size);
  } else if (header.type == proto::kEcho) {
    OnEcho(header.id);
  } else if (header.type == kTunnelClosed) {
    supervisor_.reset();  // it sees its front end as gone
    OnSupervisorOver();
  }
}

void JobHost::OnMessage(std::span<const std::byte> payload) {
  FrontMessage message;
  std::memcpy(&message, payload.data(), sizeof message);
  const std::string_view text = TextOf(payload.subspan(sizeof message));
  if (message.kind == Kind::kSettled) {
    OnSettled(message, text);
    return;
  }
  if (message.kind == Kind::kLog) {
    if (!PrintHere(text)) {
      Send(kTunnelMessage, 0, payload);
    }
    return;
  }
  if (state_ == State::kStopped &&
      (message.kind != Kind::kGo || !contact_.MayRun())) {
    early_.emplace_back(TextOf(payload));
    return;
  }
  Tell(message, text);
  if (message.kind == Kind::kGo) {
    state_ = State::kRunning;
    ReplayEarlyMessages();
  }
}

void JobHost::ReplayEarlyMessages() {
  for (const auto& early : std::exchange(early_, {})) {
    OnMessage(std::as_bytes(std::span(early)));
  }
}

// Completes home's report on the streams with the job's ends and the input that
// is buffered here.
void JobHost::OnSettled(const FrontMessage& message, std::string_view text) {
  auto settled = checkpoint::ParseSettledStreams(text);
  auto unread = streams_->Unread();
  // A checkpoint or migration would forget that output was lost.
  if (!settled || !unread || streams_->failure()) {
    Tell({Kind::kNoOffsets, message.value},
         streams_->failure() ? "data that the job wrote is lost"
                             : "cannot save the job's unread input");
    return;
  }
  *unread += tunnel_.Unwritten(STDIN_FILENO);
  for (auto& file : settled->files) {
    if (file.stream == STDIN_FILENO) {
      file.at -= std::min<std::uint64_t>(file.at, unread->size());
    }
  }
  *unread += std::exchange(unread_, {});
  streams_->Correct(*settled);
  std::vector<UniqueFd> fds;
  if (auto file = MakeMemFd("ssi-stdin");
      file && WriteAll(file->get(), unread->data(), unread->size())) {
    fds.push_back(*std::move(file));
  }
  settled->shared_pipe = checkpoint::FindSharedNamedPipe();
  Tell(message, ToText(*settled), std::move(fds));
}

bool JobHost::PrintHere(std::string_view text) const {
  return state_ == State::kRunning && !home_has_offsets_ &&
         streams_->Print(text);
}

void JobHost::SendFileOffsets() {
  for (const auto& [stream, place] : streams_->FileOffsets()) {
    Send(kTunnelOffset, static_cast<std::uint64_t>(stream),
         std::as_bytes(std::span(&place, 1)));
  }
}

// Handles the suspend character, as the relay does for a local job.
void JobHost::OnTyped(std::string_view typed) {
  if (auto* terminal = streams_->terminal();
      terminal != nullptr && terminal->Suspends(typed)) {
    Suspend();
  }
}

void JobHost::Suspend() {
  Tell({Kind::kGroupSignal, SIGTSTP});
}

void JobHost::ExitIfFlushed() {
  if (state_ == State::kOver && channel_ && channel_->AllAcknowledged()) {
    End("the job has ended");
  }
}

}  // namespace ssi
