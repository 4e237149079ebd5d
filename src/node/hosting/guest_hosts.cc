#include "node/hosting/guest_hosts.h"

#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "node/hosting/releases.h"
#include "proto/message.h"

namespace ssi {

namespace {
using namespace std::chrono_literals;
// The next spare starts once the job that took the last one has arrived, so as
// not to compete with it for the CPU, or after kReserveDelay if nothing
// arrives.
constexpr Nanos kReserveDelay = 500ms;
constexpr Nanos kArrivalTime = 15ms;

// Turns "it is full" into "n2 is full".
std::string Sentence(const std::string& node, const std::string& why) {
  return why.starts_with("it ") ? node + why.substr(2) : node + ": " + why;
}
}  // namespace

GuestHosts::GuestHosts(Loop& loop, const Clock& clock,
                       const DaemonOptions& options, Hooks hooks)
    : loop_(loop),
      clock_(clock),
      options_(options),
      hooks_(std::move(hooks)),
      reserve_timer_(loop) {}

GuestHosts::~GuestHosts() {
  if (reserve_) {
    hosts_.push_back(std::move(reserve_));
  }
  for (auto& host : hosts_) {
    host->socket.reset();
    ::kill(host->pid, SIGKILL);
    while (::waitpid(host->pid, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
}

void GuestHosts::Prepare() {
  if (!reserve_) {
    auto host = Start("");
    if (!host) {
      spdlog::error("no guest supervisor: {}", host.error().message);
      return;
    }
    reserve_ = *std::move(host);
  }
}

Result<std::shared_ptr<GuestHosts::Host>> GuestHosts::Start(
    const std::string& release) {
  SSI_ASSIGN(const std::string ssid, SsidOfRelease(release, options_.name));
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  SSI_ASSIGN(pid_t pid,
             SpawnSsid(ssid, "guest-supervisor", std::move(sockets.second)));
  auto host = std::make_shared<Host>();
  host->pid = pid;
  host->socket = std::make_unique<MessageSocket>(
      loop_, std::move(sockets.first),
      [this, weak = std::weak_ptr(host)](std::span<const std::byte> data,
                                         const std::vector<UniqueFd>&) {
        if (auto found = weak.lock()) {
          OnMessage(found, data);
        }
      },
      [] {});  // its exit is detected in Reap()
  return host;
}

void GuestHosts::Send(const Host& host, const wire::GuestMessage& message,
                      std::vector<UniqueFd> fds) {
  if (auto bytes = proto::EncodeMessage(message)) {
    (void)host.socket->Send(*bytes, std::move(fds));
  }
}

Result<std::shared_ptr<GuestHosts::Host>> GuestHosts::HostOf(
    const wire::OpenSession& request) {
  for (const auto& host : hosts_) {
    if (host->job == request.job()) {
      return host;
    }
  }
  std::shared_ptr<Host> host;
  if (request.release().empty()) {
    Prepare();
    host = std::move(reserve_);
  } else {
    SSI_ASSIGN(host, Start(request.release()));
  }
  if (!host) {
    return Fail(ErrorCode::kSystem, "no guest supervisor can be started");
  }
  hosts_.push_back(host);
  host->job = request.job();
  host->home = request.home();
  host->grace_seconds = GraceFor(options_, request);
  SetUp(*host);
  reserve_timer_.Start(kReserveDelay, [this] { Prepare(); });
  return host;
}

// Also resent whenever the node closes or reopens to guests.
void GuestHosts::SetUp(const Host& host) {
  wire::GuestMessage message;
  auto& setup = *message.mutable_setup();
  setup.set_node(options_.name);
  setup.set_batch_job(options_.allocation.job);
  setup.set_job(host.job);
  setup.set_home(host.home);
  setup.set_memory_limit(options_.memory != 0 ? options_.memory
                                              : options_.memory_size);
  setup.set_sandbox(options_.sandbox);
  setup.set_equal_shares(options_.owner == OwnerRule::kShare);
  setup.set_exports_files(options_.accept_jobs);
  setup.set_grace_seconds(host.grace_seconds);
  if (!limits_.closed.empty()) {
    setup.set_refuse(Sentence(options_.name, limits_.closed));
  }
  for (unsigned cpu : options_.cpus) {
    setup.add_cpus(cpu);
  }
  Send(host, message);
}

Status GuestHosts::Admit(const balancer::Arrival& arrival) {
  hooks_.refresh_limits();
  if (const std::string why = hooks_.why_refused(arrival); !why.empty()) {
    return Fail(ErrorCode::kDenied, "{}", Sentence(options_.name, why));
  }
  auto expected = arrivals_.Expect(arrival, guests(), limits_, clock_.Boot());
  if (!expected) {
    return Fail(expected.error().code, "{}",
                Sentence(options_.name, expected.error().message));
  }
  return {};
}

Result<wire::SessionOpened> GuestHosts::Open(const wire::OpenSession& request) {
  SSI_TRY(Admit({request.job(), request.pid(), request.home(), request.memory(),
                 request.work(), request.seconds()}));
  const auto found = HostOf(request);
  if (!found) {
    arrivals_.Settle(request.job(), request.pid());
    return std::unexpected(found.error());
  }
  const std::shared_ptr<Host>& host = *found;
  SSI_ASSIGN(auto opened, NewSession());
  wire::GuestMessage message;
  auto& session = *message.mutable_session();
  session.set_session(opened.session());
  session.set_key(opened.key());
  Send(*host, message);
  ++host->remote_jobs;
  sessions_[opened.session()] = host;
  return opened;
}

void GuestHosts::OnArrival(Host& host, const wire::GuestArrival& wanted) {
  const wire::ProcessLoad& load = wanted.load();
  auto admitted = Admit({host.job, wanted.pid(), host.home, load.memory(),
                         load.work(), load.seconds(), load.has_slot()});
  wire::GuestMessage message;
  auto& answer = *message.mutable_admission();
  answer.set_stream(wanted.stream());
  if (admitted) {
    host.needs[wanted.pid()] = load.need();
  } else {
    answer.set_error(admitted.error().message);
    answer.set_refusal(admitted.error().code == ErrorCode::kRetry
                           ? wire::REFUSAL_ANOTHER
                           : wire::REFUSAL_OF_NODE);
  }
  Send(host, message);
  if (!reserve_) {
    reserve_timer_.Start(kArrivalTime, [this] { Prepare(); });
  }
}

bool GuestHosts::Has(const proto::SessionId& session) const {
  return sessions_.contains(TextOf(session));
}

void GuestHosts::Connect(proto::Greeted greeted) {
  std::string id = TextOf(greeted.preamble.session);
  auto found = sessions_.find(id);
  auto host = found == sessions_.end() ? nullptr : found->second.lock();
  // Data that follows the answer waits in the socket for the supervisor.
  auto answered = host ? proto::Accept(greeted)
                       : proto::SendAnswer(greeted.socket.get(),
                                           proto::Verdict::kUnknownSession);
  if (!host || !answered) {
    return;
  }
  const wire::GuestMessage message = ConnectionOf(greeted);
  std::vector<UniqueFd> fds;
  fds.push_back(std::move(greeted.socket));
  Send(*host, message, std::move(fds));
}

void GuestHosts::OnMessage(const std::shared_ptr<Host>& host,
                           std::span<const std::byte> data) {
  wire::GuestMessage message;
  if (!proto::DecodeMessage(data, message)) {
    return;
  }
  if (message.has_processes()) {
    OnList(*host, std::move(*message.mutable_processes()));
    host->asked = false;
  } else if (message.has_arrival()) {
    OnArrival(*host, message.arrival());
  } else if (message.has_left()) {
    OnLeft(*host, message.left().pid());
  } else if (message.has_ended()) {
    sessions_.erase(message.ended().session());
    host->needs.clear();
    // Keep the supervisor and its files for a while, in case the job returns.
    if (--host->remote_jobs == 0 && !hooks_.is_up(host->home)) {
      Retire(host);
    }
  }
}

void GuestHosts::OnList(Host& host, wire::ProcessesResponse processes) {
  host.processes = std::move(processes);
  host.usage.Update(host.processes, host.needs, clock_.Boot());
  for (const auto& process : host.processes.processes()) {
    arrivals_.Settle(host.job, process.pid());
  }
}

// Its place may be wanted again before the next list comes.
void GuestHosts::OnLeft(Host& host, std::int32_t pid) {
  arrivals_.Settle(host.job, pid);
  host.needs.erase(pid);
  auto& listed = *host.processes.mutable_processes();
  const auto guest = std::ranges::find(listed, pid, &wire::ProcessStatus::pid);
  if (guest != listed.end()) {
    listed.erase(guest);
  }
}

// Drops a supervisor that is no longer needed. It exits when its socket is
// closed, which is deferred because this may run in that socket's callback. A
// session requested meanwhile gets a new supervisor.
void GuestHosts::Retire(std::shared_ptr<Host> host) {
  std::erase(hosts_, host);
  loop_.Post([host = std::move(host)] { host->socket.reset(); });
}

void GuestHosts::OnNodeDown(const std::string& node) {
  for (const auto& host : std::vector(hosts_)) {
    if (host->home == node && host->remote_jobs == 0) {
      Retire(host);
    }
  }
}

void GuestHosts::EndJob(const std::string& job) {
  for (const auto& host : hosts_) {
    if (host->job == job) {
      Retire(host);
      return;
    }
  }
}

void GuestHosts::Reap() {
  for (;;) {
    int status = 0;
    pid_t pid = ::waitpid(-1, &status, WNOHANG);
    if (pid <= 0) {
      return;
    }
    if (reserve_ && reserve_->pid == pid) {
      reserve_.reset();
    }
    for (auto host = hosts_.begin(); host != hosts_.end(); ++host) {
      if ((*host)->pid == pid) {
        if (!WIFEXITED(status)) {
          spdlog::error("the guest supervisor of job {} was killed (signal {})",
                        (*host)->job, WTERMSIG(status));
        }
        hosts_.erase(host);
        break;
      }
    }
    std::erase_if(sessions_,
                  [](const auto& entry) { return entry.second.expired(); });
  }
}

unsigned GuestHosts::guests() const {
  unsigned count = 0;
  for (const auto& host : hosts_) {
    count += static_cast<unsigned>(host->processes.processes_size());
  }
  return count;
}

std::map<std::string, GuestUsage> GuestHosts::UsageByJob() const {
  std::map<std::string, GuestUsage> jobs;
  for (const auto& host : hosts_) {
    GuestUsage& usage = jobs[host->job] = host->usage.total();
    const unsigned arriving = arrivals_.CountOf(host->job, clock_.Boot());
    usage.guests += arriving;
    usage.work += arriving;
  }
  return jobs;
}

std::uint64_t GuestHosts::memory() const {
  std::uint64_t sum = 0;
  for (const auto& host : hosts_) {
    sum += host->usage.total().memory;
  }
  return sum;
}

std::uint64_t GuestHosts::promised() const {
  std::uint64_t sum = 0;
  for (const auto& host : hosts_) {
    sum += host->usage.total().promised;
  }
  return sum;
}

void GuestHosts::List(wire::ProcessesResponse& list) const {
  for (const auto& host : hosts_) {
    for (const auto& process : host->processes.processes()) {
      *list.add_processes() = process;
    }
  }
}

bool GuestHosts::IsGuestListCurrent() const {
  return std::ranges::none_of(hosts_,
                              [](const auto& host) { return host->asked; });
}

void GuestHosts::AskToLeave(const wire::GuestsLeave& leave,
                            const HomeFilter& from) {
  wire::GuestMessage message;
  *message.mutable_leave() = leave;
  for (const auto& host : hosts_) {
    if (from(host->home)) {
      host->asked = true;
      Send(*host, message);
    }
  }
}

void GuestHosts::SetLimits(balancer::GuestLimits limits) {
  bool told = limits.closed == limits_.closed;
  limits_ = std::move(limits);
  for (const auto& host : hosts_) {
    if (!told) {
      SetUp(*host);
    }
  }
}

void GuestHosts::AskLargestToLeave(const std::string& reason) {
  std::shared_ptr<Host> its_host;
  wire::ProcessStatus largest;
  for (const auto& host : hosts_) {
    for (const auto& process : host->processes.processes()) {
      if (process.memory() > largest.memory()) {
        largest = process;
        its_host = host;
      }
    }
  }
  if (its_host) {
    wire::GuestMessage message;
    message.mutable_leave()->set_reason(reason);
    message.mutable_leave()->set_pid(largest.pid());
    Send(*its_host, message);
  }
}

void GuestHosts::Freeze(bool frozen) {
  wire::GuestMessage message;
  message.mutable_freeze()->set_frozen(frozen);
  SendToAll(message);
}

void GuestHosts::SendToAll(const wire::GuestMessage& message) const {
  for (const auto& host : hosts_) {
    Send(*host, message);
  }
}

}  // namespace ssi
