// The home supervisor's connection to the control socket of the local ssid. It
// registers the job and carries requests in both directions. Also used by the
// relay's home end (job/relay/home_end.h).
#ifndef SSI_JOB_JOB_LINK_H_
#define SSI_JOB_JOB_LINK_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/loop.h"
#include "base/message_socket.h"
#include "base/result.h"
#include "job/startup/handover.h"
#include "proto/control.pb.h"
#include "proto/whole.pb.h"

namespace ssi {

// If there is no daemon, or it exits, the job continues. The link polls for a
// new daemon and registers the job with it.
//
// Owner:   Job.
// Threads: event loop thread only.
class JobLink {
 public:
  struct Hooks {
    // A request from the daemon; answer it with Respond().
    std::function<void(const wire::Request&)> on_request;
    std::function<void()> on_closed;
    // For a daemon found later: builds the registration, and receives the
    // reply.
    std::function<wire::RegisterJob()> describe;
    std::function<void(const wire::Registered&)> on_registered;
  };

  // Connects and registers, blocking. Fails with kGone if no daemon runs.
  static Result<std::unique_ptr<JobLink>> Connect(Loop& loop,
                                                  const wire::RegisterJob& job,
                                                  wire::Registered& registered,
                                                  Hooks hooks);
  // Takes over the connection on which the small supervisor registered the job.
  static Result<std::unique_ptr<JobLink>> Continue(Loop& loop,
                                                   const Handover& begun,
                                                   wire::Registered& registered,
                                                   Hooks hooks);
  // Returns an unconnected link that polls for a daemon.
  static std::unique_ptr<JobLink> Await(Loop& loop, Hooks hooks);
  JobLink(const JobLink&) = delete;
  JobLink& operator=(const JobLink&) = delete;
  JobLink(JobLink&&) = delete;
  JobLink& operator=(JobLink&&) = delete;
  ~JobLink() = default;

  // Whether the job is currently registered with a daemon.
  [[nodiscard]] bool registered() const { return registered_; }

  using OnResponse = std::function<void(Result<wire::Response>)>;
  // kGone while there is no daemon.
  void Ask(wire::Request request, OnResponse on_response);
  void Respond(const wire::Response& response);
  // Reports a hop for the daemon's list of recent migrations.
  void ReportMigration(std::int32_t pid, const std::string& command,
                       wire::HopStats hop);
  // Reports the usage of an exited process that had migrated, as a prediction
  // for other runs of the same program.
  void ReportExit(const wire::ProcessEnded& ended);
  // Reports the last whole-job migration in `history`, if its target was
  // `node`.
  void ReportArrival(std::int32_t pid, const std::string& command,
                     const wire::JobHistory& history, const std::string& node);

 private:
  JobLink(Loop& loop, Hooks hooks);
  void Use(UniqueFd socket);
  void ScheduleReconnect();
  void OnMessage(std::span<const std::byte> data);
  void OnRegistered(const wire::Registered& registered);
  void OnClosed();
  void Drop();
  Status Send(const wire::JobMessage& message);

  Loop& loop_;
  Hooks hooks_;
  std::map<std::uint64_t, OnResponse> waiting_;
  std::uint64_t next_id_ = 1;
  std::unique_ptr<MessageSocket> socket_;  // null while disconnected
  bool registered_ = false;
  Nanos pause_{};  // before the next connection attempt
  Timer again_;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_LINK_H_
