#include "deputy/calls/call_server.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <spdlog/spdlog.h>

#include "deputy/calls/call_descriptor.h"
#include "process/descriptors/file_descriptions.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "supervisor/call_table.h"
#include "supervisor/shared_memory.h"
#include "supervisor/waits/timeouts.h"

namespace ssi {

using supervisor::CallReply;

namespace {

// Reads the temporary signal mask of a call from its buffers.
std::optional<std::uint64_t> MaskOf(const supervisor::LaidOutCall& call,
                                    std::span<const std::byte> window) {
  struct Place {
    int nr;
    std::uint8_t arg;
    std::uint8_t part;
  };
  static constexpr std::array kPlaces = {
      Place{SYS_rt_sigsuspend, 0, 0}, Place{SYS_ppoll, 3, 0},
      Place{SYS_epoll_pwait, 4, 0}, Place{SYS_epoll_pwait2, 4, 0},
      Place{SYS_pselect6, 5, 1}};
  for (const auto& place : kPlaces) {
    for (std::size_t i = 0; place.nr == call.nr && i < call.buffer_count; ++i) {
      const auto& buffer = call.buffers[i];
      if (buffer.arg == place.arg && buffer.part == place.part &&
          buffer.length == kSigsetSize) {
        std::uint64_t mask = 0;
        std::memcpy(&mask, window.data() + call.offsets[i], sizeof mask);
        return mask & ~kNeverBlocked;
      }
    }
  }
  return std::nullopt;
}

void AddPart(CallReply& reply, std::span<const std::byte> bytes) {
  auto& entry = reply.head.buffers[reply.head.buffer_count];
  entry.direction = supervisor::Direction::kOut;
  entry.length = static_cast<std::uint32_t>(bytes.size());
  reply.parts[reply.head.buffer_count++] = bytes;
}

}  // namespace

CallServer::CallServer(const Parts& parts, Hooks hooks)
    : process_(parts.process),
      thread_(parts.thread),
      timer_calls_(parts.process, parts.thread),
      sent_signals_(parts.thread, hooks.for_thread),
      clock_(parts.clock),
      agent_(parts.agent),
      signals_(parts.signals),
      own_files_(parts.own_files),
      children_(parts.children),
      hooks_(std::move(hooks)),
      call_(*this),
      remote_access_(parts.thread, parts.agent_code) {}

Status CallServer::OnCall(std::uint64_t id, bool following,
                          std::span<const std::byte> payload) {
  if (call_.busy) {
    return Fail(ErrorCode::kProtocol, "a second call of the same thread");
  }
  call_.busy = true;
  call_.ended = false;
  call_.id = id;
  call_.payload = payload;
  call_.mask.reset();
  call_.waited.reset();
  if (held_ || !agent_.Idle()) {
    call_.copy.assign(payload.begin(), payload.end());
    call_.payload = call_.copy;
  }
  if (held_ && following) {
    cancelled_id_ = id;  // inherited from the call's first part
  }
  call_deferred_ = held_ && !following;
  if (!call_deferred_) {
    agent_.Submit(call_);
  }
  return {};
}

void CallServer::Reply(std::uint64_t id, const CallReply& reply) {
  if (!held_ || cancelled_id_ == id) {
    hooks_.reply(id, reply);
    return;
  }
  Kept& kept = kept_.emplace(Kept{});
  kept.id = id;
  kept.reply = reply;
  // Copy the parts: they point into the window or other reused buffers.
  std::size_t size = 0;
  for (std::size_t i = 0; i < reply.head.buffer_count; ++i) {
    size += reply.parts[i].size();
  }
  kept.bytes.reserve(size);
  for (std::size_t i = 0; i < reply.head.buffer_count; ++i) {
    auto part = reply.parts[i];
    std::size_t at = kept.bytes.size();
    kept.bytes.insert(kept.bytes.end(), part.begin(), part.end());
    kept.reply.parts[i] = std::span(kept.bytes).subspan(at);
  }
}

void CallServer::SendHeldReply() {
  if (kept_) {
    hooks_.reply(kept_->id, kept_->reply);
    kept_.reset();
  }
}

void CallServer::Release() {
  held_ = false;
  cancelled_id_.reset();
  SendHeldReply();
  if (std::exchange(call_deferred_, false)) {
    agent_.Submit(call_);
  }
}

bool CallServer::AnswerHeld(std::uint64_t id) {
  if (!held_) {
    return false;
  }
  cancelled_id_ = id;
  if (kept_ && kept_->id == id) {
    SendHeldReply();
    return true;
  }
  if (call_deferred_ && call_.id == id) {
    call_deferred_ = false;
    call_.ended = true;
    agent_.Submit(call_);
    return true;
  }
  return false;
}

std::size_t CallServer::CallJob::Prepare(AgentWindow& window) {
  refused.reset();
  asked.reset();
  restart = false;
  auto request = supervisor::DecodeRequest(payload);
  if (request && request->head.nr == SYS_restart_syscall) {
    restart = true;
    window.calls()[0] = {SYS_restart_syscall, {}, kRestartBlock};
    return ended ? 0 : 1;
  }
  if (ended) {
    refused = kRestartNoIntr;
    return 0;
  }
  if (request && request->head.nr == SYS_vmsplice) {
    window.RenewData();  // in case it has a huge page
  }
  auto laid_out =
      request
          ? supervisor::LayOut(*request, window.data(), window.remote_data())
          : Result<supervisor::LaidOutCall>(std::unexpected(request.error()));
  if (!laid_out) {
    // A well-behaved remote never sends this.
    spdlog::error("a call from the other node is refused: {}",
                  laid_out.error().message);
    refused = -EINVAL;
    return 0;
  }
  call = *laid_out;
  refused = RefusedByDescriptor(server.process_, server.thread_, call);
  if (refused) {
    return 0;
  }
  begun = server.clock_.Boot();
  mask = MaskOf(call, window.data());
  server.sent_signals_.Before(call, window.data());
  if (auto* timers = server.hooks_.cpu_timers()) {
    server.timer_calls_.Before(call, window.data(), *timers);
  }
  window.calls()[0] = {static_cast<std::uint64_t>(call.nr), call.args, 0};
  return server.own_files_.Prepare(server.process_, server.thread_, call,
                                   window, asked);
}

void CallServer::CallJob::Finished(AgentWindow& window) {
  busy = false;
  if (restart) {
    server.FinishRestart(window.calls()[0].result);
    return;
  }
  if (asked) {
    server.FinishOwnFile(window);
    return;
  }
  if (refused) {
    reply = {};
    reply.head.result = *refused;
  } else {
    std::int64_t result = window.calls()[0].result;
    if (result != kRestartNoIntr) {  // else it will be sent again
      ++server.counts_[call.nr];
    }
    server.sent_signals_.After(result);
    if (const auto to = server.sent_signals_.ReceiverOf(call);
        to && result == 0) {
      server.hooks_.signalled(*to);
    }
    if (auto* timers = server.hooks_.cpu_timers()) {
      result = server.timer_calls_.After(call, result, window.data(), *timers);
    }
    server.own_files_.Learn(call, result);
    server.children_.After(server.process_, call, result, window.data());
    if (result >= 0 && call.row->Has(supervisor::kCreatesFd)) {
      server.hooks_.made_descriptor(call.nr, static_cast<int>(result));
    }
    supervisor::Collect(call, result, window.data(),
                        ReplyFlagsOf(server.thread_, call, result), reply);
    reply.head.time_limit = SocketTimeoutMillis(server.thread_, call, result);
  }
  server.Reply(id, reply);
  if (!refused && call.nr == SYS_vmsplice) {
    window.RenewData();  // the pipe now owns the old pages
  }
}

bool CallServer::AdjustTimeout(Registers& registers) {
  auto& window = agent_.window();
  supervisor::LaidOutCall& call = call_.call;
  bool given_up = InAgent() && !call_.restart && !call_.refused &&
                  !call_.asked && registers.result() == kRestartNoHand &&
                  call.row->Has(supervisor::kEintrAtFreeze);
  if (!given_up) {
    return false;
  }
  if (SocketTimeoutMillis(thread_, call, registers.result()) > 0) {
    registers.FinishCall(registers.result());
    return true;
  }
  auto limit = waits::TimeLeft(call, window.data());
  if (!limit) {
    return false;
  }
  Nanos now = clock_.Boot();
  (void)waits::SetTimeLeft(call, window.data(), *limit - (now - call_.begun));
  call_.begun = now;
  registers.SetArgs(call.args);
  return true;
}

void CallServer::FinishOwnFile(AgentWindow& window) {
  CallReply& reply = call_.reply;
  reply = {};
  OwnFileRequest& asked = *call_.asked;
  if (OwnFileCalls::Allowed(window, asked, reply.head.result)) {
    reply.head.result = 0;
    reply.head.flags = supervisor::kOfOwnFile;
    AddPart(reply, std::as_bytes(std::span(&asked, 1)));
    AddPart(reply, window.data().first(OwnFileCalls::TextSize(window, asked)));
  }
  if (reply.head.result != kRestartNoIntr) {
    ++counts_[call_.call.nr];
  }
  Reply(call_.id, reply);
}

// Replies to restart_syscall(2) with the current clock values, a lower bound
// for the process's clocks, and with a poll's results or a sleep's remaining
// time.
void CallServer::FinishRestart(std::int64_t result) {
  if (!call_.ended) {
    ++counts_[SYS_restart_syscall];
  }
  CallReply& reply = call_.reply;
  reply = {};
  reply.head.result = result;
  ClockFloor now{clock_.Monotonic(), clock_.Boot()};
  AddPart(reply, std::as_bytes(std::span(&now, 1)));
  if ((result >= 0 || IsRestart(result)) && restart_buffer_) {
    call_.restart_bytes.resize(restart_buffer_->size);
    if (ReadMemory(thread_, RemoteAddr{restart_buffer_->address},
                   call_.restart_bytes)) {
      AddPart(reply, call_.restart_bytes);
    }
  }
  Reply(call_.id, reply);
}

Status CallServer::OnRemoteAccess(std::uint64_t id,
                                  std::span<const std::byte> payload) {
  auto answer = [this, id](const std::optional<RemoteAccess::State>& state,
                           std::span<const std::byte> operands) {
    CallReply reply;
    if (state) {
      ++counts_[supervisor::kRemoteAccessNumber];
      AddPart(reply, std::as_bytes(std::span(&*state, 1)));
      AddPart(reply, operands);
    }
    hooks_.reply(id, reply);
  };
  if (!remote_access_.Begin(payload, answer)) {
    return Fail(ErrorCode::kProtocol,
                "invalid instruction for a remote access");
  }
  agent_.Submit(remote_access_);
  return {};
}

// The kernel resets the action of a fault signal that is blocked or ignored, so
// the action is restored here.
std::optional<Registers> CallServer::OnFault(int signal,
                                             const Registers& registers) {
  const auto skipped = remote_access_.Skip(registers);
  if (skipped) {
    Change change;
    change.kind = Change::Kind::kAction;
    change.signal = signal;
    change.action =
        signals_.process.actions().at(static_cast<std::size_t>(signal - 1));
    (void)OnChange(0, false, std::as_bytes(std::span(&change, 1)));
  }
  return skipped;
}

void CallServer::Open(OpenJob::Wanted wanted) {
  if (open_ && !open_->IsOver()) {
    wanted.done(false);  // a well-behaved node sends one at a time
    return;
  }
  open_ = std::make_unique<OpenJob>(agent_, std::move(wanted));
  agent_.Submit(*open_);
}

void CallServer::AfterCloses(std::function<void()> then) {
  if (std::ranges::any_of(changes_, [](const auto& job) {
        return job->change.kind == Change::Kind::kClose;
      })) {
    after_closes_.push_back(std::move(then));
  } else {
    then();
  }
}

Status CallServer::OnChange(std::uint64_t id, bool answer,
                            std::span<const std::byte> payload) {
  Change change;
  if (payload.size() != sizeof change) {
    return Fail(ErrorCode::kProtocol, "state update of {} bytes",
                payload.size());
  }
  std::memcpy(&change, payload.data(), sizeof change);
  if (change.kind == Change::Kind::kPosition) {
    // Bypass the agent's queue: another thread's call may come next.
    SetPosition({process_, static_cast<int>(change.descriptor)},
                change.position);
    return {};
  }
  bool known = change.kind == Change::Kind::kMask ||
               change.kind == Change::Kind::kClose ||
               change.kind == Change::Kind::kFdFlags ||
               (change.kind == Change::Kind::kAction && change.signal >= 1 &&
                change.signal <= kSignalCount);
  if (!known) {
    return Fail(ErrorCode::kProtocol, "unknown state update");
  }
  if (answer && held_) {
    // The signals that it unblocks could not be delivered before it returns, so
    // the call is restarted at home.
    CallReply later;
    later.head.result = kRestartNoIntr;
    Reply(id, later);
    return {};
  }
  auto job = std::make_unique<ChangeJob>(*this, change);
  job->id = id;
  job->answer = answer;
  ChangeJob& submitted = *job;
  changes_.push_back(std::move(job));
  agent_.Submit(submitted);
  return {};
}

std::size_t CallServer::ChangeJob::Prepare(AgentWindow& window) {
  auto at = window.remote_data();
  if (change.kind == Change::Kind::kMask) {
    server.signals_.mask = change.mask & ~kNeverBlocked;
    std::memcpy(window.data().data(), &change.mask, sizeof change.mask);
    window.calls()[0] = {
        SYS_rt_sigprocmask, {SIG_SETMASK, Raw(at), 0, kSigsetSize}, 0};
    return 1;
  }
  if (change.kind == Change::Kind::kClose) {
    window.calls()[0] = {
        SYS_close, {static_cast<std::uint64_t>(change.descriptor)}, 0};
    return 1;
  }
  if (change.kind == Change::Kind::kFdFlags) {
    window.calls()[0] = {
        SYS_fcntl,
        {static_cast<std::uint64_t>(change.descriptor), F_SETFD, change.mask},
        0};
    return 1;
  }
  if (!server.signals_.process.SetAction(change.signal, change.action)) {
    return 0;
  }
  std::memcpy(window.data().data(), &change.action, sizeof change.action);
  window.calls()[0] = {
      SYS_rt_sigaction,
      {static_cast<std::uint64_t>(change.signal), Raw(at), 0, kSigsetSize},
      0};
  return 1;
}

void CallServer::ChangeJob::Finished(AgentWindow&) {
  CallServer& owner = server;
  bool awaited = answer;
  if (awaited) {
    CallReply reply;
    owner.Reply(id, reply);
  }
  std::erase_if(owner.changes_,
                [this](const auto& job) { return job.get() == this; });
  for (auto& then : std::exchange(owner.after_closes_, {})) {
    owner.AfterCloses(std::move(then));
  }
  if (awaited) {
    owner.hooks_.mask_set();
  }
}

bool CallServer::SettingMask() const {
  return std::any_of(changes_.begin(), changes_.end(),
                     [](const auto& job) { return job->answer; });
}

std::optional<std::uint64_t> CallServer::TemporaryMask() const {
  return call_.busy ? call_.mask : std::nullopt;
}

}  // namespace ssi
