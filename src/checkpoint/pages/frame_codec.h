// Turns pages into a zstd frame and back. Pages that are not worth compressing
// become a frame with one raw block (RFC 8878), which is made and read in
// place. Used by PagePipeline and PageReader.
#ifndef SSI_CHECKPOINT_PAGES_FRAME_CODEC_H_
#define SSI_CHECKPOINT_PAGES_FRAME_CODEC_H_

#include <zstd.h>

#include <array>
#include <cstdint>
#include <memory>
#include <span>

#include "base/clock.h"
#include "base/result.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

inline constexpr std::uint32_t kFramePages = 32;
inline constexpr std::size_t kFrameBytes = kFramePages * kPageSize;
inline constexpr std::size_t kRawHeaderSize = 12;

// While a job waits to go on, its pages are hardly compressed, and not yet
// synced.
enum class Pace : std::uint8_t { kThorough, kHurried };

// Room for one frame. Its pages are aligned, since some CPUs copy much more
// slowly to an address just above a page boundary.
class alignas(kPageSize) FrameBuffer {
 public:
  [[nodiscard]] std::span<std::byte> pages() {
    return std::span(bytes_).subspan(kPageSize, kFrameBytes);
  }
  // Begins so that a raw frame has its pages in pages().
  [[nodiscard]] std::span<std::byte> encoded() {
    return std::span(bytes_).subspan(kPageSize - kRawHeaderSize,
                                     ZSTD_COMPRESSBOUND(kFrameBytes));
  }

 private:
  std::array<std::byte, kFrameBytes + 2 * kPageSize> bytes_{};
};

struct CompressionSample {
  std::size_t size = 0;
  std::size_t compressed_size = 0;
  Nanos time{};                       // to compress it
  double nanos_per_written_byte = 0;  // so far
};

// Whether it saves time, or much space. Pure.
bool IsWorthCompressing(const CompressionSample& sample);

// Each frame that it compresses is the sample for the next ones.
//
// Threads: one at a time.
class FrameEncoder {
 public:
  // Encodes the first `size` bytes of the buffer's pages. The result is valid
  // until the buffer changes or the next call.
  Result<std::span<const std::byte>> Encode(FrameBuffer& buffer,
                                            std::size_t size, Pace pace);
  // Tells it how fast the storage is.
  void OnWritten(std::size_t size, Nanos time);

 private:
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{
      ZSTD_createCCtx(), &ZSTD_freeCCtx};
  std::unique_ptr<FrameBuffer> compressed_ = std::make_unique<FrameBuffer>();
  unsigned raw_frames_ = 0;  // between the last sample and the next
  unsigned raw_frames_left_ = 0;
  std::uint64_t written_ = 0;
  Nanos write_time_{};
};

// Threads: one at a time.
class FrameDecoder {
 public:
  // Where the caller puts a frame.
  [[nodiscard]] std::span<std::byte> input() { return input_->encoded(); }
  // Makes `out` a buffer with the `size` bytes of pages that the first `length`
  // bytes of input() encode. Returns false if they do not.
  bool Decode(std::size_t length, std::size_t size,
              std::unique_ptr<FrameBuffer>& out);

 private:
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context_{
      ZSTD_createDCtx(), &ZSTD_freeDCtx};
  std::unique_ptr<FrameBuffer> input_ = std::make_unique<FrameBuffer>();
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_PAGES_FRAME_CODEC_H_
