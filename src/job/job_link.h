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

// The home supervisor's connection to its node's daemon. Where there is none,
// or it ends, the job goes on, and one that is started later is found: it hears
// of the job then, and of all that it has.
//
// Owner:   the job.
// Threads: the loop's.
class JobLink {
 public:
  struct Hooks {
    // A request of the daemon's; answer it by Respond.
    std::function<void(const wire::Request&)> on_request;
    std::function<void()> on_closed;
    // What the job says of itself to a daemon that is found later, and what
    // that has answered.
    std::function<wire::RegisterJob()> describe;
    std::function<void(const wire::Registered&)> on_registered;
  };

  // Connects and registers, blocking; kGone where no daemon runs.
  static Result<std::unique_ptr<JobLink>> Connect(Loop& loop,
                                                  const wire::RegisterJob& job,
                                                  wire::Registered& registered,
                                                  Hooks hooks);
  // That of a job which is registered.
  static Result<std::unique_ptr<JobLink>> Continue(Loop& loop,
                                                   const Handover& begun,
                                                   wire::Registered& registered,
                                                   Hooks hooks);
  // Has none yet, and looks for one.
  static std::unique_ptr<JobLink> Await(Loop& loop, Hooks hooks);
  JobLink(const JobLink&) = delete;
  JobLink& operator=(const JobLink&) = delete;
  JobLink(JobLink&&) = delete;
  JobLink& operator=(JobLink&&) = delete;
  ~JobLink() = default;

  // Whether a daemon knows the job just now.
  [[nodiscard]] bool registered() const { return registered_; }

  using OnResponse = std::function<void(Result<wire::Response>)>;
  // kGone while there is no daemon.
  void Ask(wire::Request request, OnResponse on_response);
  void Respond(const wire::Response& response);
  // For its list of the last moves.
  void TellMove(std::int32_t pid, const std::string& command,
                wire::HopStats hop);
  // Of one that has been away, for what others of its program will use.
  void TellEnd(const wire::ProcessEnded& ended);
  // That all of the job is on `node` now, if that is what happened to it last.
  void TellArrival(std::int32_t pid, const std::string& command,
                   const wire::JobHistory& history, const std::string& node);

 private:
  JobLink(Loop& loop, Hooks hooks);
  void Use(UniqueFd socket);
  void LookAgain();
  void OnMessage(std::span<const std::byte> data);
  void OnRegistered(const wire::Registered& registered);
  void OnClosed();
  void Drop();
  Status Send(const wire::JobMessage& message);

  Loop& loop_;
  Hooks hooks_;
  std::map<std::uint64_t, OnResponse> waiting_;
  std::uint64_t next_id_ = 1;
  std::unique_ptr<MessageSocket> socket_;  // null while it looks for a daemon
  bool registered_ = false;                // there
  Nanos pause_{};                          // before the next look
  Timer again_;
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_LINK_H_
