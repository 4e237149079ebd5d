// Whose frames go next where many stays share one connection.
#ifndef SSI_PROTO_TURNS_H_
#define SSI_PROTO_TURNS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/result.h"
#include "proto/frame.h"

namespace ssi::proto {

struct TurnLimits {
  // A large frame goes in parts of at most this: so long another stay's waits.
  std::size_t part = std::size_t{64} << 10;
  // So much of one stay is not sent or not acknowledged, and Full() says so:
  // who can wait with more, waits.
  std::size_t full_at = std::size_t{16} << 20;
};

// The sending side, as a pure model: no socket, no clock. What a stay sends
// keeps its order; stays take turns, a part each, so that one that has much to
// say holds up nobody. Stay 0, the connection's own, goes before all.
//
// Large frames go in parts of 64 KiB, and each stay has a limit of its own for
// what is under way.
//
// Owner:      a SharedChannel (or a test).
// Invariants: between two parts of a frame no other frame of its stay comes.
class Turns {
 public:
  struct Part {
    FrameType type{};
    std::uint16_t flags = 0;  // with kMoreFollows where it is not the last
    std::uint64_t id = 0;
    std::uint64_t stream = 0;
    std::span<const std::byte> payload;
  };

  explicit Turns(TurnLimits limits = {}) : limits_(limits) {}

  // Something waits to be sent.
  [[nodiscard]] bool Waiting() const { return !turns_.empty(); }
  // It may go as it is, where nothing waits.
  [[nodiscard]] bool IsOnePart(std::size_t size) const {
    return size <= limits_.part;
  }
  // Waits for its turn: of `frame` the payload is not looked at.
  void Add(const Part& frame,
           std::initializer_list<std::span<const std::byte>> payload);
  // What is to be sent now, valid until the next call of this object.
  std::optional<Part> Next();
  // It has been sent under this number, greater than those before.
  void Sent(std::uint64_t stream, std::uint64_t number, std::size_t size);
  // The peer has all to this number. Gives the stays that were full, and are
  // not any more.
  std::vector<std::uint64_t> Acknowledged(std::uint64_t number);
  // The stay is over: what waits of it is not sent.
  void Drop(std::uint64_t stream);

  [[nodiscard]] bool Full(std::uint64_t stream) const;
  // The peer has said that it has all.
  [[nodiscard]] bool AllArrived(std::uint64_t stream) const {
    return !streams_.contains(stream);
  }

 private:
  struct Frame {
    FrameType type{};
    std::uint16_t flags = 0;
    std::uint64_t id = 0;
    std::vector<std::byte> payload;
  };
  struct Stream {
    std::deque<Frame> frames;
    std::size_t done = 0;     // of the first frame
    std::size_t waiting = 0;  // bytes
    std::size_t under_way = 0;
    std::size_t count_under_way = 0;  // frames
  };
  struct UnderWay {
    std::uint64_t number = 0;
    std::uint64_t stream = 0;
    std::size_t size = 0;
  };

  [[nodiscard]] bool IsFull(const Stream& stream) const {
    return stream.waiting + stream.under_way >= limits_.full_at;
  }

  TurnLimits limits_;
  std::map<std::uint64_t, Stream> streams_;  // of which anything is not there yet
  std::deque<std::uint64_t> turns_;      // stays with frames that wait
  std::deque<UnderWay> under_way_;
  Frame last_;  // whose last part Next has given
};

// The receiving side, for one stay: puts the parts of frames together.
class PartJoiner {
 public:
  // The whole payload, valid until the next call; nothing while more follows.
  // kProtocol: it is larger than a frame may be.
  Result<std::optional<std::span<const std::byte>>> Take(
      const FrameHeader& header, std::span<const std::byte> payload);

 private:
  std::vector<std::byte> begun_;
  bool whole_ = true;
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_TURNS_H_
