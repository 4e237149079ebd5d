#include "job/relay/home_end.h"

#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/exit_status.h"
#include "base/files.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/settled_streams.h"
#include "checkpoint/streams/streams.h"
#include "fs/shared/file_stat.h"
#include "job/front/front_log.h"
#include "migration/limits.h"
#include "process/procfs/processes.h"
#include "proto/allocation_frames.h"
#include "proto/message.h"

namespace ssi {

namespace {

using Kind = FrontMessage::Kind;

std::string KeyOf(const UniqueFd& stream) {
  return checkpoint::KeyOfStream(fmt::format("/proc/self/fd/{}", stream.get()));
}

// Whether pending output must be delivered before this message.
bool ComesAfterOutput(Kind kind) {
  return kind == Kind::kSettle || kind == Kind::kMoved || IsEnd(kind);
}

FrontMessage HeadOf(std::string_view text) {
  FrontMessage message;
  std::memcpy(&message, text.data(), sizeof message);
  return message;
}

std::string Joined(const FrontMessage& message, std::string_view text) {
  std::string joined(reinterpret_cast<const char*>(&message), sizeof message);
  return joined.append(text);
}

}  // namespace

HomeEnd::HomeEnd(Loop& loop, MigratedJob job, UniqueFd relay)
    : loop_(loop),
      job_(std::move(job)),
      relay_(
          loop, std::move(relay),
          [this](std::span<const std::byte> data,
                 const std::vector<UniqueFd>& fds) { OnRelay(data, fds); },
          [this] { OnRelayClosed(); }),
      streams_(loop, [this](proto::FrameType type, std::uint64_t stream,
                            std::span<const std::byte> payload) {
        if (session_) {
          session_->channel().Send(type, 0, stream, payload);
        }
      }) {}

void HomeEnd::SendToRelay(Kind kind, int value, std::string_view text) {
  const std::string message = Joined({kind, value}, text);
  (void)relay_.Send(std::as_bytes(std::span(message)));
}

void HomeEnd::Print(std::string_view line) {
  if (files_[STDERR_FILENO].valid() && session_ && !over_) {
    const std::string message = Joined({Kind::kLog, 0}, line);
    session_->channel().Send(kTunnelMessage, 0, 0,
                             std::as_bytes(std::span(message)));
  } else {
    SendToRelay(Kind::kLog, 0, line);
  }
}

Status HomeEnd::Start(Streams streams) {
  ConnectDaemon();
  Connect();
  TunnelStreams(std::move(streams));
  SSI_ASSIGN(signals_,
             SignalSource::Make(loop_, {SIGWINCH},
                                [this](const auto&) { SendWindowSize(); }));
  return {};
}

// ---- the streams ------------------------------------------------------------

// As on the remote node, two outputs that are the same file share one stream.
void HomeEnd::TunnelStreams(Streams streams) {
  auto terminal = std::find_if(
      streams.begin(), streams.end(),
      [](const UniqueFd& stream) { return ::isatty(stream.get()) == 1; });
  if (terminal != streams.end()) {
    // Become the foreground group to receive SIGWINCH. Use raw mode, since the
    // job's remote terminal interprets the keystrokes.
    ::setsid();
    (void)::ioctl(terminal->get(), TIOCSCTTY, 0);
    termios settings{};
    if (::tcgetattr(terminal->get(), &settings) == 0) {
      ::cfmakeraw(&settings);
      ::tcsetattr(terminal->get(), TCSANOW, &settings);
    }
    terminal_ = Duplicate(terminal->get()).value_or(UniqueFd());
  }
  for (std::size_t i = 0; i < streams.size(); ++i) {
    if (checkpoint::Streams::IsFile(streams.at(i).get())) {
      files_.at(i) = std::move(streams.at(i));
    }
  }
  for (const int file :
       {files_[STDOUT_FILENO].get(), files_[STDERR_FILENO].get()}) {
    if (checkpoint::IsOnNetworkFileSystem(
            fmt::format("/proc/self/fd/{}", file))) {
      network_outputs_.push_back(file);
    }
  }
  DropStalePages();
  UniqueFd& output = streams[STDOUT_FILENO];
  UniqueFd& error = streams[STDERR_FILENO];
  const bool one_output =
      output.valid() && error.valid() && KeyOf(output) == KeyOf(error);
  streams_.on_written = [this] {
    appends_.Deliver();
    Pass();
  };
  if (output.valid()) {
    streams_.Write(STDOUT_FILENO, std::move(output));
  }
  if (error.valid() && !one_output) {
    streams_.Write(STDERR_FILENO, std::move(error));
  }
  if (streams[STDIN_FILENO].valid()) {
    streams_.Read(STDIN_FILENO, std::move(streams[STDIN_FILENO]));
  }
}

// Applies the job's file offset, so that ssirun's caller continues from there.
void HomeEnd::OnFileOffset(std::uint64_t stream,
                           std::span<const std::byte> payload) {
  std::int64_t place = 0;
  if (stream < files_.size() && payload.size() == sizeof place) {
    std::memcpy(&place, payload.data(), sizeof place);
    ::lseek(files_.at(stream).get(), place, SEEK_SET);
  }
}

// ssirun keeps the outputs open for writing, so an NFS client would pad its
// stale last page with zeros for those who watch the file here.
void HomeEnd::DropStalePages() {
  constexpr std::chrono::milliseconds kInterval{250};
  std::ranges::for_each(network_outputs_, checkpoint::DropCachedPages);
  if (!network_outputs_.empty()) {
    cache_timer_.Start(kInterval, [this] { DropStalePages(); });
  }
}

// Lets ssirun's caller see what the job has written on the other node.
void HomeEnd::RevalidateFiles() const {
  std::ranges::for_each(network_outputs_, checkpoint::RevalidateFile);
  checkpoint::RevalidatePaths({TargetOf("/proc/self/cwd"), job_.checkpoints});
}

void HomeEnd::SendWindowSize() {
  winsize size{};
  if (session_ && terminal_.valid() &&
      ::ioctl(terminal_.get(), TIOCGWINSZ, &size) == 0) {
    session_->channel().Send(kTunnelWindow, 0, 0,
                             std::as_bytes(std::span(&size, 1)));
  }
}

// ---- the job host -----------------------------------------------------------

void HomeEnd::Connect() {
  JobHostLink::Hooks hooks;
  hooks.opened = [this](const Status& opened) {
    if (!opened) {
      SendToRelay(
          Kind::kFailed, kOwnFailure,
          opened.error().WithContext("node " + job_.where.node()).message);
      loop_.stop();
      return;
    }
    SendWindowSize();
    appends_.Announce(job_.output_files);
  };
  hooks.on_frame = [this](const proto::FrameHeader& header,
                          std::span<const std::byte> payload) {
    OnFrame(header, payload);
  };
  hooks.lost = [this](const Error& error) {
    outage_reported_ = !over_ && !session_->reconnector().suspended();
    if (outage_reported_) {
      spdlog::warn(
          "{} is unreachable ({}); the job continues there, and blocks only on "
          "its standard streams",
          job_.where.node(), error.message);
    }
  };
  hooks.back = [this](Nanos after) {
    spdlog::log(outage_reported_ ? spdlog::level::warn : spdlog::level::info,
                "{} is back after {:.1f} s", job_.where.node(),
                InSeconds(after));
  };
  hooks.closed = [this](const Error& error) {
    OnLost(error.message);
  };
  const Nanos grace = registered_.grace_seconds() > 0
                          ? std::chrono::seconds(registered_.grace_seconds())
                          : migration::kGracePeriod;
  session_ = std::make_unique<JobHostLink>(loop_, clock_, job_.where.session(),
                                           grace, std::move(hooks));
}

void HomeEnd::OnFrame(const proto::FrameHeader& header,
                      std::span<const std::byte> payload) {
  const std::string_view text(reinterpret_cast<const char*>(payload.data()),
                              payload.size());
  if (streams_.OnFrame(header, payload) || appends_.OnFrame(header, text)) {
    return;
  }
  if (header.type == kTunnelMessage && payload.size() >= sizeof(FrontMessage)) {
    OnMessage(std::string(text));
  } else if (header.type == kTunnelOffset) {
    OnFileOffset(header.id, payload);
  } else if (header.type == kTunnelClosed) {
    over_ = true;
    Pass();
  } else if (header.type == kTunnelLeave) {
    Evacuate("", std::string(text));
  } else if (header.type == proto::kNodeEnds) {
    OnNodeEnds(header.id, std::string(text));
  } else if (header.type == proto::kEcho) {
    session_->channel().Send(proto::kEcho, 0, header.id, payload);
  }
}

void HomeEnd::OnMessage(std::string text) {
  const Kind kind = HeadOf(text).kind;
  if (kind == Kind::kResponse) {
    OnResponse(std::string_view(text).substr(sizeof(FrontMessage)));
    return;
  }
  if (kind == Kind::kSettle) {
    streams_.Hold(true);  // the relay counts later input as unread
  } else if (kind == Kind::kResumed) {
    streams_.Hold(false);
  } else if (IsEnd(kind)) {
    RevalidateFiles();
  }
  messages_.push_back(std::move(text));
  Pass();
}

void HomeEnd::Pass() {
  std::size_t passed = 0;
  for (; passed < messages_.size(); ++passed) {
    const std::string& message = messages_[passed];
    if (ComesAfterOutput(HeadOf(message).kind) && !streams_.AllWritten()) {
      break;
    }
    (void)relay_.Send(std::as_bytes(std::span(message)));
  }
  messages_.erase(messages_.begin(),
                  messages_.begin() + static_cast<std::ptrdiff_t>(passed));
  if (over_ && messages_.empty() && streams_.AllWritten()) {
    loop_.stop();
  }
}

// Handles the loss as the home supervisor handles that of a remote process.
void HomeEnd::OnLost(const std::string& reason) {
  if (over_) {  // its last output is still being written
    session_.reset();
    return;
  }
  over_ = true;
  RevalidateFiles();
  // The job's offsets are lost with it.
  ::lseek(files_[STDOUT_FILENO].get(), 0, SEEK_END);
  ::lseek(files_[STDERR_FILENO].get(), 0, SEEK_END);
  std::string loss =
      fmt::format("the job was lost with {}: {}", job_.where.node(), reason);
  unsigned last = 0;
  if (!job_.checkpoints.empty()) {
    auto store = checkpoint::Store::OpenToRead(job_.checkpoints);
    auto numbers = store ? store->Numbers() : std::unexpected(store.error());
    last = numbers && !numbers->empty() ? numbers->back() : 0;
  }
  if (last > 0 && job_.goes_back) {
    SendToRelay(
        Kind::kRestartFromCheckpoint, 0,
        fmt::format("{}; the job rolls back to checkpoint {}", loss, last));
  } else {
    spdlog::error("{}{}", loss, RestartHint(job_.checkpoints, last));
    SendToRelay(Kind::kFailed, kOwnFailure);
  }
  session_.reset();
  Pass();
}

// ---- the relay --------------------------------------------------------------

void HomeEnd::OnRelay(std::span<const std::byte> data,
                      const std::vector<UniqueFd>& fds) {
  if (data.size() < sizeof(FrontMessage) || !session_) {
    return;
  }
  auto& channel = session_->channel();
  if (!fds.empty()) {
    constexpr std::size_t kMaxChunkBytes = proto::kMaxFrame;
    auto unread = ReadFile(fmt::format("/proc/self/fd/{}", fds.front().get()));
    std::string_view rest = unread ? std::string_view(*unread) : "";
    for (; !rest.empty();
         rest.remove_prefix(std::min(kMaxChunkBytes, rest.size()))) {
      channel.Send(kTunnelUnread, 0, 0,
                   std::as_bytes(std::span(rest.substr(0, kMaxChunkBytes))));
    }
  }
  channel.Send(kTunnelMessage, 0, 0, data);
}

void HomeEnd::OnRelayClosed() {
  if (session_) {
    session_->channel().Send(kTunnelClosed, 0, 0, {});
  } else {
    loop_.stop();
  }
}

int RunHomeEnd(MigratedJob job, UniqueFd relay) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "ssi-home-end");
  (void)BlockSignals({SIGWINCH, SIGPIPE, SIGINT, SIGTERM, SIGHUP, SIGTSTP,
                      SIGTTIN, SIGTTOU, SIGCONT, SIGQUIT});
  HomeEnd::Streams streams;
  UseRelay(job.relay_queries, {});
  std::vector<int> keep = {relay.get(), job.relay_queries};
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (auto its = Duplicate(stream)) {
      keep.push_back(its->get());
      streams.at(static_cast<std::size_t>(stream)) = *std::move(its);
    }
  }
  CloseInheritedFds(keep, Stderr::kLetGo);
  Loop loop;
  const Verbosity verbosity = job.debug     ? Verbosity::kDebug
                              : job.verbose ? Verbosity::kVerbose
                                            : Verbosity::kNo;
  HomeEnd end(loop, std::move(job), std::move(relay));
  LogToFront([&end](std::string_view line) { end.Print(line); }, verbosity);
  if (auto started = end.Start(std::move(streams)); !started) {
    end.SendToRelay(Kind::kFailed, kOwnFailure, started.error().message);
  } else {
    const Loop::Work work(loop);
    loop.run();
  }
  ::_exit(0);
}

}  // namespace ssi
