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
#include "checkpoint/space/making.h"
#include "checkpoint/streams/pump.h"
#include "checkpoint/streams/settled_streams.h"
#include "checkpoint/streams/terminal.h"

namespace ssi::checkpoint {

// As large as an ordinary user may have it: who copies is woken less often.
Result<Pipe> MakeLargePipe();
// What is in a pipe, which keeps it (tee(2)); nothing for one that is not
// valid.
Result<std::string> PeekAt(const UniqueFd& pipe);

// The standard streams of a job. Regular files are the user's own descriptors:
// the job can go back in them, and who has started it goes on where the job has
// left them. All others are pipes and a terminal of the job's own, and what
// goes through these is copied from and to the user's. An output that is a
// terminal for the user is one for the job; standard input is one where its
// output is, too.
//
// Owner:   the relay, which has taken over the standard streams of ssirun.
// Threads: one, which polls.
class Streams {
 public:
  using Some = std::array<bool, 3>;  // of 0, 1 and 2
  static constexpr Some kAll = {true, true, true};

  // Out of those of this process. `files`: which of them may be the user's
  // files. One that has no name any more, or that he may not open, never is: a
  // job that is restored would not have it.
  static Result<Streams> Make(const Some& files = kAll);

  // In the job's first process: its streams become 0, 1 and 2.
  void Enter() const;
  // In the relay, when that process has them: closes the job's ends but that of
  // standard input, and what the relay itself has as 0, 1 and 2.
  void LetGo();

  // In the relay, when the job is gone: the standard streams of this process
  // are the user's again.
  void TakeBack() const;

  // The job reads no more.
  void EndInput() {
    if (input_) {
      input_->GiveUp();
    }
  }

  void AddTo(std::vector<pollfd>& waits) const;
  void Run();
  // What the job has written so far, and whether it has reached the user.
  using Due = std::array<std::uint64_t, 3>;
  [[nodiscard]] Due WhatIsDue() const;
  [[nodiscard]] bool Reached(const Due& due) const;
  // While the job stands still and all that is due has been written.
  [[nodiscard]] SettledStreams Settled() const;
  // What has come on standard input and was not read by the job, which still
  // gets it.
  [[nodiscard]] Result<std::string> UnreadInput() const;
  // Which are the user's files.
  [[nodiscard]] const Some& files() const { return files_; }
  // Whether it can be read again.
  [[nodiscard]] bool InputIsFile() const;
  [[nodiscard]] static bool IsFile(int fd);
  [[nodiscard]] bool input_ended() const {
    return input_ && input_->from() < 0;
  }
  // Nothing is read from the user until the opposite is said.
  void HoldInput(bool held) { held_ = held; }
  // For a job that is restored: what it had not read comes first, and nothing
  // after it if its input had ended.
  void BeginInputWith(const std::string& unread, bool ended) {
    if (input_) {
      input_->Precede(unread, ended);
    }
  }

  // Before BeginInputWith of an input that had ended: discards what comes, so
  // that its writer does not die of SIGPIPE.
  Status DrainInput();

  // Why some of the output is lost, once.
  std::optional<Error> TakeFailure();

  // Null where the job has none.
  [[nodiscard]] Terminal* terminal() {
    return terminal_ ? &*terminal_ : nullptr;
  }
  [[nodiscard]] const Terminal* terminal() const {
    return terminal_ ? &*terminal_ : nullptr;
  }
  // Whether the user types into it, and another program has the keys just now.
  [[nodiscard]] bool InBackground() const;
  // All that comes on standard input is told before the job has it.
  void HearInput(std::function<void(std::string_view)> on_input);

  // The outputs that are copied, from 0: stdout and stderr can be one.
  [[nodiscard]] std::vector<Pump>& outputs() { return outputs_; }
  // The first stream that one of them is.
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
  // Where it is copied to; null: nothing is.
  [[nodiscard]] const Pump* OutputOf(int stream) const;

  std::optional<Terminal> terminal_;
  std::array<UniqueFd, 3> jobs_;  // not valid: the terminal
  Some files_{};                  // which of these are the user's
  std::optional<Pump> input_;     // nothing: it is a file
  std::vector<Pump> outputs_;
  std::optional<Pump> drain_;
  static constexpr std::size_t kNone = ~std::size_t{0};
  std::array<std::size_t, 3> output_of_{kNone, kNone, kNone};
  bool held_ = false;
  int typed_ = -1;  // the user's terminal, where that is standard input
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_STREAMS_H_
