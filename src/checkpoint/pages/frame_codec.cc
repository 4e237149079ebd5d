#include "checkpoint/pages/frame_codec.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace ssi::checkpoint {

namespace {

static_assert(std::endian::native == std::endian::little);
static_assert(kFrameBytes <= ZSTD_BLOCKSIZE_MAX);
static_assert(ZSTD_COMPRESSBOUND(kFrameBytes) <= kFrameBytes + kPageSize);

// Checkpoints are written often and rarely read.
constexpr int kThoroughLevel = 1;
constexpr int kHurriedLevel = -20;

std::array<std::byte, kRawHeaderSize> RawHeaderFor(std::size_t size) {
  constexpr std::uint32_t kMagic = ZSTD_MAGICNUMBER;
  constexpr std::byte kOneSegmentWithSize{0xa0};
  const auto content_size = static_cast<std::uint32_t>(size);
  const std::uint32_t last_raw_block = content_size << 3 | 1;
  std::array<std::byte, kRawHeaderSize> header{};
  std::memcpy(header.data(), &kMagic, 4);
  header[4] = kOneSegmentWithSize;
  std::memcpy(&header[5], &content_size, 4);
  std::memcpy(&header[9], &last_raw_block, 3);
  return header;
}

}  // namespace

bool IsWorthCompressing(const CompressionSample& sample) {
  constexpr double kMuchSpace = 0.3;
  const auto size = static_cast<double>(sample.size);
  const double saved = size - static_cast<double>(sample.compressed_size);
  return saved >= kMuchSpace * size ||
         saved * sample.nanos_per_written_byte >
             static_cast<double>(sample.time.count());
}

Result<std::span<const std::byte>> FrameEncoder::Encode(FrameBuffer& buffer,
                                                        std::size_t size,
                                                        Pace pace) {
  constexpr unsigned kMaxRawFrames = 127;
  if (raw_frames_left_ > 0) {
    --raw_frames_left_;
  } else {
    const Nanos began = SystemClock().Monotonic();
    const auto out = compressed_->encoded();
    const std::size_t length = ZSTD_compressCCtx(
        context_.get(), out.data(), out.size(), buffer.pages().data(), size,
        pace == Pace::kHurried ? kHurriedLevel : kThoroughLevel);
    if (ZSTD_isError(length) != 0) {
      return Fail(ErrorCode::kSystem, "compress: {}",
                  ZSTD_getErrorName(length));
    }
    const bool is_worth_it = IsWorthCompressing(
        {size, length, SystemClock().Monotonic() - began,
         static_cast<double>(write_time_.count()) /
             static_cast<double>(std::max<std::uint64_t>(written_, 1))});
    raw_frames_left_ = raw_frames_ =
        is_worth_it ? 0 : std::min(2 * raw_frames_ + 1, kMaxRawFrames);
    if (length < size) {
      return out.first(length);
    }
  }
  std::ranges::copy(RawHeaderFor(size), buffer.encoded().begin());
  return buffer.encoded().first(kRawHeaderSize + size);
}

void FrameEncoder::OnWritten(std::size_t size, Nanos time) {
  written_ += size;
  write_time_ += time;
}

bool FrameDecoder::Decode(std::size_t length, std::size_t size,
                          std::unique_ptr<FrameBuffer>& out) {
  if (!out) {
    out = std::make_unique<FrameBuffer>();
  }
  if (length == kRawHeaderSize + size &&
      std::ranges::equal(RawHeaderFor(size), input().first(kRawHeaderSize))) {
    std::swap(input_, out);
    return true;
  }
  return ZSTD_decompressDCtx(context_.get(), out->pages().data(), size,
                             input().data(), length) == size;
}

}  // namespace ssi::checkpoint
