#ifndef SSI_RELAY_JOB_HOST_H_
#define SSI_RELAY_JOB_HOST_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/message_socket.h"
#include "base/result.h"
#include "checkpoint/space/job_space.h"
#include "checkpoint/store/scratch_directory.h"
#include "job/front/front.h"
#include "migration/bulk_link.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "proto/steady_channel.h"
#include "proto/whole.pb.h"
#include "relay/host_streams.h"
#include "relay/job_directory.h"
#include "relay/memory_giver.h"
#include "relay/restarted_job.h"
#include "relay/stream_tunnel.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// On the node where a job is away as a whole: makes it again in a space of its
// own, with a home supervisor in it that is home to its processes there, and
// carries its streams and messages from and to its home (home_end.h). Where the
// job comes home, it only takes what has been sent, for the relay.
//
// Owner:      its main; executed by the daemon, one for each move.
// Threads:    the loop's, and one beside it for what is received.
// Invariants: the job makes no step before home has said so. It ends with this
//             process, with the daemon, and when home cannot be reached for the
//             grace period.
// Errors:     before that, to who sends the job.
class JobHost {
 public:
  JobHost(Loop& loop, UniqueFd daemon);
  ~JobHost();
  JobHost(const JobHost&) = delete;
  JobHost& operator=(const JobHost&) = delete;
  JobHost(JobHost&&) = delete;
  JobHost& operator=(JobHost&&) = delete;

 private:
  enum class State {
    kExpecting,  // the job runs elsewhere
    kMaking,     // it has come, and is made again
    kStopped,    // it is there; home decides
    kRunning,
    kOver,  // it has ended; home is to hear all of it
  };
  struct Arrival;

  void OnDaemon(std::span<const std::byte> data, std::vector<UniqueFd> fds);
  Status OnConnection(const wire::GuestConnection& connection, UniqueFd socket);

  // ---- the job comes
  void Receive();
  void Make();
  Status Begin();
  void Answer(const wire::JobArrived& arrived);
  void KeepForRelay();

  // ---- its home supervisor here
  void OnSupervisor(std::span<const std::byte> data);
  // It has ended, and nothing that it said is unheard.
  void OnSupervisorOver();
  void Tell(const FrontMessage& message, std::string_view text = {},
            std::vector<UniqueFd> fds = {});

  // ---- home
  void TakeCalls(UniqueFd socket, const proto::TlsContext& context);
  void Send(proto::FrameType type, std::uint64_t stream,
            std::span<const std::byte> payload);
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnMessage(std::span<const std::byte> payload);
  void OnSettled(const FrontMessage& message, std::string_view text);
  void OnTyped(std::string_view typed);
  void Suspend();
  void TellPlaces();
  void WatchHome();
  void EndIfToldAll();
  void End(const std::string& reason);

  Loop& loop_;
  SystemClock clock_;
  MessageSocket daemon_;
  wire::GuestSetup setup_;
  std::optional<proto::Key> key_;
  State state_ = State::kExpecting;
  std::shared_ptr<Arrival> arrival_;
  std::unique_ptr<MemoryGiver> asked_for_memory_;  // by the relay
  migration::BulkLink link_;
  std::unique_ptr<proto::SteadyChannel> channel_;
  bool open_ = false;  // the channel, once
  std::unique_ptr<Watchdog> watchdog_;
  Nanos heard_{};  // of home: BOOTTIME

  std::optional<RestartedJob> job_;
  std::optional<JobDirectory> temporary_;
  std::optional<HostStreams> streams_;
  std::optional<checkpoint::JobSpace> space_;
  std::unique_ptr<MessageSocket> supervisor_;  // null: nothing more is said
  HostPid supervisor_pid_{};
  UniqueFd supervisor_process_;  // a pidfd; not valid: ended
  std::unique_ptr<ReadWatch> supervisor_end_;
  std::string said_;  // by it before there was a job
  // For it, from its home, before that has said GO: it listens for nothing else
  // until then.
  std::vector<std::string> early_;
  std::string unread_;  // that home has, of the job's input
  StreamTunnel tunnel_;
  Timer timer_;
};

// main of that process; `daemon` is the socket to the daemon.
int RunJobHost(int daemon);

}  // namespace ssi

#endif  // SSI_RELAY_JOB_HOST_H_
