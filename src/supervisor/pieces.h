// Splits a read or write that is too large for one forwarded call into ordered
// pieces. Used by the remote side of marshalling (args.h).
#ifndef SSI_SUPERVISOR_PIECES_H_
#define SSI_SUPERVISOR_PIECES_H_

#include <cstddef>
#include <cstdint>

#include "supervisor/arg.h"

namespace ssi::supervisor {

// The bytes that one call can carry each way. A multiple of the page size, so
// that the pieces of an O_DIRECT transfer stay aligned.
inline constexpr std::size_t kMaxCallData = (std::size_t{1} << 20) - 4096;

// Whether a system call result is an errno. Other negative values are valid
// results (lseek in /proc/PID/mem).
constexpr bool IsError(std::int64_t result) {
  return result < 0 && result >= -4095;
}

// Tracks the next piece of a read or write, and stops so that the program sees
// the result of a single call:
// - A write continues while each piece is written in full.
// - A read continues while each piece is filled, if the fd never blocks (file,
//   disk, /dev/zero) or the caller waits for all data (MSG_WAITALL). On a pipe,
//   terminal or socket a second read could otherwise block when the caller's
//   would have returned.
// - An error after the first piece is left for the next call to report.
class PieceCursor {
 public:
  PieceCursor() = default;
  // Lengths above MAX_RW_COUNT are cut to it, as the kernel does.
  PieceCursor(std::uint64_t total, Direction direction)
      : total_(total < kMaxRwCount ? total : kMaxRwCount),
        direction_(direction) {}

  [[nodiscard]] std::uint64_t total() const { return total_; }
  // Bytes transferred so far, which is the offset of the next piece.
  [[nodiscard]] std::uint64_t done() const { return done_; }
  // Returns the size of the next piece. 0 is valid (an empty write).
  [[nodiscard]] std::uint64_t Next() const {
    std::uint64_t left = total_ - done_;
    return left < max_piece_ ? left : max_piece_;
  }
  // Limits the size of the next piece only.
  void LimitNext(std::uint64_t most) { max_piece_ = most; }

  // Resumes after `done` bytes that were transferred earlier.
  void SkipTo(std::uint64_t done) { done_ = done < total_ ? done : total_; }

  // Records the result of the current piece. Returns true if another follows.
  bool Advance(std::int64_t result, bool reads_on);
  // Returns the program's result: the bytes so far, or the first piece's error.
  [[nodiscard]] std::int64_t Result() const {
    return done_ > 0 ? static_cast<std::int64_t>(done_) : last_;
  }

 private:
  std::uint64_t total_ = 0;
  Direction direction_ = Direction::kIn;
  std::uint64_t done_ = 0;
  std::uint64_t max_piece_ = kMaxCallData;
  std::int64_t last_ = 0;
};

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_PIECES_H_
