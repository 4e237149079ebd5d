#ifndef SSI_RELAY_HOST_STREAMS_H_
#define SSI_RELAY_HOST_STREAMS_H_

#include <sys/ioctl.h>
#include <sys/types.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/settled_streams.h"
#include "checkpoint/streams/terminal.h"

namespace ssi {

// The standard streams of a job on a node where it is away as a whole: pipes,
// and a terminal, where it has them at home; files that the node sees, too, at
// the job's places in them.
//
// Owner:   the job host.
// Threads: one.
class HostStreams {
 public:
  // As those of the job that `manifest` is of.
  static Result<HostStreams> Make(const checkpoint::Manifest& manifest);

  // In the job's first process: they become 0, 1 and 2.
  void Enter() const;
  // In the host, when that process has them.
  void LetGo();

  // The host's ends of what is no file: of standard input, and of each output
  // by the first stream that it is. For once.
  UniqueFd TakeInput() { return std::move(input_); }
  std::map<int, UniqueFd> TakeOutputs() { return std::move(outputs_); }

  // Where the job is in each file, by the stream; what it has written is on the
  // way to the other nodes.
  [[nodiscard]] std::map<int, std::int64_t> Places() const;
  // What home says of the streams while the job stands still, by what is so
  // here.
  void Correct(checkpoint::SettledStreams& settled) const;

  // "pipe:[123]", "tty[8800:1a]" or "file[1d:7b]" of each.
  [[nodiscard]] const std::array<std::string, 3>& keys() const { return keys_; }
  // What the job has not read of its standard input.
  [[nodiscard]] Result<std::string> Unread() const;
  void SetWindow(const winsize& size) const;
  // Null where the job has none.
  [[nodiscard]] checkpoint::Terminal* terminal() {
    return terminal_ ? &*terminal_ : nullptr;
  }

 private:
  HostStreams() = default;
  Status OpenFiles(const checkpoint::Manifest& manifest);
  Status Connect(const std::array<std::string, 3>& as);

  std::optional<checkpoint::Terminal> terminal_;
  std::array<UniqueFd, 3> jobs_;  // not valid: the terminal
  std::array<bool, 3> files_{};   // which of these are files
  UniqueFd input_;
  std::map<int, UniqueFd> outputs_;
  std::array<std::string, 3> keys_;
};

}  // namespace ssi

#endif  // SSI_RELAY_HOST_STREAMS_H_
