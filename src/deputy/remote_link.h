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

// One process's stay in a camp, as home sees it: its part of the connection
// for calls, and a connection for memory while it has one.
//
// Owner:   the deputy. Destroying it ends what is there of the stay.
// Threads: the loop's.
// `opened` comes once; after an error nothing else does. `lost` and `back` come
// as the connection for calls does; `closed` at most once, when an open session
// ends for good: its remote is dead then, or cannot be reached before it is.
class RemoteLink : private RemoteJobLink::Member {
 public:
  struct Hooks {
    std::function<void(Status)> opened;
    std::function<void(const proto::FrameHeader&, std::span<const std::byte>)>
        on_frame;
    std::function<void(const Error&)> lost;
    std::function<void(Nanos after)> back;
    std::function<void(const Error&)> closed;
    std::function<GivenFile(std::uint32_t file)> to_give;
  };

  // Whose image arrives there first: home's, or that of a third node, which
  // makes its own connection for memory. Home has its one later then.
  enum class FirstImage : std::uint8_t { kOfHome, kOfOther };

  // `request`: the node, the process, and what a new camp there needs.
  RemoteLink(RemoteJobLinks& remote_jobs, const wire::OpenSession& request, FirstImage first,
          Hooks hooks);
  // Of a process that begins there, as a child of who is in `parent`; it is
  // open at once. Home tells the camp (kBorn), which makes it.
  RemoteLink(RemoteJobLinks& remote_jobs, const RemoteLink& parent, Hooks hooks);
  ~RemoteLink() override;
  RemoteLink(const RemoteLink&) = delete;
  RemoteLink& operator=(const RemoteLink&) = delete;
  RemoteLink(RemoteLink&&) = delete;
  RemoteLink& operator=(RemoteLink&&) = delete;

  [[nodiscard]] const std::string& node() const { return remote_job_->node(); }
  // For the connection over which another node sends it.
  [[nodiscard]] wire::SessionOpened where() const {
    return remote_job_->WhereForImage(channel_.stream());
  }
  // What is sent while the connection is lost is kept for the next one.
  [[nodiscard]] proto::StreamChannel& channel() { return channel_; }
  // Of the camp itself: goes before what the stays have to say.
  void SendToRemoteJob(proto::FrameType type, std::uint64_t id,
                  std::span<const std::byte> payload) {
    remote_job_->channel().Send(type, id, payload);
  }
  [[nodiscard]] SharedMemoryOwners& ownerships() { return remote_job_->ownerships(); }
  [[nodiscard]] bool KnowsDirectories() const { return remote_job_->knows_directories(); }
  void NoteDirectories() { remote_job_->NoteDirectories(); }
  [[nodiscard]] bool Borrows() const { return remote_job_->borrows(); }
  // It lives, with a connection for calls or between two.
  [[nodiscard]] bool Open() const { return state_ == State::kOpen; }
  [[nodiscard]] bool Connected() const { return Open() && remote_job_->Connected(); }
  // Both connections are good: it can serve another move.
  [[nodiscard]] bool Whole() const { return Connected() && HasMemory(); }
  // The other end has all that was sent to it.
  [[nodiscard]] bool AllArrived() const { return channel_.AllArrived(); }
  // Gets another bulk connection if its own is of no use any more; Whole tells
  // when it is there. Where it cannot be made nothing else is lost.
  void RenewBulk();
  [[nodiscard]] bool Renewing() const { return renewing_; }
  // Calls `then` once, as soon as no such attempt is under way.
  void WhenRenewed(std::function<void()> then);

  // A move that uses the bulk connection begins, or has ended well: only then
  // nothing is left in it, and it can serve another process.
  void BeginMove() { clean_ = false; }
  void EndMove() { clean_ = true; }
  // One piece of blocking work on the bulk connection at a time.
  void RunBulk(std::function<void(proto::BulkStream&)> work,
               std::function<void()> done);
  // Breaks it off, if there is one under way; the connection is of no use then.
  void StopBulk();
  // Bytes that have passed it, both ways.
  [[nodiscard]] std::uint64_t BulkPassed() const {
    return memory_ ? memory_->way->link().Passed() : 0;
  }
  // And it is of no use either where none is: something is left unread.
  void SpoilBulk();

 private:
  enum class State : std::uint8_t {
    kEntering,  // the camp has not let it in yet
    kEntered,   // but the bulk connection is not there
    kOpen,
    kOver,
  };

  // ---- RemoteJobLink::Member ----
  void OnReachable() override;
  void OnPageConnection(const Status& status) override;
  void OnLost(const Error& error) override;
  void OnBack(Nanos after) override;
  void OnRefused(const Error& error) override;
  void OnOver(const Error& error) override;
  [[nodiscard]] GivenFile ToGive(std::uint32_t file) const override {
    return hooks_.to_give(file);
  }

  [[nodiscard]] bool HasMemory() const {
    return memory_ && memory_->way->link().Good();
  }
  proto::StreamChannel::Callbacks ChannelCallbacks();
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnEntered(std::span<const std::byte> payload);
  void GetMemory();
  void PutMemoryBack();
  void OnMemory(const Status& status);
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
  bool renewing_ = false;  // memory_
  std::function<void()> when_renewed_;
  Later later_;
  Timer admission_timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REMOTE_LINK_H_
