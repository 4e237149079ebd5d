// Carries the standard streams of a job that has migrated as a whole over the
// channel between HomeEnd and JobHost, with flow control. Also defines the
// frame types of that channel.
#ifndef SSI_JOB_RELAY_STREAM_TUNNEL_H_
#define SSI_JOB_RELAY_STREAM_TUNNEL_H_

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

inline constexpr proto::FrameType kTunnelMessage{16};  // FrontMessage and text
inline constexpr proto::FrameType kTunnelData{17};     // id: the stream
inline constexpr proto::FrameType kTunnelAck{18};      // id: stream; u64: acked
inline constexpr proto::FrameType kTunnelEnd{19};      // id: the stream
inline constexpr proto::FrameType kTunnelWindow{20};   // the user's winsize
inline constexpr proto::FrameType kTunnelUnread{21};   // input, before kSettled
inline constexpr proto::FrameType kTunnelClosed{22};   // local peer is gone
inline constexpr proto::FrameType kTunnelLeave{23};    // text: eviction reason
// id: a stream that the remote job has open as a file; u64: its offset.
inline constexpr proto::FrameType kTunnelOffset{24};
// See append_tunnel.h. id: the stream. The first has a path; the second has the
// data, and returns with the relay's answer.
inline constexpr proto::FrameType kTunnelOutputFile{25};
inline constexpr proto::FrameType kTunnelAppend{26};

// Bytes read at one end are written in order at the other. No more is in flight
// than a pipe would hold.
//
// Owner:   HomeEnd or JobHost.
// Threads: event loop thread only.
// Errors:  if a stream loses its reader, its source is closed so that the
//          writer notices.
class StreamTunnel {
 public:
  using Send = std::function<void(proto::FrameType, std::uint64_t stream,
                                  std::span<const std::byte>)>;
  StreamTunnel(Loop& loop, Send send) : loop_(loop), send_(std::move(send)) {}
  ~StreamTunnel() { *alive_ = false; }
  StreamTunnel(const StreamTunnel&) = delete;
  StreamTunnel& operator=(const StreamTunnel&) = delete;
  StreamTunnel(StreamTunnel&&) = delete;
  StreamTunnel& operator=(StreamTunnel&&) = delete;

  // Sends the data from `from` to the peer as `stream`.
  void Read(std::uint64_t stream, UniqueFd from);
  // Writes `first`, then the peer's data for `stream`, to `to`.
  void Write(std::uint64_t stream, UniqueFd to, std::string first = {});
  // Returns true if it handled the frame.
  bool OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);

  // Sends all currently readable data, ignoring flow control.
  void ReadAll();
  // Likewise for one stream, whose writer may still be running.
  void ReadBuffered(std::uint64_t stream);
  // Sends a frame that follows the data read so far.
  void SendFrame(proto::FrameType type, std::uint64_t stream,
                 std::string_view payload) {
    send_(type, stream, std::as_bytes(std::span(payload)));
  }
  // Whether all received data has been written.
  [[nodiscard]] bool AllWritten() const;
  // Called whenever all received data of a stream has been written.
  std::function<void()> on_written;
  // Sees received data before it is written.
  std::function<void(std::string_view)> on_data;

  // Pauses or resumes reading.
  void Hold(bool held);
  // Returns the received data of `stream` that has not been written yet.
  [[nodiscard]] std::string_view Unwritten(std::uint64_t stream) const;

 private:
  using Descriptor = asio::posix::stream_descriptor;
  struct Source {
    std::shared_ptr<Descriptor> from;  // null after EOF
    std::uint64_t in_flight = 0;
    bool waits = false;
  };
  struct Sink {
    std::shared_ptr<Descriptor> to;  // null once closed
    std::string text;
    bool ended = false;  // EOF follows `text`
    bool waits = false;
  };

  std::shared_ptr<Descriptor> Own(UniqueFd fd);
  void WaitToRead(std::uint64_t stream);
  // Returns false if no data is available.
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

#endif  // SSI_JOB_RELAY_STREAM_TUNNEL_H_
