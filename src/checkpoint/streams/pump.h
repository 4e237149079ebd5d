#ifndef SSI_CHECKPOINT_STREAMS_PUMP_H_
#define SSI_CHECKPOINT_STREAMS_PUMP_H_

#include <poll.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// Copies what comes on one descriptor to another. Other programs share these
// files, so they keep their modes: it reads and writes only what takes no
// waiting.
//
// Owner:      the relay.
// Threads:    one, which polls.
// Invariants: what was read is written, in order, or there is a failure. At the
//             end of what is read, the other one is closed; where nobody reads
//             that any more, the first one is, so that its writer hears of it.
class Pump {
 public:
  Pump(UniqueFd from, UniqueFd to);

  // Adds what to wait for; with `reads` false only what is to be written.
  void AddTo(std::vector<pollfd>& waits, bool reads = true) const;
  // Copies what can be copied now.
  void Run(bool reads = true);
  // Drops what is not written yet, and closes both.
  void GiveUp();
  [[nodiscard]] bool ended() const { return !from_.valid() && text_.empty(); }
  // Why something could not be written, once; not where nobody reads any more.
  std::optional<Error> TakeFailure() { return std::exchange(failure_, {}); }

  // How many bytes have been written, and how many there will have been when
  // all is that is there now.
  [[nodiscard]] std::uint64_t written() const { return written_; }
  [[nodiscard]] std::uint64_t Due() const;

  // Borrowed; -1 once it has ended.
  [[nodiscard]] int from() const { return from_.get(); }
  [[nodiscard]] int to() const { return to_.get(); }
  // What was read and is not written yet.
  [[nodiscard]] const std::string& text() const { return text_; }
  // `text` was written before and comes again: it is left out as long as it is
  // the same.
  void LeaveOut(std::string text) {
    left_out_ = std::move(text);
    came_again_ = 0;
  }
  // What of that is still to come.
  [[nodiscard]] std::string_view left_out() const {
    return std::string_view(left_out_).substr(came_again_);
  }
  // Whether something else came, once.
  bool TakeDifference() { return std::exchange(differs_, false); }
  // Writes `text` before all that is still to be read; if `alone`, nothing
  // else.
  void Precede(const std::string& text, bool alone);

  // Returns how many bytes at the start of what was read are not to be written.
  std::function<std::size_t(std::string_view)> skip;
  // Sees all that is read and not left out, before it is written.
  std::function<void(std::string_view)> on_read;

 private:
  void Read();
  void DropWhatCameBefore();
  void Write();
  void CloseIfDone();

  UniqueFd from_;
  UniqueFd to_;
  std::size_t most_ = 0;  // that can be written at once without waiting
  std::string text_;      // read and not written yet
  std::string left_out_;
  std::size_t came_again_ = 0;  // of that
  bool differs_ = false;
  std::uint64_t written_ = 0;
  std::optional<Error> failure_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_PUMP_H_
