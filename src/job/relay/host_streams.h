// Creates the standard streams of a job that has migrated to this node as a
// whole. Used by JobHost.
#ifndef SSI_JOB_RELAY_HOST_STREAMS_H_
#define SSI_JOB_RELAY_HOST_STREAMS_H_

#include <sys/ioctl.h>
#include <sys/types.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/streams/settled_streams.h"
#include "checkpoint/streams/terminal.h"

namespace ssi {

// Pipes and a pseudoterminal mirror those at home. Files that this node also
// sees are reopened at the job's offsets.
//
// Owner:   JobHost.
// Threads: one.
class HostStreams {
 public:
  // Creates streams that match those in `manifest`.
  static Result<HostStreams> Make(const checkpoint::Manifest& manifest);

  // Call in the job's first process: installs its ends as fds 0, 1 and 2.
  void Enter() const;
  // Call in the job host after the fork: closes the job's ends of the output
  // pipes.
  void LetGo();

  // Release the job host's ends of the streams that are not files. Outputs are
  // keyed by their lowest fd. Call only once.
  UniqueFd TakeInput() { return std::move(input_); }
  std::map<int, UniqueFd> TakeOutputs() { return std::move(outputs_); }

  // Returns the offset of each file by fd, and syncs the outputs so that other
  // nodes see the data.
  [[nodiscard]] std::map<int, std::int64_t> FileOffsets();
  // The error of such a sync, which the job itself no longer gets.
  [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }
  // Updates home's report on the stopped job's streams with the local keys,
  // offsets and sizes.
  void Correct(checkpoint::SettledStreams& settled);

  // Writes one of ssirun's messages if standard error is a file on this node,
  // and returns whether it did. At home it would overwrite the job's output.
  [[nodiscard]] bool Print(std::string_view text) const;

  // CRIU's id for each stream: "pipe:[123]", "tty[8800:1a]" or "file[1d:7b]".
  [[nodiscard]] const std::array<std::string, 3>& keys() const { return keys_; }
  // Returns the input that the job has not read yet.
  [[nodiscard]] Result<std::string> Unread() const;
  void SetWindow(const winsize& size) const;
  // Null if the job has no terminal.
  [[nodiscard]] checkpoint::Terminal* terminal() {
    return terminal_ ? &*terminal_ : nullptr;
  }

 private:
  HostStreams() = default;
  Status OpenFiles(const checkpoint::Manifest& manifest);
  Status Connect(const std::array<std::string, 3>& as);

  std::optional<checkpoint::Terminal> terminal_;
  std::array<UniqueFd, 3> jobs_;  // the job's ends; invalid: the terminal
  std::array<bool, 3> files_{};   // which of these are files
  UniqueFd input_;
  std::map<int, UniqueFd> outputs_;
  std::array<std::string, 3> keys_;
  std::optional<Error> failure_;
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_HOST_STREAMS_H_
