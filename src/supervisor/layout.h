// Implementation of LayOut, which places a request's buffers in the agent's
// window at home. Internal to lay_out.cc (plain buffers), lay_out_parts.cc
// (nested pointers) and lay_out_messages.cc (socket messages).
#ifndef SSI_SUPERVISOR_LAYOUT_H_
#define SSI_SUPERVISOR_LAYOUT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "supervisor/args.h"

namespace ssi::supervisor {

inline constexpr std::size_t kAlign = 16;
inline constexpr std::size_t kDataAlign = 4096;  // for O_DIRECT
inline constexpr std::size_t kMinDirectIoSize = 512;
// Minimum room for a struct: a driver may interpret an ioctl number as another
// request with a larger struct.
inline constexpr std::size_t kStructRoom = 256;

// Lives for one call of LayOut.
class Layout {
 public:
  Layout(const RequestView& request, std::span<std::byte> window,
         RemoteAddr address)
      : request_(request), window_(window), address_(Raw(address)) {}

  Result<LaidOutCall> Run();

 private:
  Status Place(std::size_t index, const Arg& arg);
  Status PlaceVector(std::size_t index, const Arg& arg, std::size_t entry);
  Status PlaceBadVector(std::size_t index, const Arg& arg);
  Status PlaceSigsetPair(std::size_t index, std::size_t entry);
  Status PlacePointing(std::size_t index, const Arg& arg, std::size_t entry);
  Status PlaceSigevent(std::size_t index, std::size_t entry);
  Status PlaceKdf(std::size_t index, std::size_t entry);
  Status CheckLength(const Arg& arg, const BufferEntry& entry,
                     std::span<const std::byte> bytes) const;
  Status CheckText(const Arg& arg, std::span<const std::byte> bytes) const;
  Status CheckCounted(const Arg& arg, const BufferEntry& entry) const;
  static bool IsTailed(const Arg& arg, const BufferEntry& entry,
                       std::span<const std::byte> bytes);
  static std::size_t RoomFor(const Arg& arg, std::size_t length);

  // The unassigned rest of a part that all messages share.
  struct SharedPart {
    std::uint64_t at = 0;
    std::uint64_t left = 0;
  };
  Status PlaceMessages(std::size_t index, const Arg& arg, std::size_t entry);
  Result<SharedPart> PlacePart(std::size_t index, const Arg& arg,
                               std::uint8_t part, std::uint64_t empty);
  // Replaces a kInBuffer `pointer` with the address of the next `length` bytes
  // of `part`.
  static bool TakePointer(SharedPart& part, std::size_t length,
                          std::uint64_t& pointer);

  // Allocates `room` bytes of the window at an address aligned to `align`, and
  // zeroes them if `clear` is set.
  Result<std::uint32_t> Reserve(std::size_t room, std::size_t align,
                                bool clear);
  // Allocates and records a buffer, and copies its input data.
  Result<std::uint64_t> Fill(std::size_t entry, std::size_t room,
                             std::size_t align, const Arg& arg);
  std::optional<std::size_t> Find(std::size_t index, std::uint8_t part) const;
  std::span<const std::byte> BytesOf(std::size_t entry) const;
  [[nodiscard]] std::unexpected<Error> Refuse(std::size_t index) const {
    return Fail(ErrorCode::kProtocol, "argument {} of {} is not allowed", index,
                call_.row->name);
  }

  const RequestView& request_;
  std::span<std::byte> window_;
  std::uint64_t address_;
  std::size_t used_ = 0;
  std::size_t consumed_ = 0;  // entries that belong to an argument
  LaidOutCall call_;
};

// Appends the socket messages of a completed call to `reply`.
void CollectMessages(const LaidOutCall& call, std::int64_t result,
                     std::span<std::byte> window, CallReply& reply);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_LAYOUT_H_
