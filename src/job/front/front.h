// The front end: the ssirun process that the user started. It forks the home
// supervisor, forwards signals to CMD (signalfd(2)), and mirrors CMD's stops
// and exit status. Run by ssirun and ssi-job. Also declares the messages on the
// socket between the two, and process helpers that both use.
#ifndef SSI_JOB_FRONT_FRONT_H_
#define SSI_JOB_FRONT_FRONT_H_

#include <signal.h>
#include <sys/signalfd.h>
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "job/front/front_signals.h"
#include "job/front/front_witness.h"

namespace ssi {

// Header of a message between front end (or relay) and home supervisor.
struct FrontMessage {
  enum class Kind : std::uint32_t {
    // Supervisor to front end.
    kStarted = 1,  // CMD runs; value: its pid
    kExited = 2,   // CMD has exited; value: its code
    kKilled = 3,   // CMD was killed; value: the signal
    kStopped = 4,  // CMD has stopped; value: the signal
    kFailed = 6,   // ssirun itself failed; value: the exit status
    kLog = 7,      // the text that follows goes to stderr
    // Other processes of the job outlive CMD; the supervisor stays with them.
    kProcessesRemain = 11,
    // Resume the front end; used if the supervisor cannot send it SIGCONT.
    kContinue = 12,
    // Before kStarted: CMD is in a session of its own.
    kApart = 13,
    // To the relay (relay.h): flush all output of the job to the user. Value: a
    // request id.
    kSettle = 15,
    // Reply to kSettle; value: the request id. The state of the job's streams
    // follows as text (checkpoint/streams/settled_streams.h), and its unread
    // input as an fd.
    kSettled = 16,
    // Before kSettled: all output is written, and its files are being synced.
    kSyncing = 52,
    // To the relay. kSaved: there is a new checkpoint, as of the last kSettle.
    // Before kStarted, it is a task's checkpoint zero.
    // kRestartFromCheckpoint: kill the job and restart it from the newest
    // checkpoint; the reason follows as text.
    kSaved = 17,
    kRestartFromCheckpoint = 18,
    // After kSettle: the job resumes. Until then input is held back, because
    // the job may resume on another node.
    kResumed = 19,
    // The job is stopped and has a copy on the target node; a wire::JobMoved
    // follows. The reply is kStays with a reason, or kLeft if the copy takes
    // over.
    kMoved = 20,
    kStays = 21,
    kLeft = 22,
    // Before kLeft, if JobMoved.yields: the request to kill the local copy of
    // the job, and its acknowledgement.
    kYield = 28,
    kYielded = 29,
    // CMD has been restored and waits for kGo.
    kRestored = 23,
    kGo = 24,
    // A wire::Request from the home node to a job that has migrated as a whole,
    // and its wire::Response.
    kRequest = 25,
    kResponse = 26,
    // To the relay, from a job that has migrated as a whole: a wire::JobStats
    // for --stats.
    kStats = 27,
    // From a job host whose node is suspended, with a pipe: keep the job
    // stopped
    // until a byte arrives.
    kPause = 50,
    // To the relay, before CMD's exit: SIGTERM may have cut its work short.
    kTerminated = 51,

    // Between a direct task and its TaskRelay. The first two request a
    // checkpoint, one at a time. The reply is kTaken with its number, or
    // kNotTaken with a reason. A stopped task is dead by then. With a value of
    // 1, kTake waits for the task's turn, unless kHurry follows.
    kTake = 30,
    kTakeAndStop = 31,
    kTaken = 32,
    kNotTaken = 33,
    kHurry = 39,
    kReconnect = 42,  // from now on, as under --reconnect
    kToldInLog = 43,  // before kRestored; see TaskRelay::HasToldOfResume()
    kSaveCost = 40,   // before kSaved, with a checkpoint::SaveCost
    // Replies to kSettle, with the task's StreamOffsets or a reason. The task
    // sends kOffsets itself before kRestored.
    kOffsets = 34,
    kNoOffsets = 35,
    kPort = 41,  // before kRestored; see TaskRelay::port()
    // With a reason: the task cannot be saved now; cannot resume on this node;
    // cannot start.
    kUnsavable = 36,
    kUnfit = 37,
    kNotStarted = 38,
    // Front end to supervisor.
    kSignal = 8,        // value: a signal for CMD
    kGroupSignal = 14,  // same, for CMD's group in another session
    kAwake = 10,        // resumed after a kStopped
  };
  Kind kind{};
  std::int32_t value = 0;
};

// Returns whether `kind` reports CMD's exit, or processes that outlive it.
constexpr bool IsEnd(FrontMessage::Kind kind) {
  using Kind = FrontMessage::Kind;
  return kind == Kind::kExited || kind == Kind::kKilled ||
         kind == Kind::kFailed || kind == Kind::kProcessesRemain;
}

void SendToFront(const UniqueFd& front, FrontMessage::Kind kind, int value);
// Has the front end print `text` on its stderr.
void PrintViaFront(const UniqueFd& front, std::string_view text);

// Signals for CMD's process group reach CMD directly. Only signals sent to the
// front end alone are forwarded; a witness process in the group tells the two
// apart (front_signals.h).
//
// Under a job control shell the front end moves to the supervisor's process
// group, so that it stops and continues only when CMD does. The supervisor is
// in none of the user's groups, so a SIGSTOP for the group cannot stop it.
class Front {
 public:
  // Runs `supervisor` in a child and the front end in this process. Returns the
  // exit status. If a signal killed CMD, dies of the same signal instead.
  //
  // `supervisor` gets its end of the socket and the signal mask of ssirun's
  // caller. If it is killed, `killed` is called to report in its place; the fd
  // `keep` (-1: none) stays open for that.
  static int Run(const std::function<int(UniqueFd socket,
                                         const sigset_t& mask)>& supervisor,
                 int keep, const std::function<void()>& killed);

 private:
  Front(UniqueFd socket, pid_t supervisor)
      : socket_(std::move(socket)), supervisor_(supervisor) {}

  int Loop();
  // Returns false when no more messages are expected.
  bool OnMessage();
  void OnStarted();
  void OnSignal(const signalfd_siginfo& info);
  void ReadWitness(short events);
  void OnWitnessed(const SentSignal& sent);
  [[nodiscard]] bool CameByTerminal(const signalfd_siginfo& info) const;
  void Relay();
  static void Stop(int signal);
  // Mirrors CMD's exit.
  int End();
  [[noreturn]] static void DieBy(int signal);
  int KillJob();

  UniqueFd socket_;
  pid_t supervisor_;
  pid_t command_ = -1;
  pid_t group_ = -1;    // the witness's group; CMD may have left it
  bool apart_ = false;  // CMD is in a session of its own
  SystemClock clock_;
  FrontSignals signals_;
  std::optional<FrontWitness> witness_;  // while CMD runs
  std::optional<FrontMessage> end_;      // set once CMD has exited
};

// CloseInheritedFds() closes all fds except `keep` and redirects the standard
// streams to /dev/null. A pipe's reader must see EOF when CMD closes it, not
// when we do.
enum class Stderr : bool { kLetGo, kKeep };
void CloseInheritedFds(std::vector<int> keep, Stderr standard_error);

// Takes the home supervisor out of CMD's process group, so that signals for the
// group neither stop nor kill it. `front_parent` is the parent of ssirun.
void LeaveGroup(pid_t front_parent);

// Identifies the original stderr by device and inode. It is not kept open: a
// pipe's reader must see EOF when the job closes it.
class StandardError {
 public:
  StandardError() = default;
  // Identifies this process's current stderr.
  static StandardError Now();
  static StandardError Of(pid_t pid);

  // Writes to the stderr of `pid`, if that is still the same file and is
  // writable without blocking.
  void Write(pid_t pid, std::string_view text) const;

 private:
  StandardError(dev_t device, ino_t file) : device_(device), file_(file) {}

  dev_t device_ = 0;
  ino_t file_ = 0;  // 0: it was closed
};

// Consumes `signal`, which is blocked here, and returns whether it was pending.
bool ConsumePendingSignal(int signal);

// Kills every descendant of this process and reaps its children, again and
// again until nothing new appears. Needs to be a child subreaper.
// `on_stop` sees each stop of a traced thread.
void KillDescendants(const std::function<void(HostPid)>& on_stop = {});

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_H_
