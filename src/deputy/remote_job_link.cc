#include "deputy/remote_job_link.h"

#include <cerrno>
#include <span>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/fault.h"
#include "base/fd_reserve.h"
#include "migration/limits.h"
#include "migration/move_wire.h"
#include "proto/allocation_frames.h"
#include "proto/key.h"
#include "proto/session_frames.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// An empty remote job is kept this long for reuse.
constexpr Nanos kEmptyLimit = 10s;
// Longer if its read cache is worth it. Meanwhile a worker from the batch
// system does not count as idle.
constexpr Nanos kEmptyLimitWithCache = 2min;
constexpr std::uint64_t kMinCacheToKeep = 4 << 20;
// Also bounds the pool of bulk connections.
constexpr std::size_t kMaxTransfers = 32;
// Long enough for a process to come back from a visit home.
constexpr Nanos kIdleSyncDelay = 2s;

}  // namespace

RemoteJobLink::RemoteJobLink(Places places, std::string node,
                             std::function<void()> empty)
    : places_(std::move(places)),
      node_(std::move(node)),
      empty_(std::move(empty)),
      line_(places_.loop, places_.clock, places_.grace, ReconnectorHooks()),
      channel_(places_.loop, ChannelCallbacks(),
               migration::IdleTimeoutFor(places_.grace)),
      ownerships_(places_.loop, places_.clock, places_.users, node_,
                  [this](auto ownership, const auto& word, auto bytes) {
                    channel_.Send(proto::session::kOwnership, ownership,
                                  std::as_bytes(std::span(&word, 1)), bytes);
                  }),
      pages_(std::make_shared<FileDataServer>(places_.mapped, places_.cached)),
      pages_timer_(places_.loop),
      empty_timer_(places_.loop) {}

// ---- members ----------------------------------------------------------------

void RemoteJobLink::Join(Member& member) {
  empty_timer_.Stop();
  members_.insert(&member);
}

void RemoteJobLink::Part(Member& member) {
  members_.erase(&member);
  EndTransfer(member);
  if (knows_directories_) {
    awaited_sync_ = last_sync_id_ + 1;
  }
  StartIdleTimer();
}

void RemoteJobLink::StartIdleTimer() {
  if (members_.empty() && line_.state() != Reconnector::State::kOver) {
    const bool has_cache = pages_->cached_bytes() >= kMinCacheToKeep;
    const Nanos limit = has_cache ? kEmptyLimitWithCache : kEmptyLimit;
    // A later checkpoint could not ask for the sync.
    empty_timer_.Start(kIdleSyncDelay, [this, limit] {
      if (syncs_.empty()) {
        SyncFiles([](const Status& /*synced*/) {});
      }
      empty_timer_.Start(limit - kIdleSyncDelay, [this] {
        const bool waits = Connected() ? awaited_sync_ || !syncs_.empty()
                                       : MayHaveLostWrites();
        waits ? StartIdleTimer() : End();
      });
    });
  }
}

// A kernel that has closed the connection is alive, and writes back by itself.
bool RemoteJobLink::MayHaveLostWrites() const {
  return awaited_sync_ && went_silent_;
}

void RemoteJobLink::SyncFiles(OnSynced done) {
  if (MayHaveLostWrites()) {
    done(Fail(
        ErrorCode::kRetry,
        "node {} does not answer, and has not yet written back the job's files",
        node_));
  } else if (!knows_directories_ ||
             (members_.empty() && !(Connected() && awaited_sync_))) {
    done({});
  } else {
    syncs_[++last_sync_id_] = std::move(done);
    channel_.Send(proto::session::kSyncFiles, last_sync_id_);
  }
}

void RemoteJobLink::OnFilesSynced(std::uint64_t id, std::string_view error) {
  if (awaited_sync_ && id >= *awaited_sync_) {
    awaited_sync_.reset();
  }
  // The kernel reports a failed writeback only once.
  if (!error.empty()) {
    *places_.written_back = Fail(ErrorCode::kSystem, "node {}: {}", node_,
                                 error.substr(0, migration::kMaxPeerText));
  }
  if (const auto sync = syncs_.extract(id)) {
    sync.mapped()(*places_.written_back);
  }
}

void RemoteJobLink::EndIfStale() {
  if (members_.empty() && line_.state() == Reconnector::State::kLost &&
      !MayHaveLostWrites()) {
    End();
  }
}

void RemoteJobLink::Tell(const std::function<void(Member&)>& what) {
  auto self = shared_from_this();
  for (Member* member : std::vector(members_.begin(), members_.end())) {
    if (members_.contains(member)) {
      what(*member);
    }
  }
}

// ---- connections ------------------------------------------------------------

void RemoteJobLink::Open(const wire::OpenSession& request) {
  (void)fault::Hit("home.opening");
  // Always handle the reply asynchronously, so that the caller can Join()
  // first.
  places_.ask(request, [&loop = places_.loop,
                        weak = weak_from_this()](const auto& where) {
    loop.Post([weak, where] {
      if (auto link = weak.lock()) {
        link->OnAsked(where);
      }
    });
  });
}

void RemoteJobLink::SetSuspended(bool suspended) {
  if (suspended && !line_.suspended() && !members_.empty()) {
    spdlog::warn(
        "the batch system has suspended {}; the processes there wait until it "
        "resumes",
        node_);
  }
  line_.SetSuspended(suspended);
}

void RemoteJobLink::OnAsked(const Result<wire::SessionOpened>& where) {
  if (line_.state() != Reconnector::State::kNowhere) {
    return;
  }
  if (!where) {
    auto self = shared_from_this();
    End();
    Tell([&](Member& member) { member.OnRefused(where.error()); });
    return;
  }
  (void)fault::Hit("home.connecting");
  line_.Begin(*where);
  Tell([](Member& member) { member.OnReachable(); });
  ConnectPages();
}

Reconnector::Hooks RemoteJobLink::ReconnectorHooks() {
  Reconnector::Hooks hooks;
  hooks.take = [this](UniqueFd socket, const proto::TlsContext& context) {
    channel_.Take(std::move(socket), context, proto::TlsRole::kClient);
  };
  hooks.connected = [this] {
    return channel_.connected();
  };
  hooks.opened = [] {
  };
  hooks.lost = [this](const Error& error) {
    OnLost(error);
  };
  hooks.back = [this](Nanos after) {
    went_silent_ = false;
    ConnectPages();
    Tell([after](Member& member) { member.OnBack(after); });
  };
  hooks.over = [this](const Error& error) {
    auto self = shared_from_this();
    End();
    Tell([&error](Member& member) { member.OnOver(error); });
  };
  return hooks;
}

proto::SharedChannel::Callbacks RemoteJobLink::ChannelCallbacks() {
  auto callbacks = line_.Callbacks();
  callbacks.on_frame = [this](const proto::FrameHeader& header,
                              std::span<const std::byte> payload) {
    if (header.type == proto::session::kOwnership) {
      ownerships_.HandleMessage(header.id, payload);
    } else if (header.type == proto::session::kSyncFiles) {
      OnFilesSynced(header.id, {reinterpret_cast<const char*>(payload.data()),
                                payload.size()});
    } else if (header.type == proto::kEcho) {
      channel_.Send(proto::kEcho, header.id);
    }
  };
  return callbacks;
}

// Whatever broke the syscall channel may have broken the bulk connections too.
void RemoteJobLink::OnLost(const Error& error) {
  went_silent_ = error.sys_errno == ETIMEDOUT ||
                 error.sys_errno == EHOSTUNREACH ||
                 error.sys_errno == ENETUNREACH;
  for (auto& memory : std::exchange(idle_, {})) {
    DropBulk(std::move(memory));
  }
  Tell([&](Member& member) { member.OnLost(error); });
}

// RemoteJobLinks drops this link; members may still hold references.
void RemoteJobLink::End() {
  auto self = shared_from_this();
  line_.Stop();
  empty_timer_.Stop();
  channel_.Close();
  idle_.clear();
  pages_timer_.Stop();
  page_connection_.reset();
  const Status lost = Fail(
      ErrorCode::kSystem,
      "node {} was lost before it had written back the job's files", node_);
  if (MayHaveLostWrites()) {
    *places_.written_back = lost;
  }
  for (const auto& [id, done] : std::exchange(syncs_, {})) {
    done(lost);
  }
  empty_();
}

wire::SessionOpened RemoteJobLink::WhereForImage(std::uint64_t stream) const {
  wire::SessionOpened where = line_.where();
  auto bytes = std::as_bytes(std::span(where.key()));
  if (bytes.size() == proto::kKeySize) {
    auto key = proto::KeyForImage(
        proto::Key::FromBytes(bytes.first<proto::kKeySize>()), stream);
    where.set_key(key.bytes().data(), key.bytes().size());
  }
  where.set_number(stream);
  return where;
}

// ---- bulk connections -------------------------------------------------------

bool RemoteJobLink::BeginTransfer(Member& member) {
  if (queued_.empty() && transferring_.size() < kMaxTransfers) {
    transferring_.insert(&member);
  } else {
    queued_.push_back(&member);
  }
  return MayTransfer(member);
}

void RemoteJobLink::EndTransfer(Member& member) {
  if (transferring_.erase(&member) == 0) {
    std::erase(queued_, &member);
  } else if (!queued_.empty()) {
    later_.Call([this] { AllowQueuedTransfers(); });
  }
}

void RemoteJobLink::AllowQueuedTransfers() {
  const auto self = shared_from_this();
  while (!queued_.empty() && transferring_.size() < kMaxTransfers) {
    Member* next = queued_.front();
    queued_.pop_front();
    transferring_.insert(next);
    next->OnTransferAllowed();
  }
}

std::optional<RemoteJobLink::Memory> RemoteJobLink::TakeIdleBulk() {
  while (!idle_.empty()) {
    Memory memory = std::move(idle_.back());
    idle_.pop_back();
    if (memory.client->link().StillGood()) {
      return memory;
    }
    DropBulk(std::move(memory));
  }
  return std::nullopt;
}

RemoteJobLink::Memory RemoteJobLink::OpenBulk(
    std::function<void(Status)> ready) {
  wire::SessionOpened where = line_.where();
  where.set_number(++last_bulk_id_);
  return {last_bulk_id_,
          std::make_unique<migration::BulkClient>(
              places_.loop, where, proto::Purpose::kBulk, std::move(ready))};
}

void RemoteJobLink::PoolBulk(Memory memory) {
  if (Connected() && idle_.size() < kMaxTransfers &&
      (idle_.empty() || CheckDescriptorHeadroom())) {
    idle_.push_back(std::move(memory));
  } else {
    DropBulk(std::move(memory));
  }
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): it ends here
void RemoteJobLink::DropBulk(Memory memory) {
  channel_.Send(proto::session::kDropBulk, memory.number);
}

// ---- file contents ----------------------------------------------------------

// Called again as soon as the connection breaks, since a guest may be waiting
// for a page.
void RemoteJobLink::ConnectPages() {
  if (page_connection_) {
    DropBulk(*std::exchange(page_connection_, std::nullopt));
  }
  page_connection_ = OpenBulk([this](const Status& connected) {
    const Status status = connected ? ServePages() : connected;
    if (!status) {
      spdlog::debug("node {}: connection for pages: {}", node_,
                    status.error().message);
      OnPagesLost();
    }
    Tell([&status](Member& member) { member.OnPageConnection(status); });
  });
}

Status RemoteJobLink::ServePages() {
  SSI_TRY(page_connection_->client->link().RunInThread(
      [pages = pages_](proto::BulkStream& stream) { pages->Serve(stream); },
      [this] { OnPagesLost(); }));
  channel_.Send(proto::session::kPages, page_connection_->number);
  return {};
}

void RemoteJobLink::OnPagesLost() {
  pages_timer_.Start(100ms, [this] {
    if (line_.state() != Reconnector::State::kLost) {  // else on reconnection
      ConnectPages();
    }
  });
}

}  // namespace ssi
