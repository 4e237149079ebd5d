// Copies data from one fd to another from a poll(2) loop, without blocking.
// Streams uses one for each standard stream that the relay forwards.
#ifndef SSI_CHECKPOINT_STREAMS_PUMP_H_
#define SSI_CHECKPOINT_STREAMS_PUMP_H_

#include <poll.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/filtered_append.h"

namespace ssi::checkpoint {

// Calls write(2), and returns its count.
Result<std::size_t> WriteOnce(int fd, std::string_view data);

// Writes to a regular file on behalf of a Pump.
struct FileSink {
  // Returns what is to be written in place of the data read.
  std::function<std::string(std::string_view)> filter;
  // Returns false to have more data collected first, if it can wait.
  std::function<bool()> admit;
  std::function<Result<std::size_t>(int fd, std::string_view)> write;
  // Like `filter`, for what the job appends to the file by its name.
  std::function<FilteredAppend(std::string_view)> filter_append{};
};

// Other programs share the open files, so O_NONBLOCK is not set on them; only
// reads and writes that cannot block are issued.
//
// Owner:      Streams, in the relay.
// Threads:    one, which polls.
// Invariants: all data read is written in order, or a failure is recorded. EOF
//             on the source closes the destination. If the destination loses
//             its reader, the source is closed so that its writer notices.
class Pump {
 public:
  Pump(UniqueFd from, UniqueFd to);

  // Appends the fds to poll; omits the source if `reads` is false.
  void AddTo(std::vector<pollfd>& waits, bool reads = true) const;
  // Copies as much as is possible without blocking.
  void Run(bool reads = true);
  // Records a write error that a file server has deferred.
  void Flush();
  // Drops the unwritten data and closes both fds.
  void GiveUp();
  [[nodiscard]] bool ended() const { return !from_.valid() && text_.empty(); }
  // Returns and clears the write error. EPIPE does not count as one.
  std::optional<Error> TakeFailure() { return std::exchange(failure_, {}); }

  // written() is the total so far; Due() is its value once all currently
  // available data has been written.
  [[nodiscard]] std::uint64_t written() const {
    return read_ - std::min<std::uint64_t>(read_, text_.size());
  }
  [[nodiscard]] std::uint64_t Due() const;
  // Holds back none of the data that is available now.
  void Expedite() { expedited_ = Due(); }
  // Whether Run() must be called again soon, even without an event.
  [[nodiscard]] bool HoldsBack() const {
    return sink && !text_.empty() && from_.valid() && written() >= expedited_;
  }

  // Borrowed; -1 once closed.
  [[nodiscard]] int from() const { return from_.get(); }
  [[nodiscard]] int to() const { return to_.get(); }
  // Data that has been read but not written yet.
  [[nodiscard]] const std::string& text() const { return text_; }
  // Suppresses a replay of `text`, which was already written, for as long as
  // the input matches it.
  void SuppressReplay(std::string text) {
    left_out_ = std::move(text);
    replayed_ = 0;
  }
  // The part of that text that has not been replayed yet.
  [[nodiscard]] std::string_view left_out() const {
    return std::string_view(left_out_).substr(replayed_);
  }
  // Returns and clears whether the input has diverged from that text.
  bool TakeDifference() { return std::exchange(differs_, false); }
  // Writes `text` before any further input. If `alone`, closes the source.
  void Precede(const std::string& text, bool alone);
  // With a sink: takes `data` as if it had just been written to the source.
  void Append(std::string_view data);
  // Keeps the source, a pipe, from reaching EOF when its writers close it.
  Status KeepOpen();

  // With a sink, the start of a line briefly waits for its end, so that other
  // writers of the file do not get in between.
  std::optional<FileSink> sink;
  // Receives all data that SuppressReplay does not suppress, before it is
  // written.
  std::function<void(std::string_view)> on_read;

 private:
  void Read();
  void ReadAvailable();
  void Take(std::string_view input);
  std::string_view DropReplayed(std::string_view data);
  void RunSink();
  [[nodiscard]] std::size_t NextBatchSize() const;
  void Write(std::size_t size);
  void CloseIfDone();

  UniqueFd from_;
  UniqueFd to_;
  UniqueFd idle_writer_;       // see KeepOpen()
  std::size_t max_write_ = 0;  // largest write that cannot block
  std::string text_;           // read and not written yet
  std::string left_out_;
  std::size_t replayed_ = 0;  // bytes of left_out_ matched
  bool differs_ = false;
  std::uint64_t read_ = 0;
  std::uint64_t expedited_ = 0;
  Nanos held_since_{};
  std::optional<Error> failure_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_PUMP_H_
