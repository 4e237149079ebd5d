// The poll(2) loop of the relay, which sits outside a job's namespaces between
// the front end and the home supervisor. It forwards their messages and the
// standard streams. Generations runs one for each generation of the job.
#ifndef SSI_JOB_RELAY_RELAY_H_
#define SSI_JOB_RELAY_RELAY_H_

#include <poll.h>
#include <sys/types.h>
#include <unistd.h>

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/streams/streams.h"
#include "job/front/front.h"
#include "job/relay/restarted_input.h"
#include "job/relay/stream_log.h"
#include "proto/whole.pb.h"

namespace ssi {

// Logs of the forwarded streams, for an automatic restart. `outputs` holds
// stdout, then stderr.
struct StreamLogs {
  static constexpr std::size_t kMaxLogBytes = std::size_t{64} << 20;
  StreamLog input{kMaxLogBytes};
  std::array<StreamLog, 2> outputs{StreamLog(kMaxLogBytes),
                                   StreamLog(kMaxLogBytes)};
  // Output that the user has already received and that the job will repeat.
  std::array<std::string, 2> repeated_output;
};

// Appears to each side as the other, and performs for the supervisor the tasks
// that are possible only from outside the namespaces.
//
// Owner:      Generations.
// Threads:    one.
// Invariants: CMD's output reaches the user before the front end learns of its
//             exit. The user's terminal settings are restored before the front
//             end stops or exits.
class Relay {
 public:
  // `supervisor` is the socket to the supervisor, and `process` its borrowed
  // pidfd. `logs` is null if the job never restarts automatically.
  Relay(UniqueFd front, UniqueFd supervisor, int process,
        checkpoint::Streams streams, StreamLogs* logs);

  // Makes Run() answer the supervisor's queries (answer_query.h).
  void ServeQueries(UniqueFd socket, HostPid front) {
    queries_ = std::move(socket);
    front_pid_ = front;
  }
  // Runs until the supervisor exits (the front end may exit long before), or
  // until the job is to continue in a new generation.
  void Run();
  // Set once the job has arrived on the target and is still stopped here. The
  // caller must answer with AbortMigration() or Leave().
  [[nodiscard]] const std::optional<wire::JobMoved>& moved() const {
    return moved_;
  }
  // Until then, reinstalls the user's streams as this process's fds 0, 1 and 2.
  void LendStreams();
  // Whether the stopped CMD has been killed since; the migration must then be
  // aborted.
  bool CommandHasEnded();
  // Aborts the migration; call Run() again.
  void AbortMigration(const std::string& reason);
  // Before Leave(): kills the source copy and waits for that, at most `limit`.
  void Yield(Nanos limit);
  // Commits the migration. Waits at most `limit` for the supervisor to answer
  // the requester and exit.
  void Leave(Nanos limit);
  // Closes the socket; the supervisor sees its front end as gone.
  void CloseSupervisorSocket() { supervisor_.Reset(); }
  // The user-readable reason to kill the job and restart it from its newest
  // checkpoint; nullopt if it has exited. If set, this process's standard
  // streams are the user's again.
  [[nodiscard]] const std::optional<std::string>& goes_back() const {
    return goes_back_;
  }
  [[nodiscard]] bool input_ended() const { return input_ended_; }
  // The streams that the job accessed directly as files.
  [[nodiscard]] const checkpoint::Streams::FdFlags& files() const {
    return streams_.files();
  }
  // Whether CMD exited with status 0, and not because of SIGTERM.
  [[nodiscard]] bool ended_well() const { return ended_well_ && !terminated_; }
  // Call once the job is gone: forwards the output left in its pipes.
  void Finish();

  // Receives a migrated job's statistics before the front end learns of its
  // exit.
  std::function<void(wire::JobStats)> on_stats;
  // Called before the front end learns how CMD has ended.
  std::function<void(const FrontMessage&)> on_end;
  // Completes the report on the frozen job's streams.
  std::function<void(checkpoint::SettledStreams&)> on_settled;
  // Sees the supervisor's messages for the user.
  std::function<void(std::string_view)> on_message;
  // Called after each completed checkpoint.
  std::function<void()> on_saved;
  // Borrowed; null if stdin is a terminal.
  InputDigest* input_digest = nullptr;

 private:
  // Determines the current owner of the user's terminal.
  enum class Stage {
    kRunning,  // the job, while it is in the foreground
    kStopped,  // the user, until the front end resumes
    kOver,     // CMD has exited
  };

  [[nodiscard]] bool SupervisorIsAlive() const;
  void Wait(bool supervisor_lives);
  void OnSignals();
  void OnFront();
  // Whether a message is ready. Also false once no more can arrive.
  bool SupervisorHasMessage();
  void OnSupervisor();
  bool OnGenerationMessage(FrontMessage::Kind kind, std::string text);
  // Reports CMD's exit, or answers kSettle, once pending output has been
  // written.
  void Forward();
  // Sets `due_` to all that the job has written so far.
  void ExpediteOutput();
  void SendSettled(std::int32_t number);
  void OnInput(std::string_view input);
  void Suspend();
  void BeginLogs();
  void SettleLogs(const std::string& unread);
  // Maps a forwarded output to its index in StreamLogs.
  [[nodiscard]] std::size_t LogOf(std::size_t output) const {
    return streams_.StreamOf(output) == STDOUT_FILENO ? 0 : 1;
  }
  void LeaveTerminal(Stage stage);
  void Hold(bool held);

  UniqueFd front_;       // invalid once the peer has exited or closed
  UniqueFd supervisor_;  // likewise
  UniqueFd queries_;     // likewise
  HostPid front_pid_{};
  int process_;
  UniqueFd signals_;
  checkpoint::Streams streams_;
  Stage stage_ = Stage::kRunning;
  // A kSettle or an exit message, deferred until `due_` has been written.
  std::optional<FrontMessage> pending_;
  checkpoint::Streams::Due due_{};
  bool lost_ = false;  // some output was lost
  StreamLogs* logs_;
  std::optional<std::string> goes_back_;
  std::optional<wire::JobMoved> moved_;
  // The job is stopped and may migrate, so the user's input and signals wait.
  bool held_ = false;
  bool input_ended_ = false;  // at the time of kRestartFromCheckpoint
  bool ended_well_ = false;
  bool terminated_ = false;  // see kTerminated
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_RELAY_H_
