#include "checkpoint/undo/record/outside_effects.h"

#include <netinet/in.h>

#include <algorithm>

#include <fmt/ranges.h>

#include "base/strings.h"
#include "checkpoint/sockets/former_addresses.h"
#include "checkpoint/sockets/lost_connections.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/record/connection_kind.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::undo {

namespace {

// After this, the connections of `sbatch --wait` are queries.
constexpr Nanos kLongestSubmission = std::chrono::minutes(1);
// Other programs' writes cause no event, at least on NFS.
constexpr Nanos kFirstLook = std::chrono::milliseconds(500);
constexpr Nanos kLongestLookInterval = std::chrono::seconds(30);
constexpr std::size_t kMaxWatchedFiles = 16;

std::optional<checkpoint::TcpAddress> ReadPeer(HostPid thread,
                                               const CallArgs& args) {
  sockaddr_in6 given{};
  const std::size_t size =
      std::min<std::size_t>(static_cast<socklen_t>(args[2]), sizeof given);
  if (!ReadMemory(thread, RemoteAddr{args[1]},
                  std::as_writable_bytes(std::span(&given, 1)).first(size)) ||
      (given.sin6_family != AF_INET && given.sin6_family != AF_INET6)) {
    return std::nullopt;
  }
  return checkpoint::AddressIn(*reinterpret_cast<const sockaddr*>(&given));
}

}  // namespace

OutsideEffects::OutsideEffects(Loop& loop, const JobPaths& paths,
                               std::function<void(SaveNeed)> on_need)
    : paths_(paths), on_need_(std::move(on_need)), look_(loop) {}

// accept(2) is not trapped, so a server's clients may be there at any time.
void OutsideEffects::OnSegment(SegmentWriter& log,
                               const checkpoint::Manifest& manifest) {
  need_ = SaveNeed::kNone;
  has_finished_file_ = false;
  written_.clear();
  look_.Stop();
  open_.clear();
  for (const checkpoint::OpenPath& open : manifest.open_paths()) {
    open_.insert(open.path());
  }
  has_connected_ = manifest.task().port() != 0 ||
                   !std::ranges::all_of(manifest.listeners(),
                                        &checkpoint::TcpListener::is_private);
  if (has_connected_) {
    log.Add(MakeRecord(Record::CONNECTED, 0));
  }
  for (const checkpoint::TcpConnection& connection : manifest.connections()) {
    if (connection.kind() == checkpoint::TcpConnection::RESET) {
      OnConnection(log, HostPid{connection.one().pid()},
                   static_cast<std::uint16_t>(connection.other().port()), [&] {
                     return manifest.settings().reconnects() ||
                            !connection.server().empty();
                   });
    }
  }
}

bool OutsideEffects::BeforeConnect(SegmentWriter& log, HostPid thread,
                                   const CallArgs& args) {
  const auto peer = ReadPeer(thread, args);
  if (peer) {
    checkpoint::LostConnections::OfJob().OnConnect(ProcessOf(thread),
                                                   peer->port);
  }
  return peer && OnConnection(log, ProcessOf(thread), peer->port, [&] {
           const auto socket = checkpoint::TcpSocket::OfCaller(
               thread, static_cast<int>(args[0]));
           return (!socket || socket->IsTcp()) &&
                  checkpoint::FormerAddresses::OfJob().LeavesJob(*peer);
         });
}

bool OutsideEffects::OnConnection(SegmentWriter& log, HostPid process,
                                  std::uint16_t port,
                                  const std::function<bool()>& leaves_job) {
  using enum ConnectionKind;
  const auto arguments =
      SplitAt(ReadProc(process, "cmdline").value_or(""), '\0');
  const ConnectionKind kind =
      ClassifyConnection(ReadThreadName(process).value_or(""), arguments, port);
  const Nanos now = MonotonicCoarse();
  std::erase_if(awaiting_,
                [](const auto& entry) { return HasExited(entry.first); });
  const bool only_waits =
      kind == kAwaitedSubmission &&
      now - awaiting_.try_emplace(process, now).first->second >
          kLongestSubmission;
  if (kind == kQuery || only_waits || (kind == kEffect && has_connected_) ||
      !leaves_job()) {
    return false;
  }
  Record record =
      MakeRecord(kind == kEffect ? Record::CONNECTED : Record::SUBMITTED, 0);
  if (kind != kEffect) {
    record.set_data(
        fmt::format("{:.200}", fmt::format("{}", fmt::join(arguments, " "))));
  }
  log.Add(record);
  log.Require();
  has_connected_ = true;
  Raise(kind != kEffect      ? SaveNeed::kIrrevocable
        : has_finished_file_ ? SaveNeed::kReported
                             : SaveNeed::kNone);
  return true;
}

bool OutsideEffects::Matters(const std::string& path) const {
  return !paths_.IsLog(path) && !paths_.IsInCache(path);
}

void OutsideEffects::OnWrite(const FilePtr& file) {
  if (need_ == SaveNeed::kIrrevocable || file->is_stream ||
      !Matters(file->path)) {
    return;
  }
  if (file->last_foreign_change) {
    shared_.insert(file->path);
  }
  if (shared_.contains(file->path)) {
    Raise(file->phase == TrackedFile::Phase::kSettled ? SaveNeed::kReported
                                                      : SaveNeed::kIrrevocable);
  } else if (!std::ranges::contains(written_, file)) {
    if (written_.size() == kMaxWatchedFiles) {
      written_.pop_front();
    }
    written_.push_back(file);
    if (!look_.running()) {
      LookForOtherWriters(kFirstLook);
    }
  }
}

void OutsideEffects::OnFinished(const std::string& path) {
  has_finished_file_ =
      has_finished_file_ || (Matters(path) && !open_.contains(path));
  if (has_finished_file_ && has_connected_) {
    Raise(SaveNeed::kReported);
  }
}

void OutsideEffects::Raise(SaveNeed need) {
  if (need > need_) {
    need_ = need;
    on_need_(need);
  }
}

void OutsideEffects::LookForOtherWriters(Nanos delay) {
  look_.Start(delay, [this, delay] {
    for (const FilePtr& file : written_) {
      // On NFS, a stat would flush the writes of a file that is in use.
      if (!file->version || file->calls_running > 0) {
        continue;
      }
      if (const auto now = ReadInfo(file->path);
          now && IsSameInode(*now, file->info) &&
          !HasVersion("", *now, *file->version)) {
        shared_.insert(file->path);
        Raise(file->settled_at == 0 ? SaveNeed::kReported
                                    : SaveNeed::kIrrevocable);
      }
    }
    LookForOtherWriters(std::min(2 * delay, kLongestLookInterval));
  });
}

}  // namespace ssi::undo
