// The state of a stopped job's standard streams, and its text encoding. The
// relay, which holds the user's ends of the streams, sends it to the home
// supervisor for a checkpoint or a whole-job migration.
#ifndef SSI_CHECKPOINT_STREAMS_SETTLED_STREAMS_H_
#define SSI_CHECKPOINT_STREAMS_SETTLED_STREAMS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::checkpoint {

// A stream that is redirected to or from a user's file.
struct StreamFile {
  int stream = -1;  // 0, 1 or 2
  std::string path;
  std::uint64_t at = 0;  // the job's file offset
  std::uint64_t size = 0;
  unsigned flags = 0;  // O_APPEND and the access mode
  // Other processes also write through this open file.
  bool is_shared = false;

  bool operator==(const StreamFile&) const = default;
};

// The size and hash of the data read from a stdin that is neither a file nor a
// terminal.
struct TakenInput {
  std::uint64_t size = 0;
  std::uint64_t digest = 0;
  bool operator==(const TakenInput&) const = default;
};

struct SettledStreams {
  std::vector<StreamFile> files;
  // stdin has reached EOF; only the unread data remains.
  bool input_ended = false;
  // CRIU's ids for the job's ends of the streams: "pipe:[123]", "tty[8800:1a]"
  // or "file[1d:7b]". The first process may currently have redirected its fds.
  std::array<std::string, 3> keys{};
  std::optional<TakenInput> taken{};
  // A named pipe of the job that a process outside of it has open too.
  std::string shared_pipe{};
  unsigned output_segment = 0;  // see Manifest

  bool operator==(const SettledStreams&) const = default;
};

constexpr std::string_view kTerminalKey = "tty[";
constexpr std::string_view kFileKey = "file[";

// Returns the key of the pipe or terminal at `name`, a /proc/PID/fd link, or ""
// for a file that CRIU reopens by path.
std::string KeyOfStream(const std::string& name);
// Returns the key of a regular file that was opened outside the job's mount
// namespace, for which CRIU resolves no path.
std::string KeyOfFile(const std::string& name);

// For a migration, removes from `streams` the files that stay open at home:
// those that the job does not access directly, those in `relayed`, and outputs
// that others may write to, where a separate offset would be wrong. Returns the
// fds of the remaining files.
std::vector<int> LeaveAtHome(const std::vector<std::string>& relayed,
                             SettledStreams& streams);

std::string ToText(const SettledStreams& streams);
Result<SettledStreams> ParseSettledStreams(std::string_view text);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_SETTLED_STREAMS_H_
