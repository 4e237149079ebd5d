// What a checkpoint keeps of a job's standard streams: told by the relay, which
// has the user's ends of them, while the job stands still.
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

// Where a stream leads that is a file of the user's.
struct StreamFile {
  int stream = -1;  // 0, 1 or 2
  std::string path;
  std::uint64_t at = 0;  // so far the job has read or written
  std::uint64_t size = 0;
  unsigned flags = 0;  // O_APPEND, and how it is used
  // Others write there, too, by the same descriptor.
  bool is_shared = false;

  bool operator==(const StreamFile&) const = default;
};

// The bytes that have come from a standard input that is no file or terminal.
struct TakenInput {
  std::uint64_t size = 0;
  std::uint64_t digest = 0;
  bool operator==(const TakenInput&) const = default;
};

struct SettledStreams {
  std::vector<StreamFile> files;
  // Nothing comes on standard input any more but what was not read yet.
  bool input_ended = false;
  // What the three are to the job: "pipe:[123]", "tty[8800:1a]" or
  // "file[1d:7b]", as criu calls it. Its first process may have others in their
  // place just now.
  std::array<std::string, 3> keys{};
  std::optional<TakenInput> taken{};

  bool operator==(const SettledStreams&) const = default;
};

constexpr std::string_view kTerminalKey = "tty[";
constexpr std::string_view kFileKey = "file[";

// The key of what lies at `name`, a descriptor in /proc; "" for what criu opens
// again by its name.
std::string KeyOfStream(const std::string& name);
// The same of a regular file that was opened outside of the job's mounts, where
// criu looks for no name.
std::string KeyOfFile(const std::string& name);

// For a job that moves: files stay open at home that it does not have itself,
// or that are in `relayed`, and outputs where a place of its own would be
// wrong, for others may write meanwhile. Which streams the others are.
std::vector<int> LeaveAtHome(const std::vector<std::string>& relayed,
                             SettledStreams& streams);

std::string ToText(const SettledStreams& streams);
Result<SettledStreams> ParseSettledStreams(std::string_view text);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_SETTLED_STREAMS_H_
