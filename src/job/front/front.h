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
#include "base/result.h"
#include "base/unique_fd.h"
#include "job/front/front_signals.h"
#include "job/front/front_witness.h"

namespace ssi {

// What front and home supervisor say to each other, one message each.
struct FrontMessage {
  enum class Kind : std::uint32_t {
    // Supervisor to front.
    kStarted = 1,  // CMD runs; value: its pid
    kExited = 2,   // CMD has exited; value: its code
    kKilled = 3,   // CMD was killed; value: the signal
    kStopped = 4,  // CMD has stopped; value: the signal
    kFailed = 6,   // ssirun itself failed; value: the exit status
    kLog = 7,      // the text that follows goes to stderr
    // Others of the job live on after CMD: the supervisor stays with them.
    kOthersLive = 11,
    // The front is to go on: where the supervisor cannot send it SIGCONT.
    kContinue = 12,
    // Before kStarted: CMD is in a session of its own.
    kApart = 13,
    // For the relay (relay.h): all that the job has written is to reach the
    // user. Value: a number for the answer.
    kSettle = 15,
    // It has; value: that number. The job's streams follow as text
    // (checkpoint/streams/settled_streams.h), and as a descriptor what it has
    // not read
    // of its input.
    kSettled = 16,
    // For the relay: the job has a new checkpoint, of when it was last settled;
    // or it is to be killed and to go on from the newest one, for the reason
    // that follows as text.
    kSaved = 17,
    kGoBack = 18,
    // After kSettle: the job goes on. Until then what the user types or sends
    // waits, for the job may go on elsewhere.
    kGoingOn = 19,
    // The job stands still, and is there where it goes to: a wire::JobMoved
    // follows.
    // The answer is kStays, with the reason, or kLeft: then it is that one that
    // lives.
    kMoved = 20,
    kStays = 21,
    kLeft = 22,
    // Before kLeft, where JobMoved.yields: the job here is to end. It has.
    kYield = 28,
    kYielded = 29,
    // CMD has been made again, and waits for kGo.
    kRestored = 23,
    kGo = 24,
    // A wire::Request from its home, where the job is away as a whole, and its
    // wire::Response.
    kRequest = 25,
    kResponse = 26,
    // For the relay, from a node where all of the job is: a wire::JobStats for
    // --stats.
    kStats = 27,
    // Front to supervisor.
    kSignal = 8,        // value: a signal for CMD
    kGroupSignal = 14,  // and for its whole group, which is in another session
    kAwake = 10,        // after a kStopped
  };
  Kind kind{};
  std::int32_t value = 0;
};

// How CMD has ended, or that others live on.
constexpr bool IsEnd(FrontMessage::Kind kind) {
  using Kind = FrontMessage::Kind;
  return kind == Kind::kExited || kind == Kind::kKilled ||
         kind == Kind::kFailed || kind == Kind::kOthersLive;
}

void TellFront(const UniqueFd& front, FrontMessage::Kind kind, int value);
// Says `text` on the front's standard error.
void SayByFront(const UniqueFd& front, std::string_view text);

// The half of ssirun that the user sees: relays signals to CMD, stops and goes
// on as CMD does, and ends as CMD ended. Its child is the home supervisor.
//
// What is sent to CMD's process group reaches CMD directly; only what is sent
// to the front alone is relayed, which a witness in that group tells
// (front_signals.h). A shell's own job leaves the group for the supervisor's,
// so that it stops and goes on when CMD does, and not by itself. The supervisor
// is in no group of the user's, so that a SIGSTOP for the group cannot stop it.
class Front {
 public:
  // Runs `supervisor` in a child, and the front's whole life here. Returns the
  // exit status; does not return where CMD was killed by a signal, but dies by
  // it.
  // `supervisor` gets its end of the socket and the signal mask of ssirun's
  // caller. Where that process is killed, `killed` says what it cannot say any
  // more, to the descriptor `keep` (-1: none).
  static int Run(const std::function<int(UniqueFd socket,
                                         const sigset_t& mask)>& supervisor,
                 int keep, const std::function<void()>& killed);

 private:
  Front(UniqueFd socket, pid_t supervisor)
      : socket_(std::move(socket)), supervisor_(supervisor) {}

  int Loop();
  // False when nothing more comes that concerns us.
  bool OnMessage();
  void OnStarted();
  void OnSignal(const signalfd_siginfo& info);
  void HearWitness(short events);
  void OnHeard(const SentSignal& sent);
  [[nodiscard]] bool CameByTerminal(const signalfd_siginfo& info) const;
  void Relay();
  static void Stop(int signal);
  // As CMD has ended.
  int End();
  [[noreturn]] static void DieBy(int signal);
  int KillJob();

  UniqueFd socket_;
  pid_t supervisor_;
  pid_t command_ = -1;
  pid_t group_ = -1;    // of the witness; CMD may have left it
  bool apart_ = false;  // CMD is in a session of its own
  SystemClock clock_;
  FrontSignals signals_;
  std::optional<FrontWitness> witness_;  // while CMD runs
  std::optional<FrontMessage> end_;      // how CMD has ended, once it has
};

// Closes every descriptor but those of `keep`, and puts /dev/null in
// the place of the standard streams: a pipe's reader must see its end when CMD
// closes it, not when we do.
enum class Stderr : bool { kLetGo, kKeep };
void LetGoOfFiles(std::vector<int> keep, Stderr standard_error);

// Takes the home supervisor out of CMD's process group, so that what the user
// sends to that does not stop or end it. `front_parent`: who has started
// ssirun.
void LeaveGroup(pid_t front_parent);

// Which file the standard error of this program was when it began. It is not
// kept open: who reads a pipe must see its end when the job closes it.
class StandardError {
 public:
  StandardError() = default;
  // As it is now.
  static StandardError Now();
  static StandardError Of(pid_t pid);

  // Writes through that of `pid`, if it is still the same file and takes the
  // text at once.
  void Write(pid_t pid, std::string_view text) const;

 private:
  StandardError(dev_t device, ino_t file) : device_(device), file_(file) {}

  dev_t device_ = 0;
  ino_t file_ = 0;  // 0: it was closed
};

// Kills every descendant of this process and reaps its children, again and
// again until nothing new appears. Needs to be a child subreaper.
void KillDescendants();

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_H_
