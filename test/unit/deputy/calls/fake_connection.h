// An in-memory connection that can be cut at any byte. Both ends use the real
// retransmission logic (proto/retransmit_buffer.h). Used by both_ends_test.cc.
#ifndef SSI_TEST_UNIT_DEPUTY_CALLS_FAKE_CONNECTION_H_
#define SSI_TEST_UNIT_DEPUTY_CALLS_FAKE_CONNECTION_H_

#include <algorithm>
#include <cstring>
#include <functional>
#include <initializer_list>
#include <optional>
#include <span>
#include <vector>

#include <catch2/catch.hpp>

#include "proto/frame_reader.h"
#include "proto/retransmit_buffer.h"

namespace ssi::test {

class FakeConnection {
 public:
  struct End {
    void Send(proto::FrameType type, std::uint16_t flags, std::uint64_t id,
              std::initializer_list<std::span<const std::byte>> parts) {
      Write(ledger.Add(type, flags, id, parts));
    }
    void Write(std::span<const std::byte> bytes) {
      under_way.insert(under_way.end(), bytes.begin(), bytes.end());
    }

    std::function<void(const proto::FrameHeader&, std::span<const std::byte>)>
        on_frame;
    proto::RetransmitBuffer ledger;
    std::optional<proto::FrameReader> reader;  // of the present connection
    std::vector<std::byte> under_way;
  };

  FakeConnection() { Connect(); }

  // Drops the bytes in flight and reconnects.
  void Cut() {
    for (End* end : {&away, &home}) {
      end->ledger.Detach();
    }
    Connect();
  }
  // Delivers at most `most` of the bytes that `from` has sent.
  void Carry(End& from, End& to, std::size_t most) {
    std::size_t size = std::min(most, from.under_way.size());
    auto first = from.under_way.begin();
    std::vector<std::byte> part(first, first + static_cast<long>(size));
    from.under_way.erase(first, first + static_cast<long>(size));
    for (std::span<const std::byte> rest = part; !rest.empty();) {
      auto space = to.reader->Space();
      std::size_t taken = std::min(space.size(), rest.size());
      std::memcpy(space.data(), rest.data(), taken);
      to.reader->Filled(taken);
      rest = rest.subspan(taken);
      TakeFrames(to);
    }
  }

  End away;
  End home;

 private:
  void Connect() {
    for (End* end : {&away, &home}) {
      end->under_way.clear();
      end->reader.emplace();
      end->ledger.Attach();
      auto opening = end->ledger.ResumeFrame();
      end->Write(std::as_bytes(std::span(&opening, 1)));
    }
  }
  static void TakeFrames(End& to) {
    proto::FrameHeader header;
    std::span<const std::byte> payload;
    while (to.reader->Next(header, payload).value()) {
      switch (to.ledger.OnFrame(header).value()) {
        case proto::RetransmitBuffer::Take::kDeliver:
          to.on_frame(header, payload);
          break;
        case proto::RetransmitBuffer::Take::kRetransmit:
          to.Write(to.ledger.TakeRetransmits());
          break;
        case proto::RetransmitBuffer::Take::kDrop:
          break;
      }
    }
  }
};

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_DEPUTY_CALLS_FAKE_CONNECTION_H_
