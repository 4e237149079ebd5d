// Gives a checkpointable job its own pipes and pseudoterminal as standard
// streams, and forwards between them and the user's. Created by Generations and
// driven by Relay.
#ifndef SSI_CHECKPOINT_STREAMS_STREAMS_H_
#define SSI_CHECKPOINT_STREAMS_STREAMS_H_

#include <poll.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/space/setup_report.h"
#include "checkpoint/streams/pump.h"
#include "checkpoint/streams/settled_streams.h"
#include "checkpoint/streams/terminal.h"

namespace ssi::checkpoint {

// Creates a pipe of the maximum unprivileged size, to reduce wakeups.
Result<Pipe> MakeLargePipe();
// Returns a pipe's contents without consuming them (tee(2)); "" if the fd is
// invalid.
Result<std::string> PeekAt(const UniqueFd& pipe);

// Regular files are passed to the job directly, so that it can seek in them and
// its caller continues at the job's final offset. All other streams are
// forwarded. An output is a terminal for the job if it is one for the user;
// stdin is a terminal only if stdout is too.
//
// Owner:   the relay, which has taken over the standard streams of ssirun.
// Threads: one, which polls.
class Streams {
 public:
  using FdFlags = std::array<bool, 3>;  // indexed by fd
  static constexpr FdFlags kAll = {true, true, true};

  // Wraps this process's standard streams. `files` selects those that may be
  // passed directly. A file that is deleted or that the user cannot open never
  // is, since a restored job could not reopen it.
  static Result<Streams> Make(const FdFlags& files = kAll);

  // Call in the job's first process: installs its ends as fds 0, 1 and 2.
  void Enter() const;
  // Call in the relay after the fork. Closes the job's ends of the output pipes
  // and redirects the relay's own fds 0, 1 and 2 to /dev/null.
  void LetGo();

  // Call in the relay once the job is gone: reinstalls the user's streams as
  // fds 0, 1 and 2.
  void RestoreUserStreams() const;

  // Stops forwarding input.
  void EndInput() {
    if (input_) {
      input_->GiveUp();
    }
  }

  void AddTo(std::vector<pollfd>& waits) const;
  void Run();
  // OutputTotals returns how much the job has written so far; Reached() checks
  // whether that much has been delivered to the user.
  using Due = std::array<std::uint64_t, 3>;
  [[nodiscard]] Due OutputTotals() const;
  [[nodiscard]] bool Reached(const Due& due) const;
  // The job must be stopped and all its output delivered.
  [[nodiscard]] SettledStreams Settled() const;
  // Returns the input that the job has not read yet, without consuming it.
  [[nodiscard]] Result<std::string> UnreadInput() const;
  // The streams that are passed directly as files.
  [[nodiscard]] const FdFlags& files() const { return files_; }
  // Whether the input can be read again.
  [[nodiscard]] bool InputIsFile() const;
  [[nodiscard]] static bool IsFile(int fd);
  [[nodiscard]] bool input_ended() const {
    return input_ && input_->from() < 0;
  }
  // Pauses or resumes reading from the user.
  void HoldInput(bool held) { held_ = held; }
  // For a restored job: delivers its unread input first, then EOF if `ended`.
  void BeginInputWith(const std::string& unread, bool ended) {
    if (input_) {
      input_->Precede(unread, ended);
    }
  }

  // Discards new input, so that its writer does not die of SIGPIPE. Call before
  // BeginInputWith for an input that had ended.
  Status DrainInput();

  // Returns and clears the error that caused a loss of output.
  std::optional<Error> TakeFailure();

  // Null if the job has no terminal.
  [[nodiscard]] Terminal* terminal() {
    return terminal_ ? &*terminal_ : nullptr;
  }
  [[nodiscard]] const Terminal* terminal() const {
    return terminal_ ? &*terminal_ : nullptr;
  }
  // Whether stdin is a terminal with another process group in the foreground.
  [[nodiscard]] bool InBackground() const;
  // Sets a callback that sees all input before the job does.
  void SetInputObserver(std::function<void(std::string_view)> on_input);

  // The forwarded outputs; stdout and stderr may share one.
  [[nodiscard]] std::vector<Pump>& outputs() { return outputs_; }
  // Returns the lowest fd that uses outputs()[output].
  [[nodiscard]] int StreamOf(std::size_t output) const {
    return output_of_[STDOUT_FILENO] == output ? STDOUT_FILENO : STDERR_FILENO;
  }

 private:
  Streams() = default;
  Status ConnectInput();
  Status ConnectOutputs();
  [[nodiscard]] int JobsEnd(int stream) const;
  [[nodiscard]] bool IsTerminal(std::size_t output) const {
    return terminal_ && output == 0;
  }
  // Returns null if the stream is not forwarded.
  [[nodiscard]] const Pump* OutputOf(int stream) const;

  std::optional<Terminal> terminal_;
  std::array<UniqueFd, 3> jobs_;  // the job's ends; invalid: the terminal
  FdFlags files_{};               // which of them are the user's files
  std::optional<Pump> input_;     // nullopt if stdin is a file
  std::vector<Pump> outputs_;
  std::optional<Pump> drain_;
  static constexpr std::size_t kNone = ~std::size_t{0};
  std::array<std::size_t, 3> output_of_{kNone, kNone, kNone};
  bool held_ = false;
  int typed_ = -1;  // the user's stdin, if it is a terminal
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_STREAMS_H_
