#include "checkpoint/store/compressor.h"

#include "base/unique_fd.h"

namespace ssi::checkpoint {

namespace {

// The fastest level: checkpoints are written often and rarely read.
constexpr int kLevel = 1;

}  // namespace

Compressor::Compressor(int to, std::uint64_t size)
    : to_(to),
      context_(ZSTD_createCCtx(), &ZSTD_freeCCtx),
      out_(ZSTD_CStreamOutSize()) {
  ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kLevel);
  ZSTD_CCtx_setPledgedSrcSize(context_.get(), size);
}

Status Compressor::Take(std::span<const std::byte> data,
                        ZSTD_EndDirective how) {
  ZSTD_inBuffer input{data.data(), data.size(), 0};
  for (bool taken = false; !taken;) {
    ZSTD_outBuffer output{out_.data(), out_.size(), 0};
    std::size_t left =
        ZSTD_compressStream2(context_.get(), &output, &input, how);
    if (ZSTD_isError(left) != 0) {
      return Fail(ErrorCode::kSystem, "compress: {}", ZSTD_getErrorName(left));
    }
    SSI_TRY(WriteAll(to_, out_.data(), output.pos));
    taken = how == ZSTD_e_end ? left == 0 : input.pos == input.size;
  }
  return {};
}

}  // namespace ssi::checkpoint
