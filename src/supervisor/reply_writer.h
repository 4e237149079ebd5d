// Implementation of MarshalOut, which writes a call's reply into guest memory.
// Internal to marshal_out.cc (plain buffers and split transfers) and
// message_replies.cc (socket messages).
#ifndef SSI_SUPERVISOR_REPLY_WRITER_H_
#define SSI_SUPERVISOR_REPLY_WRITER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "supervisor/args.h"
#include "supervisor/option_args.h"

namespace ssi::supervisor {

// Lives for one call of MarshalOut.
class ReplyWriter {
 public:
  ReplyWriter(CallRequest& request, const ReplyView& reply,
              GuestMemory& memory);

  Status Check();
  CallResult Deliver();

 private:
  // Pairs a reply buffer with the request buffer that it fills.
  struct Match {
    std::size_t index = 0;  // in the request
    std::span<const std::byte> bytes;
  };
  // The number of bytes written, and the number that should have been.
  struct Written {
    std::size_t bytes = 0;
    std::size_t wanted = 0;
    [[nodiscard]] bool All() const { return bytes == wanted; }
  };

  Written Write(const Match& match, const Arg& arg);
  Written WriteData(std::span<const std::byte> bytes);
  Written WriteChanged(const Match& match, const Arg& arg);
  Written WriteChanged(const Match& match, const Arg& arg, std::size_t from,
                       std::size_t end);
  Written WriteAround(const Match& match, std::size_t pointer_at);
  Written WriteRevents(const Match& match);
  [[nodiscard]] Arg ArgOf(const Match& match) const;
  [[nodiscard]] UndoHint UndoOf(std::int64_t lost) const;
  CallResult DeliverData(std::span<const std::byte> bytes);

  // Whether a read that filled its piece continues with the next.
  [[nodiscard]] bool ContinuesReading() const {
    return (reply_.head.flags & (kRegularFile | kReceivingAll)) != 0 ||
           request_.row->Has(kWholePieces);
  }

  // ---- messages ----
  // The data received for one message, or remaining for the following messages.
  struct Received {
    std::span<const std::byte> name;
    std::span<const std::byte> control;
    std::span<const std::byte> data;
  };
  template <typename T>
  static std::span<const std::byte> BytesOf(const T& value) {
    return std::as_bytes(std::span(&value, 1));
  }
  static std::span<const std::byte> TakeFirst(std::span<const std::byte>& from,
                                              std::size_t count) {
    auto first = from.first(count);
    from = from.subspan(count);
    return first;
  }
  // Returns a part that all messages share; empty if it is absent.
  [[nodiscard]] std::span<const std::byte> PartOf(std::uint8_t part) const;
  [[nodiscard]] Status CheckMessages() const;
  CallResult DeliverMessages();
  bool WriteReceived(const GuestMessage& message, const MessageHead& got,
                     const Received& bytes);
  bool WriteField(const GuestMessage& message, std::size_t at,
                  std::span<const std::byte> bytes);
  [[nodiscard]] bool MoreMessages(std::span<const std::byte> heads) const;
  [[nodiscard]] bool TimeIsUp() const;

  CallRequest& request_;
  const ReplyView& reply_;
  GuestMemory& memory_;
  const CallRow& executed_;  // the call executed; may differ from the caller's
  std::array<Match, kMaxBuffers> matches_{};
  std::size_t match_count_ = 0;
};

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_REPLY_WRITER_H_
