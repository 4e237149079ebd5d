// Authenticated encryption and replay protection for UDP datagrams between
// daemons, with keys derived from the cluster key. Used for gossip and
// discovery (node/membership). Layout, little endian:
//
//    0  magic, 4 bytes
//    4  u16 version, u16 0
//    8  u64 sender          these three identify a stream,
//   16  u64 incarnation     which has its own key
//   24  salt, 8 bytes
//   32  u64 counter         nonce = counter and the low half of `sent`
//   40  i64 sent            the sender's CLOCK_BOOTTIME
//   48  the message, encrypted with AES-256-GCM, then a 16-byte tag
//       that also covers the header
#ifndef SSI_PROTO_DATAGRAM_H_
#define SSI_PROTO_DATAGRAM_H_

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <span>
#include <vector>

#include "base/clock.h"
#include "proto/key.h"

namespace ssi::proto {

// Avoids fragmentation on any IPv6-capable network: 1280 bytes (RFC 8200) minus
// the IP and UDP headers and a margin for tunnels.
inline constexpr std::size_t kMaxDatagram = 1200;
inline constexpr std::size_t kDatagramHeader = 48;
inline constexpr std::size_t kMaxDatagramMessage =
    kMaxDatagram - kDatagramHeader - 16;

// Encrypts the datagrams of one incarnation of a node. Each instance has its
// own salt and thus its own key, so no nonce is reused.
class DatagramSealer {
 public:
  DatagramSealer(const Key& cluster_key, std::uint64_t sender,
                 std::uint64_t incarnation);

  // `message`: at most kMaxDatagramMessage bytes. `now` is CLOCK_BOOTTIME.
  std::vector<std::byte> Seal(std::span<const std::byte> message, Nanos now);

 private:
  std::uint64_t sender_;
  std::uint64_t incarnation_;
  std::array<std::byte, 8> salt_{};
  std::uint64_t counter_ = 0;
  Key key_;
};

// Why a datagram was dropped.
enum class DatagramFault : std::uint8_t {
  kForeign,   // not an ssi datagram, or truncated
  kProtocol,  // unsupported protocol version
  kForged,    // wrong cluster key, or modified in transit
  kReplayed,  // duplicate, or older than the replay window
  kOld,       // a later incarnation of the sender has been seen
  kMessage,   // authentic, but cannot be parsed
};
inline constexpr std::size_t kDatagramFaults = 6;

// Verifies and decrypts datagrams. Keeps a little state for each authenticated
// sender, and none for senders without the key.
class DatagramOpener {
 public:
  struct Opened {
    std::uint64_t sender = 0;
    std::uint64_t incarnation = 0;
    // Transit time in excess of the recent minimum: time spent in a queue while
    // one of the two daemons was stalled.
    Nanos delay{};
    std::vector<std::byte> message;
  };

  // Accepts an earlier incarnation of a sender again once the later one has
  // been silent for `silence`, which means that the sender's clock was set back
  // between two starts. Pass `silence` only if replayed messages are harmless.
  explicit DatagramOpener(const Key& cluster_key, Nanos silence = Nanos::max());

  std::expected<Opened, DatagramFault> Open(std::span<const std::byte> datagram,
                                            Nanos now);

 private:
  // Per-sender state. Reordered datagrams are accepted within a sliding window.
  struct Stream {
    explicit Stream(Key its_key) : key(std::move(its_key)) {}
    static constexpr std::size_t kWindow = 256;
    std::uint64_t incarnation = 0;
    std::array<std::byte, 8> salt{};
    Key key;
    std::uint64_t newest = 0;
    std::bitset<kWindow> seen;  // bit 0 is `newest`
    Nanos fastest{};            // minimum of receive time minus send time
    Nanos at{};                 // time of the last update

    [[nodiscard]] bool IsNew(std::uint64_t counter) const;
    void Note(std::uint64_t counter);
    Nanos DelayOf(Nanos sent, Nanos now);
  };

  Key key_;
  Nanos silence_;
  std::map<std::uint64_t, Stream> streams_;  // by sender
};

}  // namespace ssi::proto

#endif  // SSI_PROTO_DATAGRAM_H_
