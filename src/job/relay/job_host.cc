#include "job/relay/job_host.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cmath>
#include <cstring>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "base/log.h"
#include "base/this_machine.h"
#include "base/unix_socket.h"
#include "base/version.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/machine.h"
#include "checkpoint/restart/plan_restart.h"
#include "fs/shared/answer_question.h"
#include "fs/shared/same_file.h"
#include "job/relay/answer_query.h"
#include "job/startup/run_supervisor.h"
#include "job/whole/directory_metadata.h"
#include "job/whole/image_transfer.h"
#include "migration/limits.h"
#include "migration/memory/memory_receiver.h"
#include "proto/bulk_stream.h"
#include "proto/message.h"
#include "proto/session_context.h"
#include "proto/tls.h"
#include "remote/calls/guest_realtime.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Time for home to claim a restored job. Home's own timeout is shorter.
constexpr Nanos kUnclaimedLimit = 60s;
// The source connects immediately unless it has exited.
constexpr Nanos kHostConnectLimit = 8s;
constexpr std::chrono::milliseconds kFilesLimit = 20s;
// Time for the source to read the error before the connection closes.
constexpr Nanos kReadLimit = 500ms;

std::uint64_t MemoryOfMachine() {
  return static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
         static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

// No namespace offsets CLOCK_REALTIME, and the job's system calls are not
// intercepted.
std::optional<std::string> WhyNotByClock(Nanos ahead,
                                         const wire::JobTerms& terms) {
  constexpr Nanos kSame = 250ms;  // includes the offer's latency
  if (std::chrono::abs(ahead) <=
      (terms.home_clock() ? kSame : GuestRealtime::kMaxDifference)) {
    return std::nullopt;
  }
  return fmt::format(
      "its clock is {:.1f} s {} that of the job's home node, and a whole "
      "job cannot be shown another time of day",
      std::abs(InSeconds(ahead)), ahead > Nanos(0) ? "ahead of" : "behind");
}

// Returns the reasons to refuse a job that is still running on the source.
std::vector<std::string> WhyNotHere(const checkpoint::Manifest& about,
                                    const wire::JobTerms& terms,
                                    bool comes_home) {
  checkpoint::Manifest here;
  checkpoint::DescribeMachine(here);
  std::vector<std::string> reasons = checkpoint::WhyNotHere(about, here);
  // `about` has the CPU of the job's current node, which may have more features
  // than home, where the job started.
  if (const auto cpu = CompareCpus(about, here, CpuRule::kNoRisk);
      !cpu && !comes_home) {
    reasons.push_back(cpu.error().message);
  }
  if (auto criu = checkpoint::FindCriu(); !criu) {
    reasons.push_back(criu.error().message);
  }
  if (const std::string& directory = terms.checkpoints();
      !directory.empty() &&
      ::access((directory + "/lock").c_str(), R_OK) != 0) {
    reasons.push_back(fmt::format(
        "it does not see {}, the job's checkpoint directory", directory));
  }
  return reasons;
}

// Tracing slows a job down. Where Slurm tracks processes by cgroup, it signals
// only ssid by default.
JobOptions::Shield ShieldFor(const wire::GuestSetup& setup) {
  if (setup.batch_job().empty()) {
    return JobOptions::Shield::kNo;
  }
  return ReadFile("/proc/self/cgroup").value_or("").contains("/step_")
             ? JobOptions::Shield::kIfTraced
             : JobOptions::Shield::kAlways;
}

}  // namespace

// The incoming job, received on a worker thread.
struct JobHost::Arrival {
  Arrival(checkpoint::ScratchDirectory in, std::uint64_t limit)
      : directory(std::move(in)), memory(limit) {}

  static Status Refuse(proto::BulkStream& stream, const std::string& reason) {
    wire::JobAnswer answer;
    answer.add_reasons(reason);
    SSI_TRY(SendMessage(stream, answer));
    return Fail(ErrorCode::kDenied, "refused: {}", reason);
  }

  // Returns when the job has been completely received, or refused.
  Status Receive(proto::BulkStream& stream) {
    wire::JobOffer offer;
    SSI_TRY(ReceiveMessage(stream, offer));
    const Nanos ahead =
        GuestRealtime::LeadOver(Nanos(offer.realtime()), SystemClock());
    checkpoint::Manifest about;
    if (!about.ParseFromString(offer.about()) ||
        !terms.ParseFromString(offer.options())) {
      return Fail(ErrorCode::kProtocol, "malformed job offer");
    }
    comes_home = offer.comes_home();
    if (offer.version() != SSI_VERSION) {
      return Refuse(stream,
                    fmt::format("it runs ssi {}, but the job's node runs {}",
                                SSI_VERSION, offer.version()));
    }
    FileQuestion question;
    if (!question.ParseFromString(offer.files())) {
      return Fail(ErrorCode::kProtocol, "malformed job offer");
    }
    wire::JobAnswer answer;
    answer.set_boot(BootId());
    if (auto files = AnswerFileQuestion(question, kFilesLimit)) {
      answer.set_files(files->SerializeAsString());
    } else {
      answer.add_reasons(files.error().message);
    }
    for (auto& reason : WhyNotHere(about, terms, comes_home)) {
      answer.add_reasons(std::move(reason));
    }
    if (auto clock = WhyNotByClock(ahead, terms); clock && !comes_home) {
      answer.add_reasons(*clock);
    }
    for (auto& program : checkpoint::MissingPrograms(about)) {
      answer.add_programs(std::move(program));
    }
    SSI_TRY(SendMessage(stream, answer));
    if (!answer.reasons().empty()) {
      return Fail(ErrorCode::kDenied, "refused: {}", answer.reasons(0));
    }
    SSI_TRY(memory.Receive(stream));
    SSI_TRY(ReceiveFiles(stream, directory.path()));
    return ReceiveMessage(stream, terms);
  }

  checkpoint::ScratchDirectory directory;
  memory::MemoryReceiver memory;
  wire::JobTerms terms;
  bool comes_home = false;
};

JobHost::JobHost(Loop& loop, UniqueFd daemon)
    : loop_(loop),
      daemon_(
          loop, std::move(daemon),
          [this](std::span<const std::byte> data, std::vector<UniqueFd> fds) {
            OnDaemon(data, std::move(fds));
          },
          [this] { End("the daemon is gone"); }),
      link_(loop),
      tunnel_(loop,
              [this](proto::FrameType type, std::uint64_t stream,
                     std::span<const std::byte> payload) {
                Send(type, stream, payload);
              }),
      timer_(loop) {
  timer_.Start(kHostConnectLimit, [this] { End("no job was received"); });
}

JobHost::~JobHost() {
  if (space_) {
    space_->End();
  }
  checkpoint::KerndatCache::Forget();
}

void JobHost::End(const std::string& reason) {
  spdlog::debug("job host: {}", reason);
  loop_.stop();
}

// ---- the daemon -------------------------------------------------------------

void JobHost::OnDaemon(std::span<const std::byte> data,
                       std::vector<UniqueFd> fds) {
  wire::GuestMessage message;
  if (!proto::DecodeMessage(data, message)) {
    return;
  }
  Status status;
  if (message.has_leave()) {
    AskToLeave(message.leave());
  } else if (message.has_suspension()) {
    OnSuspension(message.suspension().suspended());
  } else if (message.has_setup()) {
    setup_ = message.setup();
  } else if (message.has_session() &&
             message.session().key().size() == proto::kKeySize) {
    auto bytes = std::as_bytes(std::span(message.session().key()));
    key_.emplace(proto::Key::FromBytes(bytes.first<proto::kKeySize>()));
  } else if (message.has_connection() && fds.size() == 1 && key_) {
    status = OnConnection(message.connection(), std::move(fds[0]));
  }
  if (!status) {
    spdlog::warn("{}", status.error().message);
  }
}

Status JobHost::OnConnection(const wire::GuestConnection& connection,
                             UniqueFd socket) {
  SSI_ASSIGN(auto context, ContextOf(connection, *key_));
  if (PurposeOf(connection) == proto::Purpose::kCalls) {
    AcceptHomeChannel(std::move(socket), context);
    return {};
  }
  if (state_ != State::kExpecting) {
    return Fail(ErrorCode::kProtocol, "a second job for one session");
  }
  SSI_ASSIGN(auto stream,
             proto::BulkStream::Server(std::move(socket), context));
  link_.Open(std::move(stream), [this](const Status& opened) {
    if (opened) {
      Receive();
    } else {
      // The peer may reconnect (proto/dial.h) until timer_ expires.
      spdlog::debug("job host: {}", opened.error().message);
    }
  });
  return {};
}

// ---- receiving the job ------------------------------------------------------

void JobHost::Receive() {
  auto directory = checkpoint::ScratchDirectory::Make();
  if (!directory) {
    End(directory.error().message);
    return;
  }
  arrival_ = std::make_shared<Arrival>(
      *std::move(directory),
      setup_.memory_limit() != 0 ? setup_.memory_limit() : MemoryOfMachine());
  timer_.Stop();  // the source closes on its own timeouts
  auto status = std::make_shared<Status>();
  link_.Run(
      [status, arrival = arrival_](proto::BulkStream& stream) {
        *status = arrival->Receive(stream);
      },
      [this, status] {
        if (!*status) {
          End(status->error().message);
        } else if (arrival_->comes_home) {
          KeepForRelay();
        } else {
          Make();
        }
      });
}

void JobHost::KeepForRelay() {
  wire::JobArrived arrived;
  arrived.set_directory(arrival_->directory.path());
  auto socket = ListenUnix(MemorySocketIn(arrival_->directory.path()));
  if (!socket) {
    arrived.set_error(socket.error().message);
  } else {
    memory_server_ = std::make_unique<MemoryServer>(loop_, *std::move(socket),
                                                    arrival_->memory);
  }
  link_.Run(
      [arrived](proto::BulkStream& stream) {
        std::byte more{};
        // No more data follows; the read returns when the source exits.
        if (SendMessage(stream, arrived)) {
          (void)stream.Read(std::span(&more, 1));
        }
      },
      [this] { End("the job was handed to the relay"); });
}

void JobHost::Make() {
  state_ = State::kMaking;
  link_.Join();  // forking requires a single thread
  const Status locked = Lock();
  if (auto begun = locked ? Begin() : locked; !begun) {
    wire::JobArrived arrived;
    arrived.set_error(begun.error().message);
    Answer(arrived);
  }
}

Status JobHost::Lock() {
  if (const std::string& directory = arrival_->terms.checkpoints();
      !directory.empty()) {
    SSI_ASSIGN(lock_, checkpoint::HostLock::Lock(directory));
  }
  return {};
}

Result<UniqueFd> JobHost::ServeQueries() {
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  queries_ = std::move(sockets.first);
  query_watch_ = std::make_unique<ReadWatch>(loop_, queries_.get(), [this] {
    const auto answer = [this](ReceivedQuery query) {
      if (query.kind == RelayQuery::kFilterAppend) {
        appends_.Forward(std::move(query));
      } else {
        query.Answer(AnswerTo(query, HostPid{::getpid()}, {}));
      }
    };
    if (!ServeRelayQuery(queries_, answer)) {
      query_watch_.reset();
    }
  });
  return std::move(sockets.second);
}

Status JobHost::PrepareFiles() {
  SSI_ASSIGN(
      RestartPlan plan,
      AsResult(PlanRestart({.subject = RestartRequest::Subject::kMigration,
                            .directory = arrival_->directory.path(),
                            .cpu = CpuRule::kNoRisk})));
  job_ = std::move(plan.job);
  SSI_TRY(job_->EnterWorkingDirectory());
  SSI_ASSIGN(temporary_, job_->MakeTemporaryDirectory());
  if (temporary_->is_ours()) {  // else both nodes share the directory
    temporary_->DisownIfShared();
    SSI_TRY(RestoreDirectoryMetadata(
        temporary_->path(),
        fmt::format("{}/{}", arrival_->directory.path(), kMetadataFileName),
        [this] { return job_->SettleFiles(); }));
  }
  return {};
}

Status JobHost::InstallArrivedMemory() {
  return InstallMemory(arrival_->memory, supervisor_pid_);
}

// The supervisor reports the outcome later.
Status JobHost::Begin() {
  SSI_ASSIGN(auto criu, checkpoint::FindCriu());
  SSI_TRY(PrepareFiles());
  SSI_ASSIGN(auto streams, HostStreams::Make(job_->manifest()));
  streams_.emplace(std::move(streams));
  SSI_ASSIGN(auto space, checkpoint::JobNamespaces::Make(job_->Clocks(),
                                                         streams_->terminal()));
  space_.emplace(std::move(space));
  SSI_ASSIGN(watchdog_, Watchdog::Start(migration::WatchdogTimeoutFor(
                            InNanos(setup_.grace_seconds()))));
  contact_.OnData(clock_.Boot());
  watchdog_->Heard(contact_.SilentSince());
  SSI_ASSIGN(UniqueFd init, PidFdOpen(Raw(space_->init())));
  SSI_TRY(watchdog_->Guard(init));
  SSI_ASSIGN(UniqueFd proc, Open("/proc", O_RDONLY | O_DIRECTORY));
  const wire::JobTerms& terms = arrival_->terms;
  JobOptions options;
  options.front = ::getpid();
  options.command = job_->Command();
  options.near = {terms.near().begin(), terms.near().end()};
  options.memory = terms.memory();
  options.bound = terms.bound();
  options.verbose = terms.verbose();
  options.debug = terms.debug();
  options.home_clock = terms.home_clock();
  options.checkpoints.directory = terms.checkpoints();
  options.checkpoints.job_started_at = job_->started_at();
  options.saving = job_->settings();
  options.node_proc = proc.get();
  SSI_ASSIGN(const UniqueFd queries, ServeQueries());
  options.relay_queries = queries.get();
  options.moves_whole = true;
  options.away_from = terms.home();
  options.history = terms.history();
  options.shield = ShieldFor(setup_);
  options.undo_log = job_->UndoLog();
  options.restore = [this, criu = criu.path] {
    return job_->Restore(criu);
  };
  SSI_ASSIGN(auto sockets, MakeSocketPair(SOCK_SEQPACKET));
  sigset_t none;
  sigemptyset(&none);
  SSI_ASSIGN(HostPid supervisor, space_->Fork(checkpoint::Numbers::kNext, [&] {
    streams_->Enter();
    ::setenv("TMPDIR", temporary_->path().c_str(), 1);
    return RunHomeSupervisor(std::move(options), std::move(sockets.second),
                             none);
  }));
  supervisor_pid_ = supervisor;
  SSI_ASSIGN(supervisor_process_, PidFdOpen(Raw(supervisor)));
  streams_->LetGo();
  supervisor_ = std::make_unique<MessageSocket>(
      loop_, std::move(sockets.first),
      [this](std::span<const std::byte> data, const std::vector<UniqueFd>&) {
        OnSupervisor(data);
      },
      [this] {
        supervisor_.reset();
        OnSupervisorOver();
      });
  supervisor_end_ =
      std::make_unique<ReadWatch>(loop_, supervisor_process_.get(), [this] {
        supervisor_end_.reset();
        supervisor_process_.Reset();
        OnSupervisorOver();
      });
  return {};
}

void JobHost::Answer(const wire::JobArrived& arrived) {
  if (!arrived.error().empty()) {
    // This copy must be gone before the job resumes on the source.
    state_ = State::kOver;
    if (space_) {
      space_->End();
    }
  }
  const bool is_here = arrived.error().empty();
  if (is_here) {
    timer_.Start(kUnclaimedLimit,
                 [this] { End("the home node did not claim it"); });
  }
  link_.Run(
      [arrived, is_here](proto::BulkStream& stream) {
        std::byte more{};
        // No more data follows; the read returns when the source exits or gives
        // up.
        if (SendMessage(stream, arrived) && is_here) {
          (void)stream.Read(std::span(&more, 1));
        }
      },
      [this, is_here] {
        if (!is_here) {
          timer_.Start(kReadLimit, [this] { End("the job cannot run here"); });
        } else if (!open_) {
          End("the sender withdrew the job");
        }
      });
}

int RunJobHost(int daemon) {
  // Die with the daemon, taking the job along: without ssid there is no node.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "ssi-job-host");
  (void)BlockSignals({SIGCHLD, SIGPIPE, SIGINT, SIGTERM, SIGHUP, SIGCONT,
                      SIGUSR1, SIGUSR2, SIGTSTP});
  LogToStderr("ssid job host", LogLevel::kInfo);
  Loop loop;
  {
    JobHost host(loop, UniqueFd(daemon));
    const Loop::Work work(loop);
    loop.run();
  }
  ::_exit(0);
}

}  // namespace ssi
