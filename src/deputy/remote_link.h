// Home's link to one remote process: its stream on the remote job's syscall
// channel, and a bulk connection while it migrates. Deputy opens one for each
// node that the process migrates to. The peer is RemoteProcess.
#ifndef SSI_DEPUTY_REMOTE_LINK_H_
#define SSI_DEPUTY_REMOTE_LINK_H_

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "deputy/remote_job_links.h"
#include "proto/control.pb.h"
#include "proto/shared_channel.h"

namespace ssi {

// `opened` is called once; if it reports an error, no other hook follows.
// `lost` and `back` track the syscall channel. `closed` is called at most once,
// when an open link fails permanently: the remote is then dead, or will be
// before it can be reached.
//
// Owner:   Deputy. Destroying the link destroys the remote process.
// Threads: event loop thread only.
class RemoteLink : private RemoteJobLink::Member {
 public:
  struct Hooks {
    std::function<void(Status)> opened;
    std::function<void(const proto::FrameHeader&, std::span<const std::byte>)>
        on_frame;
    std::function<void(const Error&)> lost;
    std::function<void(Nanos after)> back;
    std::function<void(const Error&)> closed;
  };

  // The sender of the first image. A third node opens its own bulk connection,
  // in which case home opens one only later.
  enum class FirstImage : std::uint8_t { kOfHome, kOfOther };

  // `request` has the node, the process, and the settings for a new remote job.
  RemoteLink(RemoteJobLinks& remote_jobs, const wire::OpenSession& request,
             FirstImage first, Hooks hooks);
  // Link for a child that the process of `parent` forks on its node. It is open
  // immediately. Home then sends kBorn, and the remote job creates the child.
  RemoteLink(RemoteJobLinks& remote_jobs, const RemoteLink& parent,
             Hooks hooks);
  ~RemoteLink() override;
  RemoteLink(const RemoteLink&) = delete;
  RemoteLink& operator=(const RemoteLink&) = delete;
  RemoteLink(RemoteLink&&) = delete;
  RemoteLink& operator=(RemoteLink&&) = delete;

  [[nodiscard]] const std::string& node() const { return remote_job_->node(); }
  // Returns the address and key with which a third node sends the image.
  [[nodiscard]] wire::SessionOpened where() const {
    return remote_job_->WhereForImage(channel_.stream());
  }
  // Frames sent while disconnected are kept until the reconnection.
  [[nodiscard]] proto::StreamChannel& channel() { return channel_; }
  // Sends a frame to the remote job itself, ahead of per-process frames.
  void SendToRemoteJob(proto::FrameType type, std::uint64_t id,
                       std::span<const std::byte> payload) {
    remote_job_->channel().Send(type, id, payload);
  }
  [[nodiscard]] SharedMemoryOwners& ownerships() {
    return remote_job_->ownerships();
  }
  [[nodiscard]] bool KnowsDirectories() const {
    return remote_job_->knows_directories();
  }
  void NoteDirectories() { remote_job_->NoteDirectories(); }
  [[nodiscard]] bool HasFuse() const { return remote_job_->has_fuse(); }
  // True while connected or reconnecting.
  [[nodiscard]] bool Open() const { return state_ == State::kOpen; }
  [[nodiscard]] bool Connected() const {
    return Open() && remote_job_->Connected();
  }
  // Returns whether both connections work, as a migration requires.
  [[nodiscard]] bool Whole() const { return Connected() && HasBulk(); }
  // Returns whether the peer has received all frames.
  [[nodiscard]] bool AllAcknowledged() const {
    return channel_.AllAcknowledged();
  }
  // Gets a bulk connection for a return; Whole() shows when that has
  // succeeded. A failure does not affect the rest of the link.
  void RenewBulk();
  // Must follow each migration that this link outlives.
  void ReleaseBulk();
  // Calls `then` once, as soon as no renewal is in progress.
  void WhenRenewed(std::function<void()> then);

  // Bracket a migration that uses the bulk connection. Call EndMove() only on
  // success: only then is the connection drained and reusable by another
  // process.
  void BeginMove() { clean_ = false; }
  void EndMove() { clean_ = true; }
  // Runs blocking `work` on the bulk connection. Only one may run at a time.
  void RunBulk(std::function<void(proto::BulkStream&)> work,
               std::function<void()> done);
  // For a departure, which is not worth blocking the event loop for.
  Status RunBulkInThread(std::function<void(proto::BulkStream&)> work,
                         std::function<void()> done) {
    return memory_->client->link().RunInThread(std::move(work),
                                               std::move(done));
  }
  // Cancels the running work, if any, which makes the connection unusable.
  void StopBulk();
  // Returns the bytes transferred on the bulk connection, in both directions.
  [[nodiscard]] std::uint64_t BulkBytes() const {
    return memory_ ? memory_->client->link().BytesTransferred() : 0;
  }
  // Like StopBulk(), but also invalidates an idle connection, which has unread
  // data.
  void InvalidateBulk();

 private:
  enum class State : std::uint8_t {
    kEntering,  // not admitted yet
    kEntered,   // admitted; waiting for the bulk connection
    kOpen,
    kOver,
  };

  // ---- RemoteJobLink::Member ----
  void OnReachable() override;
  void OnTransferAllowed() override;
  void OnPageConnection(const Status& status) override;
  void OnLost(const Error& error) override;
  void OnBack(Nanos after) override;
  void OnRefused(const Error& error) override;
  void OnOver(const Error& error) override;

  [[nodiscard]] bool HasBulk() const {
    return memory_ && memory_->client->link().Good();
  }
  proto::StreamChannel::Callbacks ChannelCallbacks();
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnEntered(std::span<const std::byte> payload);
  void AcquireBulk();
  void OnBulkConnected(const Status& status);
  void EndRenewal();
  void CheckOpen();
  void Fail(const Error& error);
  void FailToOpen(Error error);
  void Leave();

  FirstImage first_;
  Hooks hooks_;
  std::shared_ptr<RemoteJobLink> remote_job_;
  proto::StreamChannel channel_;
  State state_ = State::kEntering;
  std::optional<RemoteJobLink::Memory> memory_;
  bool clean_;
  bool left_ = false;
  bool renewing_ = false;  // memory_ is being replaced
  std::function<void()> when_renewed_;
  Later later_;
  Timer admission_timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REMOTE_LINK_H_
