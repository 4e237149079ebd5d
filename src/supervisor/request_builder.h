// Implementation of MarshalIn, which builds a call's request from guest memory.
// Internal to marshal_in.cc (plain arguments and split transfers),
// request_structs.cc (self-sized structs), request_parts.cc (structs with tails
// or pointers), request_ipc.cc (IPC) and message_requests.cc (socket messages).
#ifndef SSI_SUPERVISOR_REQUEST_BUILDER_H_
#define SSI_SUPERVISOR_REQUEST_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "supervisor/call_payload.h"
#include "supervisor/call_table.h"
#include "supervisor/guest_memory.h"

namespace ssi::supervisor {

// Pads the unmapped end of a struct that home's kernel only writes, so that a
// write to that part shows up as a change.
inline constexpr std::byte kFiller{0xa5};

// Lives for one call of MarshalIn or MarshalNext.
class RequestBuilder {
 public:
  RequestBuilder(GuestMemory& memory, CallRequest& request)
      : memory_(memory), request_(request) {}

  void Start(const CallRow& row, const CallArgs& args);
  void AddAll();
  // Adds the next piece of a split call. Returns false if its memory is gone.
  bool AddNext();
  void AddRemainingTargetVectors(std::size_t index, const Arg& arg);

 private:
  void Add(std::size_t index, const Arg& arg);
  void AddSecond(std::size_t index, const Arg& arg);

  void AddText(std::size_t index, const Arg& arg);
  void AddStruct(std::size_t index, const Arg& arg);
  void AddArray(std::size_t index, const Arg& arg);
  void AddData(std::size_t index, const Arg& arg);
  void AddVector(std::size_t index, const Arg& arg);
  void AddSized(std::size_t index, const Arg& arg);
  void AddHandle(std::size_t index, const Arg& arg);
  void AddSigsetPair(std::size_t index);
  void AddCapData(std::size_t index);
  void AddCounted(std::size_t index, const Arg& arg);
  // Returns the element count in the struct at offset `at` of the request data.
  // For output elements the count is reduced to at most `most`.
  std::uint64_t CountOf(const VariablePart& more, std::uint64_t most,
                        std::size_t at);
  void AddTailed(std::size_t index, const Arg& arg);
  void AddPointing(std::size_t index, const Arg& arg);
  void AddPointed(std::size_t index, const VariablePart& more,
                  std::size_t entry);
  void AddMemory(std::size_t index, const Arg& arg, std::uint64_t length);
  void AddValue(std::size_t index, const Arg& arg);

  // A piece of a read or write.
  bool AddPiece(std::size_t index, const Arg& arg);
  bool AddRest(Direction direction);
  // Whether the call is sendto, recvfrom, sendmsg or recvmsg.
  [[nodiscard]] bool IsSocketCall() const;

  // Adds as many of the remaining messages as fit in one request.
  void AddMessages(std::size_t index, const Arg& arg);
  std::optional<GuestMessage> ReadMessage(std::uint64_t at,
                                          Direction direction);
  void ReadMessageVectors(const KernelMessage& header, MessageHead& head);
  [[nodiscard]] std::uint64_t FlagsOfNext() const;
  void SendMessages(std::size_t index, const Arg& arg);
  void AddPart(std::size_t index, Direction direction, std::size_t length,
               std::uint8_t part);
  std::size_t TakePart(const Arg& arg, RemoteAddr at, std::size_t length,
                       std::uint64_t& pointer);
  // Reads a message's data, or checks that its buffers are writable. Home gets
  // an unmapped iovec for any inaccessible rest.
  void TakeMessageData(GuestMessage& message, Direction direction);
  void AddMessage(std::size_t index, const Arg& arg);
  void AddSemaphores(std::size_t index, const Arg& arg);
  void AddSigevent(std::size_t index);
  void AddCountedBy(std::size_t index, const Arg& arg);
  void AddKeyVector(std::size_t index, const Arg& arg);
  void AddKdf(std::size_t index);

  // Marks the pointer as bad: unmapped, or outside user space.
  void Poison(std::size_t index);
  // Marks the pointer's range as extending beyond user space.
  void Refuse(std::size_t index) { request_.head.args[index] = kPoison; }
  // Adds a buffer. An input buffer's contents are the last `length` bytes of
  // `data`.
  void Entry(std::size_t index, Direction direction, std::uint64_t length,
             std::uint64_t readable, std::uint8_t part = 0);
  // Appends `length` bytes from `address`, padded with `filler`. Returns how
  // many were readable.
  std::uint64_t Take(std::uint64_t address, std::uint64_t length,
                     std::byte filler);
  // Reads a buffer and adds it, or poisons the argument where fewer than
  // `least` bytes can be read.
  void TakeEntry(std::size_t index, Direction direction, std::uint64_t length,
                 std::uint64_t least, std::byte filler = std::byte{0});
  bool IsUserRange(std::uint64_t address, std::uint64_t length);
  template <typename T>
  std::optional<T> ReadValue(std::uint64_t address) {
    T value{};
    auto bytes = std::as_writable_bytes(std::span(&value, 1));
    if (memory_.Read(RemoteAddr{address}, bytes) != bytes.size()) {
      return std::nullopt;
    }
    return value;
  }
  [[nodiscard]] std::uint64_t Pointer(std::size_t index) const {
    return request_.args[index];
  }

  GuestMemory& memory_;
  CallRequest& request_;
};

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_REQUEST_BUILDER_H_
