// The job host: the target process of a whole-job migration. It receives the
// image, restores it with CRIU in new namespaces, and tunnels the job's streams
// and messages to the home end (home_end.h). The daemon executes one per
// migration (bin/ssid.cc).
#ifndef SSI_JOB_RELAY_JOB_HOST_H_
#define SSI_JOB_RELAY_JOB_HOST_H_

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
#include "checkpoint/restart/job_directory.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/store/scratch_directory.h"
#include "job/front/front.h"
#include "job/relay/append_tunnel.h"
#include "job/relay/host_streams.h"
#include "job/relay/memory_server.h"
#include "job/relay/stream_tunnel.h"
#include "migration/bulk_link.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "proto/resumable_channel.h"
#include "proto/whole.pb.h"
#include "remote/home_contact.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// The restored job gets its own home supervisor, so this node acts as home for
// its processes. When a job returns home, the job host only receives the image,
// and the relay restores it.
//
// Owner:      RunJobHost.
// Threads:    the event loop thread, plus a worker thread for receiving.
// Invariants: the job does not run until home sends kGo. It dies with this
//             process or the daemon, or when home is unreachable for the grace
//             period.
// Errors:     are reported to the source until the job runs.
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
    kMaking,     // received; being restored
    kStopped,    // restored; waiting for home's decision
    kRunning,
    kOver,  // exited; flushing to home
  };
  struct Arrival;

  void OnDaemon(std::span<const std::byte> data, std::vector<UniqueFd> fds);
  Status OnConnection(const wire::GuestConnection& connection, UniqueFd socket);

  // ---- receiving the job
  void Receive();
  void Make();
  Status Lock();
  Status PrepareFiles();
  Status Begin();
  Status InstallArrivedMemory();
  // Returns the supervisor's end of the socket (answer_query.h).
  Result<UniqueFd> ServeQueries();
  void Answer(const wire::JobArrived& arrived);
  void KeepForRelay();

  // ---- the local home supervisor
  void OnSupervisor(std::span<const std::byte> data);
  // Acts once the supervisor has exited and all its messages have been read.
  void OnSupervisorOver();
  void Tell(const FrontMessage& message, std::string_view text = {},
            std::vector<UniqueFd> fds = {});

  // ---- home
  void AcceptHomeChannel(UniqueFd socket, const proto::TlsContext& context);
  void Send(proto::FrameType type, std::uint64_t stream,
            std::span<const std::byte> payload);
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnMessage(std::span<const std::byte> payload);
  void OnSettled(const FrontMessage& message, std::string_view text);
  void OnTyped(std::string_view typed);
  void Suspend();
  // Returns false if the message is for home to print.
  [[nodiscard]] bool PrintHere(std::string_view text) const;
  void SendFileOffsets();
  void AskToLeave(const wire::GuestsLeave& leave);
  void OnSuspension(bool suspended);
  void OnEcho(std::uint64_t id);
  void ReplayEarlyMessages();
  void WatchHome();
  void ExitIfFlushed();
  void End(const std::string& reason);

  Loop& loop_;
  SystemClock clock_;
  MessageSocket daemon_;
  wire::GuestSetup setup_;
  std::optional<proto::Key> key_;
  State state_ = State::kExpecting;
  std::shared_ptr<Arrival> arrival_;
  std::unique_ptr<MemoryServer> memory_server_;  // by the relay
  migration::BulkLink link_;
  std::unique_ptr<proto::ResumableChannel> channel_;
  bool open_ = false;  // the channel has opened at least once
  std::unique_ptr<Watchdog> watchdog_;
  HomeContact contact_{clock_.Boot()};
  UniqueFd resume_;  // the pipe of kPause, while the job is paused

  std::optional<checkpoint::HostLock> lock_;  // if the job has checkpoints
  std::optional<RestartedJob> job_;
  std::optional<JobDirectory> temporary_;
  std::optional<HostStreams> streams_;
  std::optional<checkpoint::JobNamespaces> space_;
  std::unique_ptr<MessageSocket> supervisor_;  // null once closed
  HostPid supervisor_pid_{};
  UniqueFd supervisor_process_;  // a pidfd; invalid after exit
  std::unique_ptr<ReadWatch> supervisor_end_;
  UniqueFd queries_;
  std::unique_ptr<ReadWatch> query_watch_;
  std::string restore_log_;  // its log during the restore
  // Messages from home that arrived before kGo. The supervisor accepts nothing
  // else until then.
  std::vector<std::string> early_;
  std::string unread_;  // unread input that is buffered at home
  bool home_has_offsets_ =
      false;  // its offsets in the output files are current
  StreamTunnel tunnel_;
  AppendSender appends_{tunnel_};
  Timer timer_;
};

// Main function of the job host. `daemon` is the socket to the daemon.
int RunJobHost(int daemon);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_JOB_HOST_H_
