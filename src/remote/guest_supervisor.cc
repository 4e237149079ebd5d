#include "remote/guest_supervisor.h"

#include <malloc.h>
#include <signal.h>
#include <sys/prctl.h>

#include <algorithm>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "base/files.h"
#include "base/log.h"
#include "base/paths.h"
#include "base/utf8.h"
#include "proto/key.h"
#include "proto/message.h"
#include "proto/states.h"
#include "proto/tls.h"
#include "remote/memory_poll_interval.h"
#include "remote/sandbox/cpu_share.h"
#include "supervisor/filter.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Maximum age of the daemon's process listings.
constexpr Nanos kReportPeriod = 1s;
// Maximum time before a new guest's memory is first checked.
constexpr Nanos kArrivalPeriod = 100ms;
// A job that comes back within this finds its files and sandbox policy ready.
constexpr Nanos kIdleLimit = 60s;
// Longer lists are sent less often, and with the figures that home last got.
constexpr std::size_t kFewGuests = 8;
constexpr Nanos kReportPausePerGuest = 200us;

// The daemon needs every guest, but can do without their commands.
void ShortenToFit(wire::GuestMessage& message) {
  for (std::size_t size = 128;
       size > 0 && message.ByteSizeLong() > MessageSocket::kMaxMessage;) {
    size /= 2;
    for (auto& process : *message.mutable_processes()->mutable_processes()) {
      process.set_command(ValidUtf8(process.command().substr(0, size)));
    }
  }
}

}  // namespace

GuestSupervisor::GuestSupervisor(Loop& loop, UniqueFd daemon)
    : loop_(loop),
      daemon_(
          loop, std::move(daemon),
          [this](std::span<const std::byte> data, std::vector<UniqueFd> fds) {
            OnMessage(data, std::move(fds));
          },
          [&loop] {
            spdlog::debug("its work is done, or the daemon is gone");
            loop.stop();
          }),
      report_timer_(loop),
      memory_timer_(loop),
      idle_timer_(loop),
      children_(loop, ChildHooks()) {}

GuestSupervisor::~GuestSupervisor() {
  remote_job_.reset();
}

std::map<std::uint64_t, RemoteJob::Member>& GuestSupervisor::RemoteProcesses() {
  return remote_job_ ? remote_job_->remote_processes() : none_;
}

Status GuestSupervisor::Start() {
  SSI_ASSIGN(signals_,
             SignalSource::Make(loop_, {SIGCHLD}, [this](const auto& signal) {
               children_.OnSignal(signal);
             }));
  // Much data from home passes through the heap. Returning pages to the kernel
  // and faulting them in again would dominate the cost.
  constexpr int kKeep = 16 << 20;
  ::mallopt(M_TRIM_THRESHOLD, kKeep);
  ::mallopt(M_MMAP_THRESHOLD, kKeep / 4);
  // Each further arena reserves 64 MB, which counts against `ulimit -v`.
  ::mallopt(M_ARENA_MAX, 1);
  // The daemon starts this process before there is a job for it.
  proto::PrepareTls();
  return supervisor::PrepareFilter();
}

void GuestSupervisor::OnMessage(std::span<const std::byte> data,
                                std::vector<UniqueFd> fds) {
  wire::GuestMessage message;
  if (!proto::DecodeMessage(data, message)) {
    return;
  }
  Status status;
  switch (message.what_case()) {
    case wire::GuestMessage::kSetup:
      status = OnSetup(message.setup());
      break;
    case wire::GuestMessage::kSession:
      status = OnSession(message.session());
      break;
    case wire::GuestMessage::kConnection:
      if (fds.size() == 1) {
        status = OnConnection(message.connection(), std::move(fds[0]));
      }
      break;
    case wire::GuestMessage::kAdmission:
      if (remote_job_) {
        remote_job_->Admit(message.admission());
      }
      break;
    case wire::GuestMessage::kLeave:
      for (auto& [id, member] : RemoteProcesses()) {
        if (message.leave().pid() == 0 || message.leave().pid() == member.pid) {
          member.remote_process->AskToLeave(
              message.leave().reason(),
              in_allocation_ && message.leave().node_ends());
        }
      }
      Report();  // tells the daemon which guests are here
      break;
    case wire::GuestMessage::kFreeze:
      if (remote_job_) {
        remote_job_->SetFrozenForOwner(message.freeze().frozen());
      }
      break;
    case wire::GuestMessage::kSuspension:
      if (remote_job_) {
        remote_job_->SetSuspended(message.suspension().suspended());
      }
      break;
    default:
      break;
  }
  if (!status) {
    spdlog::error("{}", status.error().message);
  }
}

Status GuestSupervisor::OnSetup(const wire::GuestSetup& setup) {
  policy_.node = setup.node();
  policy_.memory_limit = setup.memory_limit();
  policy_.equal_shares = setup.equal_shares();
  policy_.exports_files = setup.exports_files();
  policy_.refuse = setup.refuse();
  policy_.cpus.assign(setup.cpus().begin(), setup.cpus().end());
  policy_.grace = std::chrono::duration_cast<Nanos>(
      std::chrono::duration<double>(setup.grace_seconds()));
  // If the node supports no sandbox, try the strongest; its error explains why.
  policy_.sandbox =
      SandboxKindNamed(setup.sandbox()).value_or(SandboxKind::kNamespaces);
  job_ = setup.job();
  in_allocation_ = !setup.batch_job().empty();
  if (!watchdog_) {
    SSI_ASSIGN(watchdog_,
               Watchdog::Start(migration::WatchdogTimeoutFor(policy_.grace)));
    hashes_ = std::make_unique<HashCache>(RuntimeDir() + "/hashes");
    files_ = std::make_unique<LocalFiles>(*hashes_, directories_);
    ExitIfIdle();
  }
  return {};
}

Status GuestSupervisor::OnSession(const wire::GuestSession& session) {
  if (session.key().size() != proto::kKeySize || !watchdog_) {
    return Fail(ErrorCode::kProtocol, "session without key or setup");
  }
  // Home asks for a new remote job only when the previous one is unusable.
  if (remote_job_) {
    OnRemoteJobEnded();
  }
  idle_timer_.Stop();
  session_ = session.session();
  auto bytes = std::as_bytes(std::span(session.key()));
  RemoteJob::Hooks hooks;
  hooks.ask = [this](const wire::GuestArrival& arrival) {
    wire::GuestMessage message;
    *message.mutable_arrival() = arrival;
    Send(message);
    ReportSoon();  // also starts the periodic reports
    CheckMemoryWithin(kArrivalPeriod);
  };
  hooks.arrived = [this] {
    ReportSoon();
  };
  hooks.left = [this](std::int32_t pid) {
    wire::GuestMessage message;
    message.mutable_left()->set_pid(pid);
    Send(message);
    ReportSoon();
  };
  hooks.ended = [this] {
    OnRemoteJobEnded();
  };
  sandbox_ =
      std::make_unique<SharedSandbox>(loop_, *watchdog_, policy_.sandbox);
  remote_job_ = std::make_unique<RemoteJob>(
      RemoteContext{loop_, clock_, *files_, directories_, policy_, *watchdog_,
                    *sandbox_},
      job_, proto::Key::FromBytes(bytes.first<proto::kKeySize>()),
      std::move(hooks));
  // Create the sandbox while home connects. A failure is reported to the first
  // process that arrives.
  (void)sandbox_->Get();
  return supervisor::PrepareFilter(IdentityIn(policy_.sandbox));
}

Status GuestSupervisor::OnConnection(const wire::GuestConnection& connection,
                                     UniqueFd socket) {
  if (!remote_job_ || connection.session() != session_) {
    return Fail(ErrorCode::kProtocol, "connection for an unknown remote job");
  }
  return remote_job_->Connect(connection, std::move(socket));
}

void GuestSupervisor::OnRemoteJobEnded() {
  remote_job_.reset();
  sandbox_.reset();
  wire::GuestMessage message;
  message.mutable_ended()->set_session(session_);
  Send(message);
  Report();
  ExitIfIdle();
}

void GuestSupervisor::ExitIfIdle() {
  if (!remote_job_) {
    idle_timer_.Start(kIdleLimit, [this] { loop_.stop(); });
  }
}

ChildEvents::Hooks GuestSupervisor::ChildHooks() {
  ChildEvents::Hooks hooks;
  hooks.polled = [this] {
    if (sandbox_) {
      sandbox_->Poll();
    }
  };
  hooks.on_event = [this,
                    reap = hooks.polled](const ChildEvents::Event& event) {
    RemoteProcess* process =
        remote_job_ ? remote_job_->FindByLocalPid(event.process) : nullptr;
    if (process != nullptr) {
      process->PollStops(event.thread);
    } else if (event.stop.Dead()) {
      reap();
    }
  };
  hooks.poll_all = [this] {
    for (auto& [id, member] : RemoteProcesses()) {
      member.remote_process->PollStops();
    }
  };
  return hooks;
}

// Applies the guests' low CPU share, unless it would delay a guest that is
// leaving (Guest::Freeze).
void GuestSupervisor::EnforceCpuShare() {
  const bool leaves = std::ranges::any_of(
      RemoteProcesses(),
      [](const auto& one) { return one.second.remote_process->Leaves(); });
  if (sandbox_ && !leaves && !policy_.equal_shares) {
    sandbox_->SetNice(kGuestNice);
  }
}

// Stops the guest at once, before it takes memory that others need. It loses
// nothing and continues unaffected at home.
void GuestSupervisor::SendHome(RemoteJob::Member& member,
                               std::uint64_t memory) const {
  member.too_large = true;
  member.remote_process->FreezeGuest(true);
  std::string reason = fmt::format(
      "it has grown to {}, and {} limits a guest to {}", FormatSize(memory),
      policy_.node, FormatSize(policy_.memory_limit));
  spdlog::info("job {} process {} is asked to go home: {}", job_, member.pid,
               reason);
  member.remote_process->AskToLeave(reason);
}

void GuestSupervisor::EnforceMemoryLimit() {
  if (policy_.memory_limit == 0 || RemoteProcesses().empty()) {
    return;
  }
  Nanos next = kReportPeriod;
  const Nanos now = clock_.Monotonic();
  for (auto& [id, member] : RemoteProcesses()) {
    if (!member.remote_process->HasGuest()) {
      member.too_large = false;  // left over from an earlier guest
      next = std::min(next, kArrivalPeriod);
      continue;
    }
    if (member.too_large) {
      continue;
    }
    if (now >= member.next_memory_check) {
      const std::uint64_t memory = member.remote_process->Usage().memory();
      if (memory > policy_.memory_limit) {
        SendHome(member, memory);
      }
      member.next_memory_check =
          now + UntilMemoryIsFull(memory, policy_.memory_limit);
    }
    next = std::min(next, member.next_memory_check - now);
  }
  CheckMemoryWithin(std::max<Nanos>(next, 10ms));
}

void GuestSupervisor::CheckMemoryWithin(Nanos delay) {
  const Nanos due = clock_.Monotonic() + delay;
  if (!memory_timer_.running() || due < next_memory_check_) {
    next_memory_check_ = due;
    memory_timer_.Start(delay, [this] { EnforceMemoryLimit(); });
  }
}

void GuestSupervisor::Send(const wire::GuestMessage& message) {
  if (auto bytes = proto::EncodeMessage(message)) {
    (void)daemon_.Send(*bytes);
  }
}

void GuestSupervisor::ReportSoon() {
  const Nanos delay = earliest_report_ - clock_.Monotonic();
  if (RemoteProcesses().size() <= kFewGuests || delay <= 0ms) {
    Report();
  } else {
    report_timer_.Start(delay, [this] { Report(); });
  }
}

void GuestSupervisor::Report() {
  const std::size_t count = RemoteProcesses().size();
  earliest_report_ =
      clock_.Monotonic() + std::ssize(RemoteProcesses()) * kReportPausePerGuest;
  wire::GuestMessage message;
  auto* list = message.mutable_processes();
  for (auto& [id, member] : RemoteProcesses()) {
    RemoteProcess& remote_process = *member.remote_process;
    if (!remote_process.HasGuest()) {
      continue;
    }
    member.known = true;
    const wire::Usage& usage = count <= kFewGuests
                                   ? remote_process.Usage()
                                   : remote_process.RecentUsage();
    auto& process = *list->add_processes();
    process.set_pid(member.pid);
    process.set_command(remote_process.command());
    process.set_job(job_);
    process.set_home(remote_process.home_node());
    process.set_where(policy_.node);
    PutState(process, ProcessState::kAway);
    process.set_guest(true);
    process.set_memory(usage.memory());
    process.set_host_pid(static_cast<std::uint32_t>(usage.host_pid()));
    process.set_cpu_away(
        static_cast<double>(usage.cpu_user_ns() + usage.cpu_system_ns()) / 1e9);
    process.set_busy_away(InSeconds(Nanos(usage.busy_ns())));
  }
  ShortenToFit(message);
  Send(message);
  EnforceCpuShare();
  if (!RemoteProcesses().empty()) {
    report_timer_.Start(kReportPeriod, [this] { Report(); });
  }
}

int RunGuestSupervisor(int daemon) {
  // Die with the daemon, taking all guests along: without ssid the node is
  // gone.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "ssi-guests");
  ::prctl(PR_SET_TIMERSLACK, 1);
  (void)BlockSignals(
      {SIGCHLD, SIGPIPE, SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, SIGTSTP});
  LogToStderr("ssid guests", LogLevel::kInfo);
  RaiseFileLimit();
  ReserveSpareFds();
  Loop loop;
  GuestSupervisor supervisor(loop, UniqueFd(daemon));
  if (auto status = supervisor.Start(); !status) {
    spdlog::error("{}", status.error().message);
    return 1;
  }
  const Loop::Work work(loop);
  loop.RunWithBusyPoll();
  return 0;
}

}  // namespace ssi
