#include "job/relay/relay.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <span>

#include "base/exit_status.h"
#include "base/unix_socket.h"
#include "checkpoint/files/other_writers.h"
#include "job/relay/answer_query.h"

namespace ssi {

namespace {

using FrontKind = FrontMessage::Kind;

constexpr std::size_t kMaxRelayedBytes = std::size_t{64} << 10;

// No event signals that this process group is now in the foreground, so poll.
constexpr int kForegroundPollMs = 200;
constexpr int kHeldOutputPollMs = 25;

std::string WithReturns(std::string_view text) {
  std::string lines;
  for (char c : text) {
    lines += c == '\n' ? "\r\n" : std::string(1, c);
  }
  return lines;
}

// Returns one message, or nullopt if the peer has closed.
std::optional<std::string> Hear(const UniqueFd& socket) {
  auto received = ReceiveWithFds(socket.get(), kMaxRelayedBytes);
  if (!received || received->data.size() < sizeof(FrontMessage)) {
    return std::nullopt;
  }
  return std::string(reinterpret_cast<const char*>(received->data.data()),
                     received->data.size());
}

void Say(const UniqueFd& socket, std::string_view message) {
  if (socket.valid()) {
    (void)SendWithFds(socket.get(), std::as_bytes(std::span(message)), {});
  }
}

std::string_view BytesOf(const FrontMessage& message) {
  return {reinterpret_cast<const char*>(&message), sizeof message};
}

bool IsReadable(int fd, Nanos within = {}) {
  pollfd wait{fd, POLLIN, 0};
  return ::poll(&wait, 1,
                static_cast<int>(within / std::chrono::milliseconds(1))) > 0;
}

UniqueFd MakeRelaySignalFd() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGWINCH);
  sigaddset(&set, SIGCONT);
  return UniqueFd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

}  // namespace

Relay::Relay(UniqueFd front, UniqueFd supervisor, int process,
             checkpoint::Streams streams, StreamLogs* logs)
    : front_(std::move(front)),
      supervisor_(std::move(supervisor)),
      process_(process),
      signals_(MakeRelaySignalFd()),
      streams_(std::move(streams)),
      logs_(logs) {
  BeginLogs();
  streams_.SetInputObserver([this](std::string_view text) { OnInput(text); });
}

bool Relay::SupervisorIsAlive() const {
  return !IsReadable(process_);  // pidfd_open(2)
}

void Relay::Run() {
  const auto answer = [this](const ReceivedQuery& query) {
    query.Answer(AnswerTo(query, front_pid_, streams_.outputs()));
  };
  while (!goes_back_ && !moved_) {
    // Check only once: an exit after this point must wake the poll.
    const bool lives = SupervisorIsAlive();
    if (!lives && !supervisor_.valid() && !pending_) {
      return;
    }
    if (stage_ == Stage::kRunning && streams_.terminal() != nullptr) {
      streams_.terminal()->Take();
    }
    Wait(lives);
    OnSignals();
    OnFront();
    OnSupervisor();
    if (!ServeRelayQuery(queries_, answer)) {
      queries_.Reset();
    }
    streams_.Run();
    Forward();
  }
}

void Relay::Wait(bool supervisor_lives) {
  std::vector<pollfd> waits = {{signals_.get(), POLLIN, 0},
                               {queries_.get(), POLLIN, 0}};
  if (supervisor_lives) {
    waits.push_back({process_, POLLIN, 0});
  }
  if (front_.valid() && !held_) {
    waits.push_back({front_.get(), POLLIN, 0});
  }
  if (supervisor_.valid() && !pending_) {
    waits.push_back({supervisor_.get(), POLLIN, 0});
  }
  streams_.AddTo(waits);
  int timeout = streams_.InBackground() ? kForegroundPollMs : -1;
  if (std::ranges::any_of(streams_.outputs(), &checkpoint::Pump::HoldsBack)) {
    timeout = kHeldOutputPollMs;
  }
  ::poll(waits.data(), waits.size(), timeout);
}

void Relay::OnSignals() {
  signalfd_siginfo info{};
  while (::read(signals_.get(), &info, sizeof info) == sizeof info) {
    if (streams_.terminal() != nullptr) {
      streams_.terminal()->CopySize();
    }
  }
}

void Relay::OnFront() {
  if (!front_.valid() || held_ || !IsReadable(front_.get())) {
    return;
  }
  auto bytes = Hear(front_);
  if (!bytes) {
    // The front end has exited with CMD or was killed; the supervisor knows
    // which.
    LeaveTerminal(Stage::kOver);
    front_.Reset();
    supervisor_.Reset();
    pending_.reset();
    return;
  }
  FrontMessage message;
  std::memcpy(&message, bytes->data(), sizeof message);
  if (message.kind == FrontKind::kAwake && stage_ == Stage::kStopped) {
    stage_ = Stage::kRunning;
  }
  // The job's own terminal already generates SIGWINCH.
  bool told = streams_.terminal() != nullptr && message.value == SIGWINCH &&
              message.kind == FrontKind::kGroupSignal;
  if (!told) {
    Say(supervisor_, *bytes);
  }
}

bool Relay::SupervisorHasMessage() {
  if (!supervisor_.valid() || pending_) {
    return false;
  }
  const bool lives = SupervisorIsAlive();
  const bool speaks = IsReadable(supervisor_.get());
  if (!speaks && !lives) {
    supervisor_.Reset();  // other processes may still hold its end
  }
  return speaks;
}

// Handles checkpoint, restart and migration messages. Returns false for others.
bool Relay::OnGenerationMessage(FrontKind kind, std::string text) {
  if (kind == FrontKind::kSaved) {
    if (logs_ != nullptr) {
      logs_->input.OnSaved();
      logs_->outputs[0].OnSaved();
      logs_->outputs[1].OnSaved();
    }
    if (on_saved) {
      on_saved();
    }
  } else if (kind == FrontKind::kRestartFromCheckpoint) {
    goes_back_ = std::move(text);
    // Do this before the job's exit closes the streams.
    input_ended_ = streams_.input_ended();
    streams_.RestoreUserStreams();
  } else if (kind == FrontKind::kMoved) {
    moved_.emplace();
    if (!moved_->ParseFromString(text)) {
      AbortMigration("its supervisor did not report its location");
    }
  } else if (kind == FrontKind::kStats) {
    wire::JobStats stats;
    if (stats.ParseFromString(text) && on_stats) {
      on_stats(std::move(stats));
    }
  } else if (kind == FrontKind::kTerminated) {
    terminated_ = true;
  } else if (kind == FrontKind::kResumed) {
    Hold(false);
  } else {
    return false;
  }
  return true;
}

void Relay::OnSupervisor() {
  if (!SupervisorHasMessage()) {
    return;
  }
  auto bytes = Hear(supervisor_);
  if (!bytes) {
    supervisor_.Reset();
    return;
  }
  FrontMessage message;
  std::memcpy(&message, bytes->data(), sizeof message);
  if (message.kind == FrontKind::kLog && on_message) {
    on_message(std::string_view(*bytes).substr(sizeof message));
  }
  if (message.kind == FrontKind::kStarted) {
    if (auto* terminal = streams_.terminal();
        terminal != nullptr && terminal->SetGroup(message.value)) {
      Suspend();
    }
    Say(front_, *bytes);
  } else if (message.kind == FrontKind::kContinue) {
    if (front_.valid()) {
      ::kill(::getppid(), SIGCONT);
    }
  } else if (message.kind == FrontKind::kStopped) {
    LeaveTerminal(Stage::kStopped);
    // On a terminal, stop with SIGTSTP like any other shell job.
    bool suspended = message.value == SIGSTOP && streams_.terminal() != nullptr;
    SendToFront(front_, FrontKind::kStopped,
                suspended ? SIGTSTP : message.value);
  } else if (OnGenerationMessage(message.kind, bytes->substr(sizeof message))) {
    return;
  } else if (message.kind == FrontKind::kSettle) {
    Hold(true);
    pending_ = message;
    ExpediteOutput();
  } else if (IsEnd(message.kind)) {
    pending_ = message;
    ExpediteOutput();
    streams_.EndInput();
  } else if (message.kind == FrontKind::kLog &&
             streams_.terminal() != nullptr && streams_.terminal()->raw()) {
    PrintViaFront(front_,
                  WithReturns(std::string_view(*bytes).substr(sizeof message)));
  } else {
    Say(front_, *bytes);
  }
}

void Relay::Forward() {
  const bool is_due = pending_ && streams_.Reached(due_);
  if (is_due && pending_->kind == FrontKind::kSettle) {
    Say(supervisor_,
        std::string(BytesOf({FrontKind::kSyncing, pending_->value})));
  }
  for (auto& output : streams_.outputs()) {
    if (is_due) {
      output.Flush();
    }
    if (output.TakeDifference()) {
      PrintViaFront(front_,
                    "ssirun: the job's output differs from what it wrote "
                    "before the rollback: both versions are kept\n");
    }
  }
  if (auto failure = streams_.TakeFailure()) {
    lost_ = true;
    PrintViaFront(front_, fmt::format("ssirun: output of the job is lost: {}\n",
                                      failure->message));
  }
  if (!is_due) {
    return;
  }
  if (pending_->kind == FrontKind::kSettle) {
    SendSettled(std::exchange(pending_, std::nullopt)->value);
    return;
  }
  LeaveTerminal(Stage::kOver);
  if (lost_ && pending_->kind == FrontKind::kExited && pending_->value == 0) {
    pending_ = FrontMessage{FrontKind::kFailed, kOwnFailure};
  }
  ended_well_ = pending_->kind == FrontKind::kExited && pending_->value == 0;
  if (on_end) {
    on_end(*pending_);
  }
  SendToFront(front_, pending_->kind, pending_->value);
  pending_.reset();
}

void Relay::ExpediteOutput() {
  due_ = streams_.OutputTotals();
  std::ranges::for_each(streams_.outputs(), &checkpoint::Pump::Expedite);
}

void Relay::SendSettled(std::int32_t number) {
  if (lost_) {  // a dump would record the output as delivered
    Say(supervisor_, std::string(BytesOf({FrontKind::kNoOffsets, number})) +
                         "data that the job wrote is lost");
    return;
  }
  auto unread = streams_.UnreadInput();
  if (logs_ != nullptr && unread) {
    SettleLogs(*unread);
  }
  auto file = MakeMemFd("ssi-stdin");
  std::vector<int> files;
  if (unread && file && WriteAll(file->get(), unread->data(), unread->size())) {
    files.push_back(file->get());
  }
  std::string text(BytesOf({FrontKind::kSettled, number}));
  auto settled = streams_.Settled();
  if (input_digest != nullptr && !streams_.InputIsFile()) {
    settled.taken = input_digest->Taken();
  }
  settled.shared_pipe = checkpoint::FindSharedNamedPipe();
  if (on_settled) {
    on_settled(settled);
  }
  text += ToText(settled);
  (void)SendWithFds(supervisor_.get(), std::as_bytes(std::span(text)), files);
}

void Relay::LeaveTerminal(Stage stage) {
  stage_ = stage;
  if (streams_.terminal() != nullptr) {
    streams_.terminal()->RestoreSettings();
  }
}

// Suppresses output that the user has received since the checkpoint, for as
// long as the job repeats it exactly.
void Relay::BeginLogs() {
  if (logs_ == nullptr) {
    return;
  }
  auto& outputs = streams_.outputs();
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    StreamLog& log = logs_->outputs.at(LogOf(i));
    outputs[i].SuppressReplay(
        std::exchange(logs_->repeated_output.at(LogOf(i)), {}));
    outputs[i].on_read = [&log](std::string_view text) {
      log.Add(text);
    };
  }
}

void Relay::SettleLogs(const std::string& unread) {
  logs_->input.OnSettled(unread);
  auto& outputs = streams_.outputs();
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    logs_->outputs.at(LogOf(i)).OnSettled(std::string(outputs[i].left_out()));
  }
}

void Relay::OnInput(std::string_view input) {
  if (input_digest != nullptr) {
    input_digest->Add(input);
  }
  if (logs_ != nullptr && !streams_.InputIsFile()) {
    logs_->input.Add(input);
  }
  if (auto* terminal = streams_.terminal();
      terminal != nullptr && terminal->Suspends(input)) {
    Suspend();
  }
}

void Relay::Suspend() {
  Say(supervisor_, BytesOf({FrontKind::kGroupSignal, SIGTSTP}));
}

void Relay::Hold(bool held) {
  held_ = held;
  streams_.HoldInput(held);
}

void Relay::LendStreams() {
  LeaveTerminal(stage_);
  streams_.RestoreUserStreams();
}

bool Relay::CommandHasEnded() {
  while (SupervisorHasMessage()) {
    OnSupervisor();
  }
  return pending_ && IsEnd(pending_->kind);
}

void Relay::AbortMigration(const std::string& reason) {
  streams_.LetGo();
  moved_.reset();
  Say(supervisor_, std::string(BytesOf({FrontKind::kStays, 0})) + reason);
}

void Relay::Yield(Nanos limit) {
  Say(supervisor_, BytesOf({FrontKind::kYield, 0}));
  while (supervisor_.valid() && IsReadable(supervisor_.get(), limit)) {
    auto bytes = Hear(supervisor_);
    if (!bytes || bytes->starts_with(BytesOf({FrontKind::kYielded, 0}))) {
      return;
    }
  }
}

void Relay::Leave(Nanos limit) {
  Say(supervisor_, BytesOf({FrontKind::kLeft, 0}));
  (void)IsReadable(process_, limit);
}

void Relay::Finish() {
  if (!goes_back_) {
    streams_.EndInput();
  }
  ExpediteOutput();
  while (!streams_.Reached(due_)) {
    std::vector<pollfd> waits;
    streams_.AddTo(waits);
    ::poll(waits.data(), waits.size(), -1);
    streams_.Run();
  }
  LeaveTerminal(Stage::kOver);
  for (std::size_t i = 0; logs_ != nullptr && i < streams_.outputs().size();
       ++i) {
    logs_->repeated_output.at(LogOf(i)) = streams_.outputs()[i].left_out();
  }
}

}  // namespace ssi
