#ifndef SSI_REMOTE_GUEST_SOURCE_H_
#define SSI_REMOTE_GUEST_SOURCE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "migration/image_stream.h"
#include "migration/mover.h"
#include "migration/outbound.h"
#include "remote/away_process.h"

namespace ssi {

// The source's part of a move from here, home or on to another node.
//
// Owner:   the remote, for all such moves, one after the other.
// Threads: the tracer's.
class GuestSource : public migration::SourceEnd {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // the source's machine
    std::function<void()> drop_guest;
  };

  GuestSource(AwayProcess& process, Hooks hooks)
      : process_(process),
        hooks_(std::move(hooks)),
        timer_(process.places.loop) {}

  // It is to go on to another node: the way there is made while it still runs.
  void Connect(const wire::SessionOpened& where,
               std::function<void(Status)> ready);
  // What the move that begins uses: that way, or the connection to home.
  enum class Route : std::uint8_t { kHome, kOnward };
  void Begin(Route route) { route_ = route; }
  // Home's word before FREEZE (migration/pre_copy.h).
  void OnRounds(const wire::Move& move);
  // The move is over: what was made for it is not needed any more.
  void Close();
  // Bytes that have passed to another node by now.
  [[nodiscard]] std::uint64_t passed() const {
    return outbound_ ? outbound_->link().Passed() : 0;
  }
  // Of the image that was sent last.
  [[nodiscard]] std::uint64_t sent_bytes() const { return sent_bytes_; }

  void Freeze() override;
  void Settle() override;
  void SendImage() override;
  void Resume(const std::string& reason) override;
  void Destroy(const std::string& reason) override;

 private:
  void Fail(std::string reason);
  // False where it is lost.
  bool WithLink(std::function<void(migration::BulkLink&)> then);
  void Track(int tries);
  void SendRounds(migration::BulkLink& link);
  void SaySent(const Status& status);
  void Stream(migration::BulkLink& link);
  void OnSent(const Result<migration::SendResult>& sent);

  AwayProcess& process_;
  Hooks hooks_;
  Route route_ = Route::kHome;
  std::unique_ptr<migration::Outbound> outbound_;
  std::uint64_t sent_bytes_ = 0;
  std::uint64_t move_ = 0;  // that the rounds are for
  std::shared_ptr<migration::PreCopySender> pre_copy_;
  // The connection to home that they use: home may name another one meanwhile.
  std::shared_ptr<migration::BulkLink> ahead_by_;
  Timer timer_;  // runs until a thread has stopped for them
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_SOURCE_H_
