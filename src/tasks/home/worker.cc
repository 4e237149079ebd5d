#include "tasks/home/worker.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/files.h"
#include "checkpoint/undo/log/record_file.h"
#include "migration/limits.h"
#include "tasks/messages.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

namespace {

constexpr Nanos kOpenLimit = std::chrono::seconds(40);
constexpr Nanos kLogPollInterval = std::chrono::milliseconds(500);

}  // namespace

Worker::Worker(Context& context, std::string id)
    : context_(context),
      id_(std::move(id)),
      timer_(context.loop),
      lease_(context.run.Host(id_)),
      lease_time_(migration::kGracePeriod) {}

void Worker::Enter(State state) {
  state_ = state;
  since_ = clock_.Monotonic();
  timer_.Stop();
  if (state < State::kReady) {
    timer_.Start(kOpenLimit, [this] {
      OnFailure({ErrorCode::kGone, "it does not answer"});
    });
  } else if (state != State::kReady) {
    Disconnect();
  }
  context_.on_change();
}

// ---- connecting -------------------------------------------------------------

void Worker::Open(const std::string& node, std::uint32_t wanted) {
  node_ = node;
  wanted_ = wanted;
  Enter(State::kAsking);
  Ask(wire::TaskHostRequest::TRY);
}

void Worker::Inherit() {
  origin_ = Origin::kUnread;
  if (const auto limit = ReadFile(context_.run.LogLimit(id_))) {
    std::from_chars(limit->data(), limit->data() + limit->size(), log_limit_);
  }
  Enter(State::kUnreachable);
  Poll();
}

void Worker::Ask(wire::TaskHostRequest::Mode mode) {
  wire::Request request;
  request.set_at(node_);
  wire::TaskHostRequest& host = *request.mutable_task_host() = context_.request;
  host.set_mode(mode);
  host.set_host(id_);
  host.set_wanted(wanted_.value_or(0));
  asked_at_ = clock_.Monotonic();
  context_.ask(
      std::move(request), [weak = weak_from_this(), number = ++request_](
                              const Result<wire::Response>& response) {
        if (const auto self = weak.lock();
            self && self->request_ == number && self->state_ != State::kEnded) {
          self->OnAnswer(response);
        }
      });
}

void Worker::OnAnswer(const Result<wire::Response>& response) {
  using Answer = wire::TaskHostResponse;
  asked_at_ = {};
  if (!response || !response->error().empty()) {
    OnFailure({ErrorCode::kGone,
               response ? response->error() : response.error().message});
    return;
  }
  const Answer& answer = response->task_host();
  if (answer.verdict() == Answer::OPENED) {
    if (state_ != State::kUnreachable) {
      Enter(State::kConnecting);
    }
    session_ = answer.session();
    dial_ = std::make_unique<proto::Dial>(
        context_.loop, session_, proto::Purpose::kCalls,
        std::bind_front(&Worker::Connect, this));
  } else if (answer.verdict() == Answer::BUSY &&
             state_ != State::kUnreachable) {
    Enter(State::kQueued);
    Ask(wire::TaskHostRequest::WAIT);
  } else {
    OnFailure({answer.verdict() == Answer::REFUSED ? ErrorCode::kDenied
                                                   : ErrorCode::kRetry,
               answer.reason()});
  }
}

void Worker::Connect(Result<proto::Dial::Dialed> dialed) {
  if (!dialed) {
    OnFailure({ErrorCode::kGone, dialed.error().message});
    return;
  }
  const auto on_closed = [this](const Error& error) {
    OnFailure({ErrorCode::kGone, error.message});
  };
  proto::Channel::Callbacks callbacks;
  callbacks.on_open = [this, on_closed](const Status& opened) {
    opened ? SendSetup() : on_closed(opened.error());
  };
  callbacks.on_frame = [this](const proto::FrameHeader& header,
                              std::span<const std::byte> payload) {
    if (ToHome message;
        header.type == kTaskFrame && proto::DecodeMessage(payload, message)) {
      OnMessage(message);
    } else {
      OnFailure({ErrorCode::kProtocol, "it has sent a malformed message"});
    }
  };
  callbacks.on_closed = on_closed;
  channel_ = proto::Channel::Client(context_.loop, std::move(dialed->socket),
                                    dialed->context, std::move(callbacks),
                                    {.silence = context_.silence});
}

void Worker::SendSetup() {
  ToHost message;
  BatchSetup& setup = *message.mutable_setup();
  setup.set_batch(context_.setup.batch());
  if (state_ == State::kConnecting) {
    auto check = context_.check_sharing();
    if (!check) {
      OnFailure(check.error());
      return;
    }
    check_ = *std::move(check);
    setup = context_.setup;
    setup.set_file_question(check_->Question());
  }
  setup.set_silence(context_.silence.count());
  if (const Status sent = SendTaskMessage(*channel_, message); !sent) {
    OnFailure(
        {ErrorCode::kDenied, "the command and its environment are too large"});
  }
}

Status Worker::OnWelcome(const Welcome& welcome) {
  if (const auto check = std::exchange(check_, nullptr);
      check && !welcome.file_answer().empty()) {
    SSI_ASSIGN(sharing_, check->Judge(welcome.file_answer()));
    cannot_save_ = welcome.cannot_save();
  }
  if (!welcome.error().empty()) {
    return Fail(ErrorCode::kDenied, "{}", welcome.error());
  }
  SSI_TRY(is_inherited() ? Status() : CheckSameRelease(welcome.release()));
  needs_job_ids_ = welcome.needs_job_ids();
  lease_time_ = migration::BoundedGrace(Nanos(welcome.lease_time()));
  channel_->RelaxHeartbeat(migration::IdleTimeoutFor(lease_time_));
  if (state_ == State::kUnreachable) {
    SSI_TRY(ReadLog());
    origin_ = is_inherited() ? Origin::kRead : origin_;
    for (const auto& [task, id] : std::map(running_)) {
      if (!std::ranges::contains(welcome.running(), task, &StartId::task)) {
        EndStart(id, TaskEvent::DECLINED);  // it never arrived
      }
    }
  }
  wanted_.reset();
  Enter(State::kReady);
  context_.on_ready(*this, welcome);
  return {};
}

// ---- while connected --------------------------------------------------------

void Worker::OnMessage(const ToHome& message) {
  if (message.has_welcome()) {
    if (const Status welcomed = OnWelcome(message.welcome()); !welcomed) {
      OnFailure(welcomed.error());
    }
  } else if (message.what_case() == ToHome::kSlots) {
    slots_ = message.slots();
    context_.on_change();
  } else if (running_.contains(message.slot_freed())) {
    without_slot_.insert(message.slot_freed());
    context_.on_change();
  } else if (message.has_event()) {
    OnEvent(message.event());
  } else {
    context_.on_message(*this, message);
  }
}

void Worker::OnEvent(const TaskEvent& event) {
  const auto running = running_.find(event.id().task());
  if (event.kind() == TaskEvent::ATTACHED ||
      event.kind() == TaskEvent::DETACHED) {
    in_allocation_ = event.in_allocation();
    if (is_inherited()) {
      node_ = event.text();
      lease_time_ = migration::BoundedGrace(Nanos(event.lease_time()));
      origin_ = event.kind() == TaskEvent::DETACHED ? Origin::kRead : origin_;
    }
  } else if (event.kind() == TaskEvent::STARTED) {
    if (is_inherited()) {
      running_[event.id().task()] = event.id();
      context_.on_event(*this, event);
    }
  } else if (running != running_.end() &&
             IsSameStart(running->second, event.id())) {
    if (EndsStart(event.kind())) {
      without_slot_.erase(running->first);
      running_.erase(running);
      since_ = state_ == State::kReady ? clock_.Monotonic() : since_;
    }
    context_.on_event(*this, event);
  }
}

void Worker::Send(const ToHost& message) {
  if (state_ == State::kReady) {
    (void)SendTaskMessage(*channel_, message);
  }
}

void Worker::SetWanted(std::uint32_t wanted) {
  if (std::exchange(wanted_, wanted) != wanted) {
    ToHost message;
    message.set_wanted(wanted);
    Send(message);
  }
}

Status Worker::Start(const StartTask& start) {
  ToHost message;
  *message.mutable_start() = start;
  SSI_TRY(SendTaskMessage(*channel_, message));
  running_[start.id().task()] = start.id();
  return {};
}

std::size_t Worker::FreeSlots() const {
  const std::size_t kept =
      std::min<std::size_t>(slots_, wanted_.value_or(UINT32_MAX));
  return state_ != State::kReady || is_inherited()
             ? 0
             : kept - std::min(kept, UsedSlots());
}

void Worker::Release() {
  const bool has_asked = state_ < State::kReady;
  Enter(State::kEnded);
  if (has_asked) {
    Ask(wire::TaskHostRequest::CANCEL);
  }
}

// ---- while unreachable ------------------------------------------------------

void Worker::Disconnect() {
  dial_.reset();
  channel_.reset();
  check_.reset();
  slots_ = 0;
}

void Worker::OnFailure(const Error& error) {
  if (state_ == State::kUnreachable) {
    Disconnect();
  } else if (running_.empty()) {
    failure_ = error;
    Release();
  } else {
    loss_ = {clock_.Monotonic(), running_.size()};
    Enter(State::kUnreachable);
    Poll();
  }
}

void Worker::Cancel() {
  is_cancelled_ = true;
}

void Worker::Poll() {
  if (!is_cancelled_ && context_.may_be_suspended(*this)) {
    lease_.Extend(clock_);
  }
  // In this order, so that the log of a host that has ended is complete.
  const bool has_ended = lease_.HasEnded(clock_, lease_time_);
  const bool is_read = ReadLog().has_value();
  if (is_read && (has_ended || (running_.empty() && AreTasksKnown()))) {
    // A result that arrives later, from the node's cache, must not make
    // --resume kill the start that is writing the same files again.
    if (!running_.empty() && last_record_ < log_limit_) {
      (void)WriteFileAtomically(context_.run.LogLimit(id_),
                                std::to_string(last_record_), 0600);
    }
    Enter(State::kEnded);
    for (const auto& [task, id] : std::map(running_)) {
      EndStart(id, TaskEvent::INTERRUPTED);
    }
    return;
  }
  // Signals are gentler, so reconnecting comes first.
  if (is_cancelled_ && TimeInState() > 4 * kLogPollInterval) {
    lease_.Cancel();
  }
  const bool is_asking = asked_at_ != Nanos(0) &&
                         clock_.Monotonic() - asked_at_ < context_.silence;
  if (!is_asking && !dial_ && !node_.empty()) {
    Ask(wire::TaskHostRequest::FIND);
  }
  timer_.Start(kLogPollInterval, [this] { Poll(); });
  context_.on_change();
}

// A log that is missing or torn ends there.
Status Worker::ReadLog() {
  RefreshPath(context_.run.Host(id_));
  const Origin before = origin_;
  const auto log = undo::RecordReader::Open(context_.run.Log(id_));
  const auto each = [this, before](std::uint64_t position,
                                   const std::string& record) {
    if (TaskEvent event; std::exchange(last_record_, position) != position &&
                         position <= log_limit_ &&
                         event.ParseFromString(record)) {
      // The earlier ssirun came back after that DETACHED.
      origin_ = event.kind() == TaskEvent::ATTACHED ? before : origin_;
      OnEvent(event);
    }
    return Status();
  };
  const auto read = log ? log->ForEachIntact(last_record_, each)
                        : std::unexpected(log.error());
  if (!read && read.error().sys_errno != 0 &&
      read.error().sys_errno != ENOENT) {
    origin_ = before;
    return std::unexpected(read.error());
  }
  return {};
}

void Worker::EndStart(const StartId& id, TaskEvent::Kind kind) {
  TaskEvent event;
  event.set_kind(kind);
  *event.mutable_id() = id;
  event.set_text("its node was lost");
  event.set_cause(TaskEvent::NODE_LOST);
  OnEvent(event);
}

}  // namespace ssi::tasks
