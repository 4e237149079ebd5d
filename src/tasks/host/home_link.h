// A task host's connection to its batch. The daemon accepts the connections; a
// new one replaces the old once it is authenticated.
#ifndef SSI_TASKS_HOST_HOME_LINK_H_
#define SSI_TASKS_HOST_HOME_LINK_H_

#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "proto/channel.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

// Owner:   TaskHost.
// Threads: event loop thread only.
class HomeLink {
 public:
  struct Hooks {
    std::function<void(const ToHost&)> on_message;
    std::function<void()> on_lost;
    // For a connection that is to carry those of `ssirun --port`.
    std::function<void(UniqueFd, const proto::TlsContext&, Nanos)> on_tunnel;
  };

  HomeLink(Loop& loop, Hooks hooks) : loop_(loop), hooks_(std::move(hooks)) {}

  void SetKey(const std::string& key);
  // The connection counts as lost after `silence`.
  void Accept(const wire::GuestConnection& connection, UniqueFd socket,
              Nanos silence);

  // Drops the message unless the current connection has been welcomed.
  void Send(const ToHome& message);

  [[nodiscard]] bool is_attached() const { return state_ == State::kAttached; }
  [[nodiscard]] std::size_t backlog() const {
    return channel_ ? channel_->queued_bytes() : 0;
  }

 private:
  enum class State : std::uint8_t { kDetached, kAttached };

  Loop& loop_;
  Hooks hooks_;
  State state_ = State::kDetached;
  std::optional<proto::Key> key_;
  std::unique_ptr<proto::Channel> channel_;
  std::list<std::unique_ptr<proto::Channel>> candidates_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_HOME_LINK_H_
