#ifndef SSI_RELAY_GENERATIONS_H_
#define SSI_RELAY_GENERATIONS_H_

#include <signal.h>

#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/space/job_space.h"
#include "checkpoint/streams/streams.h"
#include "job/job_options.h"
#include "proto/whole.pb.h"
#include "relay/job_directory.h"
#include "relay/relay.h"
#include "relay/restarted_job.h"

namespace ssi {

// A job in a space of its own, from its start to its end: one life after the
// other, each in a new space here or on another node. The next one begins from
// a checkpoint, where the last was lost; or where that stands still, and all of
// it has been made again elsewhere.
//
// Owner:      the relay's main.
// Threads:    one.
// Invariants: of two lives at most one runs. Until the next one is there the
//             last can go on.
class Generations {
 public:
  // Returns when the job has ended. `front`: the socket to the front; `mask`:
  // the signal mask of ssirun's caller. An error: it could not begin or go on.
  static Status Run(JobOptions options, const UniqueFd& front,
                    const sigset_t& mask);
  ~Generations();
  Generations(const Generations&) = delete;
  Generations& operator=(const Generations&) = delete;
  Generations(Generations&&) = delete;
  Generations& operator=(Generations&&) = delete;

 private:
  struct Life {
    std::optional<checkpoint::JobSpace> space;  // nothing: on another node
    HostPid speaker{};                          // for the job here
    UniqueFd process;                           // its pidfd
    UniqueFd socket;                            // to it
    checkpoint::Streams streams;
  };

  Generations(JobOptions options, const UniqueFd& front, const sigset_t& mask,
        std::string criu);
  Status Prepare();
  Status PrepareNext();
  Status MakeTemporaryDirectory(const TellUser& tell);
  // The user's, and those that are the job's streams.
  Status SettleFiles(const TellUser& tell);
  // `first_fd`: 1 where standard input is settled already.
  Status SettleStreams(int first_fd, const TellUser& tell);
  Result<checkpoint::Streams> MakeStreams();
  // Which of the streams the job may have itself, where they are files.
  [[nodiscard]] checkpoint::Streams::Some OwnFiles() const;
  // A process that is to have the job's streams and one end of a socket.
  Status Fork(Life& life, const std::function<int(UniqueFd socket)>& main);
  Result<Life> BeginHere();
  Result<Life> BeginAway(const wire::JobMoved& moved);
  // The life that has been sent to where `moved` says. It is stopped.
  Result<Life> Follow(const wire::JobMoved& moved);
  // Lets it go on.
  static Status Go(const Life& life);
  // Returns when the job's node knows it by this life: until then by the last.
  static void AwaitKnown(const Life& life);
  // Until nothing of it runs any more.
  static void End(Life& life, Relay& relay);
  void TellStats(wire::JobStats stats) const;
  // The life after this one, if there is to be one.
  Result<std::optional<Life>> RunOne(Life life);
  // The one that begins where `last`, which has ended, had its newest
  // checkpoint.
  Result<Life> GoBack(const Relay& last);
  // `cut`: which outputs end again where they did.
  Status LeaveOutWhatComesAgain(const checkpoint::Streams::Some& cut);

  JobOptions options_;
  const UniqueFd& front_;
  sigset_t mask_;
  std::string criu_;
  std::optional<JobDirectory> temporary_;
  std::optional<RestartedJob> restarted_;
  StreamLogs logs_;
  std::optional<checkpoint::Graft> scratch_;
  std::optional<InputDigest> input_digest_;  // nothing for a terminal
  OutputTails shared_logs_;  // until the streams of a restart are made
  checkpoint::OtherWriters others_;
  Nanos began_ = SystemClock().Monotonic();
  bool went_back_ = false;
  bool input_ended_ = false;
  checkpoint::Streams::Some files_{};  // as the life had them that was lost
};

}  // namespace ssi

#endif  // SSI_RELAY_GENERATIONS_H_
