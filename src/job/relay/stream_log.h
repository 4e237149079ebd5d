// Records the data that has passed through a standard stream since the newest
// checkpoint. After an automatic restart, the relay uses it to replay input and
// to suppress repeated output.
#ifndef SSI_JOB_RELAY_STREAM_LOG_H_
#define SSI_JOB_RELAY_STREAM_LOG_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace ssi {

// Owner:      the relay (StreamLogs).
// Invariants: holds at most `limit` bytes. After an overflow, Text() returns
//             nullopt until the next checkpoint.
class StreamLog {
 public:
  explicit StreamLog(std::size_t limit) : limit_(limit) {}

  void Add(std::string_view text);
  // Call when the job stops for a checkpoint. `still` is data that belongs
  // after the checkpoint: unread input, or output that has yet to be repeated.
  void OnSettled(std::string still);
  // Call when that checkpoint has been committed.
  void OnSaved();
  [[nodiscard]] const std::optional<std::string>& Text() const {
    return since_saved_;
  }

 private:
  void AddTo(std::optional<std::string>& log, std::string_view text) const;

  std::size_t limit_;
  std::optional<std::string> since_saved_ = "";
  std::optional<std::string> since_settled_;
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_STREAM_LOG_H_
