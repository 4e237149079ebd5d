// Top-level loop of the relay process: runs a job in its own namespaces,
// restarts it from checkpoints, and follows its whole-job migrations. Called by
// RunRelay.
#ifndef SSI_JOB_RELAY_GENERATIONS_H_
#define SSI_JOB_RELAY_GENERATIONS_H_

#include <signal.h>

#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/restart/job_directory.h"
#include "checkpoint/restart/plan_restart.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/streams/streams.h"
#include "job/job_options.h"
#include "job/relay/outputs/output_files.h"
#include "job/relay/relay.h"
#include "proto/whole.pb.h"

namespace ssi {

// A generation is one instance of the job, in new namespaces on this node or
// another. The next one starts from a checkpoint if the current one is lost, or
// from the image of a migration while the current one is stopped.
//
// Owner:      the relay's main function.
// Threads:    one.
// Invariants: at most one generation runs at a time. A generation can resume
//             until its successor exists.
class Generations {
 public:
  // Returns when the job has exited, or with an error if it could not start or
  // resume. `front` is the socket to the front end; `mask` is the signal mask
  // of ssirun's caller.
  static Status Run(JobOptions options, const UniqueFd& front,
                    const sigset_t& mask);
  ~Generations();
  Generations(const Generations&) = delete;
  Generations& operator=(const Generations&) = delete;
  Generations(Generations&&) = delete;
  Generations& operator=(Generations&&) = delete;

 private:
  struct Generation {
    std::optional<checkpoint::JobNamespaces> space;  // nullopt if remote
    HostPid child_pid{};  // home supervisor or home end
    UniqueFd process;     // its pidfd
    UniqueFd socket;      // connected to it
    checkpoint::Streams streams;
    UniqueFd queries{};  // of a home supervisor
  };

  Generations(JobOptions options, const UniqueFd& front, const sigset_t& mask,
              std::string criu);
  Status RunAll();
  // Prints a message of ssirun.
  void Tell(const std::string& text) const;
  Status Prepare();
  Status PrepareNext();
  Result<RestartRequest::Scratch> OnChosen(RestartedJob& job,
                                           const NoticePrinter& tell);
  Status MakeTemporaryDirectory(RestartedJob& job, const NoticePrinter& tell);
  // Prepares the user's files and the standard streams for a restart.
  Status SettleFiles(const RestartRequest& request, RestartPlan& plan);
  // `first_fd` is 1 if stdin is already set up.
  Status SettleStreams(const RestartedJob& job, int first_fd,
                       const NoticePrinter& tell);
  Result<checkpoint::Streams> MakeStreams();
  // Returns the streams that the job may access directly if they are files.
  [[nodiscard]] checkpoint::Streams::FdFlags OwnFiles() const;
  // Forks a child that gets the job's streams and one end of a socket pair.
  Status Fork(Generation& generation,
              const std::function<int(UniqueFd socket)>& main);
  Result<Generation> StartLocal();
  Result<Generation> StartRemote(const wire::JobMoved& moved);
  // Sets up the generation that has migrated as `moved` describes; it is
  // stopped.
  Result<Generation> Follow(const wire::JobMoved& moved);
  // Discards that generation if CMD was killed on the source meanwhile.
  Result<Generation> FollowUnlessEnded(Relay& relay);
  // Resumes the generation.
  static Status Go(const Generation& generation);
  // Waits until the generation has replaced its predecessor in the daemon.
  static void AwaitRegistered(const Generation& generation);
  // Terminates the generation and waits for its processes.
  static void End(Generation& generation, Relay& relay);
  void ReportMove(const Generation& next) const;
  void ReportStats(wire::JobStats stats) const;
  void Observe(Relay& relay, const Generation& generation);
  // Runs a generation and returns its successor, if any.
  Result<std::optional<Generation>> RunOne(Generation generation);
  // Starts a generation from the newest checkpoint after `last` was lost.
  Result<Generation> AutoRestart(const Relay& last);
  // `cut` marks the outputs that were truncated to their size at checkpoint
  // `number`.
  Status SuppressRepeatedOutput(const checkpoint::Streams::FdFlags& cut,
                                unsigned number);

  JobOptions options_;
  const UniqueFd& front_;
  sigset_t mask_;
  std::string criu_;
  std::optional<JobDirectory> temporary_;
  std::optional<NamedCheckpoint> named_;
  std::optional<RestartedJob> restarted_;
  StreamLogs logs_;
  std::optional<checkpoint::Graft> scratch_;
  std::optional<InputDigest> input_digest_;  // nullopt for a terminal
  OutputFiles outputs_;
  checkpoint::OtherWriters others_;
  Nanos began_ = SystemClock().Monotonic();
  bool auto_restarted_ = false;
  bool input_ended_ = false;
  checkpoint::Streams::FdFlags files_{};  // of the lost generation
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_GENERATIONS_H_
