#ifndef SSI_RELAY_STREAM_TUNNEL_H_
#define SSI_RELAY_STREAM_TUNNEL_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/asio.h"
#include "base/loop.h"
#include "base/unique_fd.h"
#include "proto/frame.h"

namespace ssi {

// The frames between a relay at home and the job host of a job that is away.
inline constexpr proto::FrameType kTunnelMessage{16};  // FrontMessage and text
inline constexpr proto::FrameType kTunnelData{17};     // id: the stream
inline constexpr proto::FrameType kTunnelTaken{18};    // id: the stream; u64
inline constexpr proto::FrameType kTunnelEnd{19};      // id: the stream
inline constexpr proto::FrameType kTunnelWindow{20};   // winsize of the user's
inline constexpr proto::FrameType kTunnelUnread{21};   // before a kSettled
inline constexpr proto::FrameType kTunnelClosed{22};   // nobody listens there
inline constexpr proto::FrameType kTunnelLeave{23};    // text: why it must go
// id: a stream that the job has there as a file; u64: its place in it.
inline constexpr proto::FrameType kTunnelPlace{24};

// What goes through the standard streams of a job that is away: at one end of
// the connection bytes are read, at the other written, in order, and no more is
// under way than a pipe would hold.
//
// Owner:   the process at that end of the connection.
// Threads: the loop's.
// Errors:  where nobody reads an output any more, its writer hears of it.
class StreamTunnel {
 public:
  using Send = std::function<void(proto::FrameType, std::uint64_t stream,
                                  std::span<const std::byte>)>;
  StreamTunnel(Loop& loop, Send send)
      : loop_(loop), send_(std::move(send)) {}
  ~StreamTunnel() { *alive_ = false; }
  StreamTunnel(const StreamTunnel&) = delete;
  StreamTunnel& operator=(const StreamTunnel&) = delete;
  StreamTunnel(StreamTunnel&&) = delete;
  StreamTunnel& operator=(StreamTunnel&&) = delete;

  // What comes on `from` goes to the other end as `stream`.
  void Read(std::uint64_t stream, UniqueFd from);
  // What comes from there as `stream` goes to `to`, after `first`.
  void Write(std::uint64_t stream, UniqueFd to, std::string first = {});
  // True where the frame was one of these.
  bool OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);

  // Sends all that is there to be read now, whatever is under way.
  void ReadAll();
  // Whether all that has come is written.
  [[nodiscard]] bool AllWritten() const;
  // Called each time that this becomes so.
  std::function<void()> on_all_written;
  // Sees what comes as an input before it is written.
  std::function<void(std::string_view)> on_data;

  // Reads nothing until the opposite is said.
  void Hold(bool held);
  // Of a stream that is written to.
  [[nodiscard]] std::string_view Unwritten(std::uint64_t stream) const;

 private:
  using Descriptor = asio::posix::stream_descriptor;
  struct Source {
    std::shared_ptr<Descriptor> from;  // null: it has ended
    std::uint64_t under_way = 0;
    bool waits = false;
  };
  struct Sink {
    std::shared_ptr<Descriptor> to;  // null: nobody reads it any more
    std::string text;
    bool ended = false;  // nothing comes after it
    bool waits = false;
  };

  std::shared_ptr<Descriptor> Own(UniqueFd fd);
  void WaitToRead(std::uint64_t stream);
  // False where there is nothing to read now.
  bool ReadSome(std::uint64_t stream);
  void EndSource(std::uint64_t stream);
  void WriteSome(std::uint64_t stream);
  void OnData(std::uint64_t stream, std::string_view data);

  Loop& loop_;
  Send send_;
  bool held_ = false;
  std::map<std::uint64_t, Source> sources_;
  std::map<std::uint64_t, Sink> sinks_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ssi

#endif  // SSI_RELAY_STREAM_TUNNEL_H_
