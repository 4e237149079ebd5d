// Home's end of a remote job (a job's guest supervisor and sandbox on one
// node). Holds the syscall channel (reconnector.h), the connection that serves
// file pages, and a pool of idle bulk connections. Created by RemoteJobLinks
// and shared by the RemoteLink of each process on that node.
#ifndef SSI_DEPUTY_REMOTE_JOB_LINK_H_
#define SSI_DEPUTY_REMOTE_JOB_LINK_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "deputy/reconnector.h"
#include "deputy/shared_memory_owners.h"
#include "fs/home/file_data_server.h"
#include "migration/bulk_client.h"
#include "proto/control.pb.h"
#include "proto/shared_channel.h"

namespace ssi {

// A remote job is kept a while after its last process has left, and a process
// that arrives meanwhile reuses it: home announces a new stream on the
// multiplexed syscall channel (proto/stream_scheduler.h), the guest supervisor
// asks its daemon for admission, and an idle bulk connection is taken from the
// pool. Broken bulk connections are replaced, not resumed.
//
// Owner:   RemoteJobLinks and each RemoteLink to the node.
// Threads: event loop thread only.
class RemoteJobLink : public std::enable_shared_from_this<RemoteJobLink> {
 public:
  // Asks the daemon to open a remote job on another node.
  using Ask =
      std::function<void(const wire::OpenSession&,
                         std::function<void(Result<wire::SessionOpened>)>)>;
  struct Places {
    Loop& loop;
    const Clock& clock;
    Nanos grace{};
    Ask ask;
    std::shared_ptr<const FileVersions> mapped =
        std::make_shared<FileVersions>();
    std::shared_ptr<const CachedVersions> cached =
        std::make_shared<CachedVersions>();
    std::shared_ptr<MemoryUsers> users = std::make_shared<MemoryUsers>();
    // Fails for good once any node may have lost data that guests wrote.
    std::shared_ptr<Status> written_back = std::make_shared<Status>();
  };

  // Observer for one process of the remote job. Called from the event loop; it
  // may call Part() from a callback.
  class Member {
   public:
    Member() = default;
    virtual ~Member() = default;
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;
    Member(Member&&) = delete;
    Member& operator=(Member&&) = delete;

    // The remote job's address is known, so connections can be opened.
    virtual void OnReachable() = 0;
    // An attempt to make the page connection has ended.
    virtual void OnPageConnection(const Status& status) = 0;
    // A migration that BeginTransfer() has queued may proceed.
    virtual void OnTransferAllowed() = 0;
    virtual void OnLost(const Error& error) = 0;
    virtual void OnBack(Nanos after) = 0;
    // The node or a daemon has refused to open the remote job.
    virtual void OnRefused(const Error& error) = 0;
    // The remote job is dead, or will be before it can be reached.
    virtual void OnOver(const Error& error) = 0;
  };

  // A bulk connection and the id that both ends know it by.
  struct Memory {
    std::uint64_t number = 0;
    std::unique_ptr<migration::BulkClient> client;
  };

  // `empty` is called when the link has been idle for too long or has failed.
  RemoteJobLink(Places places, std::string node, std::function<void()> empty);
  ~RemoteJobLink() = default;
  RemoteJobLink(const RemoteJobLink&) = delete;
  RemoteJobLink& operator=(const RemoteJobLink&) = delete;
  RemoteJobLink(RemoteJobLink&&) = delete;
  RemoteJobLink& operator=(RemoteJobLink&&) = delete;

  // Must be called once, before any other method.
  void Open(const wire::OpenSession& request);

  void Join(Member& member);
  void Part(Member& member);
  // See Reconnector::SetSuspended.
  void SetSuspended(bool suspended);

  [[nodiscard]] const std::string& node() const { return node_; }
  [[nodiscard]] Nanos grace() const { return places_.grace; }
  [[nodiscard]] proto::SharedChannel& channel() { return channel_; }
  [[nodiscard]] SharedMemoryOwners& ownerships() { return ownerships_; }
  [[nodiscard]] bool Reachable() const {
    return line_.state() != Reconnector::State::kNowhere &&
           line_.state() != Reconnector::State::kOver;
  }
  [[nodiscard]] bool Connected() const {
    return line_.state() == Reconnector::State::kOpen;
  }

  // If the job has checkpoints, has the node write back what its guests have
  // written to shared directories. `done` may be called at once.
  using OnSynced = std::function<void(const Status&)>;
  void SyncFiles(OnSynced done);

  // Ends this link if it has neither processes nor a connection. The node's
  // daemon may have been replaced, so the next process needs a new session.
  void EndIfStale();

  // No process migrates to the node before this holds. New connections go
  // through the node's daemon, and a guest's page fault must not depend on
  // that.
  [[nodiscard]] bool ServesPages() const {
    return page_connection_ && page_connection_->client->link().Good();
  }

  // Whether the node has been asked which of home's directories it shares.
  [[nodiscard]] bool knows_directories() const { return knows_directories_; }
  void NoteDirectories() { knows_directories_ = true; }
  // Whether the node supports cached files.
  [[nodiscard]] bool has_fuse() const { return has_fuse_; }
  void SetHasFuse(bool has_fuse) { has_fuse_ = has_fuse; }

  // Returns an address and a derived key that let a third node send one image
  // to `stream`, and nothing else.
  [[nodiscard]] wire::SessionOpened WhereForImage(std::uint64_t stream) const;

  // Limits the migrations that hold a connection and a thread at one time.
  // BeginTransfer() returns false if the member has to wait for its turn.
  bool BeginTransfer(Member& member);
  void EndTransfer(Member& member);
  [[nodiscard]] bool MayTransfer(Member& member) const {
    return transferring_.contains(&member);
  }

  // TakeIdleBulk() returns an idle bulk connection, if any. OpenBulk() opens a
  // new one and reports the result to `ready`.
  std::optional<Memory> TakeIdleBulk();
  Memory OpenBulk(std::function<void(Status)> ready);
  // Return a bulk connection to the pool, or close it.
  void PoolBulk(Memory memory);
  void DropBulk(Memory memory);

 private:
  Reconnector::Hooks ReconnectorHooks();
  proto::SharedChannel::Callbacks ChannelCallbacks();
  void OnAsked(const Result<wire::SessionOpened>& where);
  void OnLost(const Error& error);
  void ConnectPages();
  Status ServePages();
  void OnPagesLost();
  void End();
  void AllowQueuedTransfers();
  void StartIdleTimer();
  [[nodiscard]] bool MayHaveLostWrites() const;
  void OnFilesSynced(std::uint64_t id, std::string_view error);
  // Calls `what` for each member, skipping those that leave meanwhile.
  void Tell(const std::function<void(Member&)>& what);

  Places places_;
  std::string node_;
  std::function<void()> empty_;
  Reconnector line_;
  proto::SharedChannel channel_;
  SharedMemoryOwners ownerships_;
  std::set<Member*> members_;
  std::set<Member*> transferring_;
  std::deque<Member*> queued_;
  Later later_{places_.loop};
  bool knows_directories_ = false;
  bool has_fuse_ = false;
  std::uint64_t last_bulk_id_ = 0;  // bulk connections opened so far
  std::vector<Memory> idle_;
  std::shared_ptr<FileDataServer> pages_;
  std::optional<Memory> page_connection_;
  Timer pages_timer_;
  Timer empty_timer_;
  std::map<std::uint64_t, OnSynced> syncs_;  // by request
  std::uint64_t last_sync_id_ = 0;
  // The first request that covers the writes of all former members, until it
  // has been answered.
  std::optional<std::uint64_t> awaited_sync_;
  // The last connection timed out, so the node's kernel may have died.
  bool went_silent_ = false;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REMOTE_JOB_LINK_H_
