// Carries TCP connections between a batch and one of its task hosts, over a TLS
// connection apart from the one for task events. Each has a window of its own,
// so one that is not read holds up no other and takes bounded memory.
#ifndef SSI_TASKS_PORTS_TUNNEL_H_
#define SSI_TASKS_PORTS_TUNNEL_H_

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "proto/channel.h"
#include "proto/tls_session.h"

namespace ssi::tasks {

struct TunnelNote {
  enum class Kind : std::uint16_t {
    // From home.
    kWatch = 1,  // subject: the tasks' port; value: PortOption::idle
    kOpen = 2,   // subject: a new connection; value: the task
    // From the host.
    kListening = 3,  // value: the task; holds until a kRefused
    kIdle = 4,       // likewise
    kOpened = 5,     // these two repeat the kOpen
    kRefused = 6,
    // About the connection `subject`; the tunnel handles these itself.
    kCredit = 7,  // value: bytes
    kEnd = 8,     // of one direction
    kReset = 9,
  };
  Kind kind{};
  std::uint64_t subject = 0;
  std::uint64_t value = 0;
};

// Owner:      Service at home and PortServer on the node. They may destroy it
//             only in `on_lost`, or outside of a hook.
// Threads:    event loop thread only.
// Invariants: a socket gets an end of file only if the other socket has given
//             one. In all other cases it is reset, even if this process dies.
class Tunnel {
 public:
  struct Hooks {
    std::function<void()> on_open{};
    std::function<void(const TunnelNote&)> on_note{};
    std::function<void(std::uint64_t connection)> on_closed{};
    // Whether its end of file may be ssi's doing, and so must not pass for one.
    std::function<bool(std::uint64_t connection)> is_cut{};
    std::function<void()> on_lost{};
  };

  Tunnel(Loop& loop, UniqueFd socket, const proto::TlsContext& context,
         proto::TlsRole role, Nanos silence, Hooks hooks);
  ~Tunnel();
  Tunnel(const Tunnel&) = delete;
  Tunnel& operator=(const Tunnel&) = delete;

  // These three need an open tunnel.
  void Send(const TunnelNote& note);
  void Carry(std::uint64_t connection, UniqueFd socket);
  // The connection need not be carried here yet.
  void Reset(std::uint64_t connection);

  // Whether a socket has yet to get the rest of its data.
  [[nodiscard]] bool IsDelivering() const;
  [[nodiscard]] Nanos last_received() const {
    return channel_->last_received();
  }

 private:
  struct Stream;

  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnNote(const TunnelNote& note);
  void Await(Stream& stream, bool to_write);
  void Read(Stream& stream);
  void Write(Stream& stream, std::span<const std::byte> data);
  void Acknowledge(Stream& stream, std::size_t written);
  void CloseIfDone(const Stream& stream);
  void Close(std::uint64_t connection);

  Loop& loop_;
  Hooks hooks_;
  std::map<std::uint64_t, std::shared_ptr<Stream>> streams_;
  std::size_t spare_window_;
  std::vector<std::byte> buffer_;
  std::unique_ptr<proto::Channel> channel_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_PORTS_TUNNEL_H_
