#include "remote/remote_job.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "fs/shared/with_timeout.h"
#include "migration/limits.h"
#include "proto/allocation_frames.h"
#include "proto/message.h"
#include "proto/session_context.h"
#include "proto/session_frames.h"

namespace ssi {

namespace {
using namespace std::chrono_literals;
// Interval of the check for home's silence. It is polled because it uses
// CLOCK_BOOTTIME, which advances during suspend, while timers do not.
constexpr Nanos kHomeCheckInterval = 200ms;

// Returns an error message, or "".
std::string SyncFileSystemOf(const std::string& path) {
  const auto fd = Open(path, O_RDONLY | O_DIRECTORY);
  return fd && ::syncfs(fd->get()) != 0
             ? fmt::format("sync {}: {}", path, std::strerror(errno))
             : "";
}

// A local directory has home's page cache. One that the job has not written to
// is synced for its renames, but must not hold up checkpoints if it hangs.
std::string SyncNetworkDirectories(const SharedDirectories& directories,
                                   const std::set<std::string>& written) {
  for (const SharedDirectory& directory : CoherentDirectories(directories)) {
    if (written.contains(directory.path)) {
      if (auto error = SyncFileSystemOf(directory.path); !error.empty()) {
        return error;
      }
    } else if (directory.waits) {
      (void)GetWithTimeout<std::string>(
          3s, [path = directory.path](CurrentPath&) -> Result<std::string> {
            return SyncFileSystemOf(path);
          });
    }
  }
  return "";
}

}  // namespace

RemoteJob::RemoteJob(RemoteContext context, std::string job, proto::Key key,
                     Hooks hooks)
    : context_(context),
      job_(std::move(job)),
      key_(std::move(key)),
      hooks_(std::move(hooks)),
      channel_(context.loop, ChannelCallbacks(),
               migration::IdleTimeoutFor(context.policy.grace)),
      bulk_links_(context.loop),
      bytes_(context.loop, context.sandbox),
      cache_(context.sandbox, bytes_,
             [this](std::uint32_t version) { OnInvalidate(version); }),
      shared_(context.clock, context.directories,
              [this](auto ownership, const auto& word, auto bytes) {
                channel_.Send(proto::session::kOwnership, ownership,
                              std::as_bytes(std::span(&word, 1)), bytes);
              }),
      contact_(context.clock.Boot()),
      last_check_(contact_.SilentSince()),
      previous_check_(last_check_),
      home_timer_(context.loop),
      later_(context.loop) {
  context_.files.UseHome(&bytes_, &cache_);
  context_.watchdog.Heard(contact_.SilentSince());
  WatchHome();
}

RemoteJob::~RemoteJob() {
  context_.files.UseHome(nullptr, nullptr);
}

void RemoteJob::Tell(const std::function<void(RemoteProcess&)>& what) {
  for (auto& [stream, member] : processes_) {
    what(*member.remote_process);
  }
}

// ---- connections ------------------------------------------------------------

proto::SharedChannel::Callbacks RemoteJob::ChannelCallbacks() {
  proto::SharedChannel::Callbacks callbacks;
  callbacks.on_refused = [this](const Error& error) {
    spdlog::warn("job {}: a connection: {}", job_, error.message);
  };
  callbacks.on_frame = [this](const proto::FrameHeader& header,
                              std::span<const std::byte> payload) {
    OnFrame(header, payload);
  };
  callbacks.on_lost = [this](const Error& error) {
    // A job that exits does not close its empty remote jobs gracefully.
    spdlog::log(
        processes_.empty() ? spdlog::level::debug : spdlog::level::warn,
        "job {}: connection to home lost, waiting for it to reconnect: {}",
        job_, error.message);
    Tell([&](RemoteProcess& remote_process) { remote_process.OnLost(error); });
  };
  callbacks.on_back = [this] {
    spdlog::info("job {}: connected to home again", job_);
  };
  callbacks.on_ended = [this](const Error& error) {
    End(error);
  };
  callbacks.on_received = [this] {
    OnReceived();
  };
  return callbacks;
}

Status RemoteJob::Connect(const wire::GuestConnection& connection,
                          UniqueFd socket) {
  if (PurposeOf(connection) == proto::Purpose::kImage) {
    return OnImageConnection(connection.number(), std::move(socket),
                             connection);
  }
  SSI_ASSIGN(auto context, ContextOf(connection, key_));
  if (PurposeOf(connection) == proto::Purpose::kBulk) {
    return bulk_links_.Connect(connection.number(), std::move(socket), context);
  }
  channel_.Take(std::move(socket), context, proto::TlsRole::kServer);
  return {};
}

Status RemoteJob::OnImageConnection(std::uint64_t stream, UniqueFd socket,
                                    const wire::GuestConnection& connection) {
  auto found = processes_.find(stream);
  if (found == processes_.end()) {
    return Fail(ErrorCode::kDenied, "image for an unknown process");
  }
  SSI_ASSIGN(auto context,
             ContextOf(connection, proto::KeyForImage(key_, stream)));
  return found->second.remote_process->TakeImage(std::move(socket), context);
}

// ---- remote processes -------------------------------------------------------

void RemoteJob::OnFrame(const proto::FrameHeader& header,
                        std::span<const std::byte> payload) {
  Status status;
  if (header.type == proto::session::kEnter) {
    status = OnEnter(header.id, payload);
  } else if (header.type == proto::session::kBorn) {
    status = OnBorn(header.id, payload);
  } else if (header.type == proto::session::kLeave) {
    auto found = processes_.find(header.id);
    if (found != processes_.end()) {
      found->second.remote_process->Leave();
    }
  } else if (header.type == proto::session::kOwnership) {
    status = shared_.HandleMessage(header.id, payload);
  } else if (header.type == proto::session::kPages) {
    status = OnPages(header.id);
  } else if (header.type == proto::session::kInvalidate) {
    OnInvalidate(static_cast<std::uint32_t>(header.id));
  } else if (header.type == proto::session::kDropBulk) {
    bulk_links_.Drop(header.id);
  } else if (header.type == proto::session::kSyncFiles) {
    SyncFiles(header.id);
  } else if (header.type == proto::kEcho) {
    contact_.OnEcho(header.id);
    UpdatePauses();
  } else {
    status = Fail(ErrorCode::kProtocol, "frame type {} for an unknown process",
                  static_cast<unsigned>(header.type));
  }
  if (!status) {
    End(status.error());
  }
}

void RemoteJob::SyncFiles(std::uint64_t id) {
  RunMaybeBlocking<std::string>(
      has_checkpoints_, workers_,
      std::bind_front(
          SyncNetworkDirectories,
          has_checkpoints_ ? context_.directories : SharedDirectories(),
          context_.sandbox.written_directories()),
      [this, id](const std::string& error) {
        channel_.Send(proto::session::kSyncFiles, id,
                      std::as_bytes(std::span(error)));
      });
}

Status RemoteJob::OnPages(std::uint64_t number) {
  SSI_ASSIGN(auto link, bulk_links_.Get(number));
  bytes_.Use(std::move(link), [this](const Error& error) { End(error); });
  return {};
}

void RemoteJob::OnInvalidate(std::uint32_t version) {
  if (version != proto::session::kMountsChanged) {
    context_.files.MarkStale(version);
    cache_.Evict(version);
  }
  Tell([version](RemoteProcess& remote_process) {
    remote_process.OnInvalidate(version);
  });
}

Status RemoteJob::OnEnter(std::uint64_t stream,
                          std::span<const std::byte> payload) {
  wire::Enter enter;
  SSI_TRY(proto::DecodeMessage(payload, enter));
  if (stream == 0 || processes_.contains(stream)) {
    return Fail(ErrorCode::kProtocol, "duplicate stream id {}", stream);
  }
  // The process is known to be elsewhere, so any earlier instance of it here is
  // obsolete.
  if (const auto earlier = by_home_pid_.find(enter.pid());
      earlier != by_home_pid_.end()) {
    processes_.at(earlier->second).remote_process->Leave();
  }
  if (enter.gives_pages()) {
    context_.files.ServeLarge();
  }
  has_checkpoints_ = enter.has_checkpoints();
  if (has_checkpoints_) {
    shared_.ForbidDirectMappings();
  }
  AddProcess(stream, enter.pid(),
             enter.image_from_other() ? RemoteProcess::FirstImage::kOfOther
                                      : RemoteProcess::FirstImage::kOfHome);
  processes_.at(stream).known = true;
  wire::GuestArrival arrival;
  arrival.set_stream(stream);
  arrival.set_pid(enter.pid());
  *arrival.mutable_load() = enter.load();
  hooks_.ask(arrival);
  return {};
}

RemoteProcess& RemoteJob::AddProcess(std::uint64_t stream, std::int32_t pid,
                                     RemoteProcess::FirstImage first) {
  Member& member = processes_[stream];
  member.pid = pid;
  by_home_pid_[pid] = stream;
  member.remote_process = std::make_unique<RemoteProcess>(
      context_, fmt::format("job {} process {}", job_, pid),
      RemoteProcess::Callbacks{channel_, stream, bulk_links_, shared_, first},
      RemoteProcess::Hooks{[this, stream] {
                             OnStarted(stream);
                             if (!contact_.MayRun()) {
                               UpdatePauses();
                             }
                             hooks_.arrived();
                           },
                           [this, stream] {
                             OnProcessEnded(stream);
                           }});
  return *member.remote_process;
}

// Forked children bypass admission. If they overload the node, they are asked
// to leave later.
Status RemoteJob::OnBorn(std::uint64_t stream,
                         std::span<const std::byte> payload) {
  wire::Born born;
  SSI_TRY(proto::DecodeMessage(payload, born));
  if (stream == 0 || processes_.contains(stream)) {
    return Fail(ErrorCode::kProtocol, "duplicate stream id {}", stream);
  }
  auto parent = processes_.find(born.parent());
  auto child = parent == processes_.end()
                   ? Fail(ErrorCode::kGone, "its parent has left")
                   : parent->second.remote_process->MakeChild(born);
  if (child) {
    AddProcess(stream, born.node_pid(), RemoteProcess::FirstImage::kOfHome)
        .Begin(*std::move(child), *parent->second.remote_process);
    OnStarted(stream);
  } else if (child.error().code != ErrorCode::kRetry) {
    ReportForkFailed(stream);
  }
  return {};
}

void RemoteJob::ReportForkFailed(std::uint64_t stream) {
  wire::Exit exit;
  exit.set_killed(true);
  exit.set_code(SIGKILL);
  exit.set_unborn(true);
  if (auto bytes = proto::EncodeMessage(exit)) {
    proto::StreamChannel(channel_, stream, {})
        .Send(proto::session::kExit, 0, 0, *bytes);
  }
}

void RemoteJob::Admit(const wire::GuestAdmission& admission) {
  auto found = processes_.find(admission.stream());
  if (found != processes_.end()) {
    found->second.remote_process->Enter(admission);
  }
}

void RemoteJob::OnStarted(std::uint64_t stream) {
  Member& member = processes_.at(stream);
  member.here = member.remote_process->local_pid();
  by_local_pid_[member.here] = stream;
}

RemoteProcess* RemoteJob::FindByLocalPid(HostPid pid) {
  const auto stream = by_local_pid_.find(pid);
  const auto found = stream == by_local_pid_.end()
                         ? processes_.end()
                         : processes_.find(stream->second);
  return found == processes_.end() ? nullptr
                                   : found->second.remote_process.get();
}

void RemoteJob::OnProcessEnded(std::uint64_t stream) {
  // Returns false if a later process has the pid by now.
  const auto remove = [stream](auto& streams, auto key) {
    const auto found = streams.find(key);
    return found != streams.end() && found->second == stream &&
           streams.erase(key) != 0;
  };
  const std::int32_t pid = processes_.at(stream).pid;
  const bool known = processes_.at(stream).known;
  remove(by_local_pid_, processes_.at(stream).here);
  processes_.erase(stream);
  if (remove(by_home_pid_, pid) && known) {
    hooks_.left(pid);
  }
}

void RemoteJob::SetFrozenForOwner(bool frozen) {
  frozen_for_owner_ = frozen;
  UpdatePauses();
}

void RemoteJob::UpdatePauses() {
  for (auto& [stream, member] : processes_) {
    member.remote_process->FreezeGuest(frozen_for_owner_ || member.too_large ||
                                       !contact_.MayRun());
  }
}

// ---- liveness of home -------------------------------------------------------

void RemoteJob::SetSuspended(bool suspended) {
  if (const auto echo =
          contact_.OnSuspension(suspended, context_.clock.Boot())) {
    channel_.Send(proto::kEcho, *echo);
  }
  context_.watchdog.Heard(contact_.SilentSince());
  UpdatePauses();
}

// Data read now is only known to be newer than the second-to-last check. If
// this process was stopped, that is long ago, and home may have given up on the
// connection since.
void RemoteJob::OnReceived() {
  contact_.OnData(previous_check_);
  if (SinceHeard() > migration::GuestTimeoutFor(context_.policy.grace)) {
    WatchHome();
    return;
  }
  context_.watchdog.Heard(contact_.SilentSince());
}

Nanos RemoteJob::SinceHeard() const {
  return context_.clock.Boot() - contact_.SilentSince();
}

void RemoteJob::WatchHome() {
  if (over_) {
    return;
  }
  previous_check_ = std::exchange(last_check_, context_.clock.Boot());
  const Nanos limit = migration::GuestTimeoutFor(context_.policy.grace);
  if (SinceHeard() > limit) {
    End(Error{ErrorCode::kGone,
              fmt::format("no contact with the home node for {:.1f} s",
                          InSeconds(limit)),
              0});
    return;
  }
  home_timer_.Start(kHomeCheckInterval, [this] { WatchHome(); });
}

void RemoteJob::End(const Error& error) {
  if (std::exchange(over_, true)) {
    return;
  }
  spdlog::debug("job {}: closing the remote job: {}", job_, error.message);
  Tell(
      [&](RemoteProcess& remote_process) { remote_process.OnHomeGone(error); });
  // Deferred, so as not to run inside a callback of the channel.
  later_.Call(hooks_.ended);
}

}  // namespace ssi
