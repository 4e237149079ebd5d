#ifndef SSI_RELAY_RELAY_H_
#define SSI_RELAY_RELAY_H_

#include <poll.h>
#include <sys/types.h>
#include <unistd.h>

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/streams/streams.h"
#include "job/front/front.h"
#include "proto/whole.pb.h"
#include "relay/restarted_input.h"
#include "relay/stream_log.h"

namespace ssi {

// What a job that may go back needs of its streams, where it does not have the
// user's files itself. Of the outputs, standard output comes first.
struct StreamLogs {
  static constexpr std::size_t kMost = std::size_t{64} << 20;
  StreamLog input{kMost};
  std::array<StreamLog, 2> outputs{StreamLog(kMost), StreamLog(kMost)};
  // What the user has had of them and the job writes again.
  std::array<std::string, 2> come_again;
};

// Stands between the front of ssirun and a home supervisor that is in a job's
// space, and is to each what the other would be: hands on what they say, copies
// the standard streams, and does for the supervisor what can be done only from
// outside.
//
// Owner:      its main, RunInSpace.
// Threads:    one.
// Invariants: what CMD has written has reached the user before the front hears
//             that it has ended. The user's terminal is his own again before
//             the front stops or ends.
class Relay {
 public:
  // `supervisor`: the socket to it; `process`: its pidfd, borrowed. `logs`:
  // null where the job never goes back.
  Relay(UniqueFd front, UniqueFd supervisor, int process,
        checkpoint::Streams streams, StreamLogs* logs);

  // Until the supervisor has ended; the front may have done so long before. Or
  // until the job is to go on elsewhere.
  void Run();
  // All of it has been made again there, and stands still here, too. The
  // answer is Stay() or Leave().
  [[nodiscard]] const std::optional<wire::JobMoved>& moved() const {
    return moved_;
  }
  // The standard streams of this process are the user's until then.
  void LendStreams();
  // It goes on here: Run().
  void Stay(const std::string& reason);
  // Before Leave(): returns when the job has ended here, or after `limit`.
  void Yield(Nanos limit);
  // Returns when the supervisor has told who asked for it, or after `limit`.
  void Leave(Nanos limit);
  // The supervisor has no front any more.
  void LetGoOfSupervisor() { supervisor_.Reset(); }
  // Why the job is to be ended and to go on from its newest checkpoint, for the
  // user to read; nothing where it has ended. Then the standard streams of this
  // process are the user's again.
  [[nodiscard]] const std::optional<std::string>& goes_back() const {
    return goes_back_;
  }
  [[nodiscard]] bool input_ended() const { return input_ended_; }
  // Which streams the job had itself.
  [[nodiscard]] const checkpoint::Streams::Some& files() const {
    return streams_.files();
  }
  // CMD has ended with status 0.
  [[nodiscard]] bool ended_well() const { return ended_well_; }
  // The job is gone: hands on what it has left in its pipes.
  void Finish();

  // Hears what a job that was away has done, before the front hears of its end.
  std::function<void(wire::JobStats)> on_stats;
  // There is a new checkpoint.
  std::function<void()> on_saved;
  // Borrowed; null where standard input is a terminal.
  InputDigest* input_digest = nullptr;

 private:
  // Whose the user's terminal is.
  enum class Stage {
    kRunning,  // the job's, while it is in the foreground
    kStopped,  // the user's, until the front is awake again
    kOver,     // CMD has ended
  };

  [[nodiscard]] bool SupervisorLives() const;
  void Wait(bool supervisor_lives);
  void OnSignals();
  void OnFront();
  // False, too, where nothing will come any more.
  bool SupervisorSpeaks();
  void OnSupervisor();
  bool OnLife(FrontMessage::Kind kind, std::string text);
  // The end of CMD waits until its output has been written, and so does the
  // answer to kSettle.
  void Forward();
  void TellSettled(std::int32_t number);
  void OnInput(std::string_view input);
  void Suspend();
  void BeginLogs();
  void SettleLogs(const std::string& unread);
  // Of an output that is copied, by the stream that it is.
  [[nodiscard]] std::size_t LogOf(std::size_t output) const {
    return streams_.StreamOf(output) == STDOUT_FILENO ? 0 : 1;
  }
  void LeaveTerminal(Stage stage);
  void Hold(bool held);

  UniqueFd front_;       // not valid: it has ended, or hears no more
  UniqueFd supervisor_;  // the same
  int process_;
  UniqueFd signals_;
  checkpoint::Streams streams_;
  Stage stage_ = Stage::kRunning;
  // A kSettle, or an end for the front: to be answered when `due_` is written.
  std::optional<FrontMessage> pending_;
  checkpoint::Streams::Due due_{};
  bool lost_ = false;  // some of the output
  StreamLogs* logs_;
  std::optional<std::string> goes_back_;
  std::optional<wire::JobMoved> moved_;
  // The job stands still, and may go on elsewhere: what the user sends waits.
  bool held_ = false;
  bool input_ended_ = false;  // when it was to go back
  bool ended_well_ = false;
};

}  // namespace ssi

#endif  // SSI_RELAY_RELAY_H_
