// The guest supervisor's end of a remote job: the connections to home and all
// processes of the job that are on this node or arriving. Handles job-level
// frames and watches that home is alive. GuestSupervisor creates it; the peer
// at home is RemoteJobLink.
#ifndef SSI_REMOTE_REMOTE_JOB_H_
#define SSI_REMOTE_REMOTE_JOB_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/worker_threads.h"
#include "fs/away/home_file_fetcher.h"
#include "fs/cache/node_cache.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "proto/shared_channel.h"
#include "remote/bulk_link_table.h"
#include "remote/home_contact.h"
#include "remote/remote_process.h"

namespace ssi {

// If the syscall channel breaks, all state is kept until home reconnects, and
// the guests keep running. If there is no sandbox yet, one is created after
// admission, while home freezes the process.
//
// Owner:      GuestSupervisor, until `ended` is called.
// Threads:    tracer thread only.
// Invariants: if home is silent for too long (migration::GuestTimeoutFor), the
//             guests are killed before home declares them lost.
class RemoteJob {
 public:
  struct Hooks {
    // Asks the daemon to admit a process. The answer goes to Admit().
    std::function<void(const wire::GuestArrival&)> ask;
    std::function<void()> arrived;
    std::function<void(std::int32_t pid)> left;
    // Called once, from the event loop. Must destroy this object.
    std::function<void()> ended;
  };
  struct Member {
    std::int32_t pid = 0;  // as listed on its home node
    std::unique_ptr<RemoteProcess> remote_process;
    HostPid here{};  // local pid, once known
    // Over the memory limit; stopped until it has migrated home.
    bool too_large = false;
    Nanos next_memory_check{};
    // Has been reported to this node's daemon.
    bool known = false;
  };

  RemoteJob(RemoteContext context, std::string job, proto::Key key,
            Hooks hooks);
  ~RemoteJob();
  RemoteJob(const RemoteJob&) = delete;
  RemoteJob& operator=(const RemoteJob&) = delete;
  RemoteJob(RemoteJob&&) = delete;
  RemoteJob& operator=(RemoteJob&&) = delete;

  // Takes a connection that has passed the greeting.
  Status Connect(const wire::GuestConnection& connection, UniqueFd socket);
  void Admit(const wire::GuestAdmission& admission);
  // The guests are paused while either holds.
  void SetFrozenForOwner(bool frozen);
  void SetSuspended(bool suspended);
  // Returns null unless that guest has been started.
  RemoteProcess* FindByLocalPid(HostPid pid);
  [[nodiscard]] std::map<std::uint64_t, Member>& remote_processes() {
    return processes_;
  }

 private:
  proto::SharedChannel::Callbacks ChannelCallbacks();
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  Status OnPages(std::uint64_t number);
  void OnInvalidate(std::uint32_t version);
  Status OnEnter(std::uint64_t stream, std::span<const std::byte> payload);
  Status OnBorn(std::uint64_t stream, std::span<const std::byte> payload);
  void SyncFiles(std::uint64_t id);
  void ReportForkFailed(std::uint64_t stream);
  RemoteProcess& AddProcess(std::uint64_t stream, std::int32_t pid,
                            RemoteProcess::FirstImage first);
  Status OnImageConnection(std::uint64_t stream, UniqueFd socket,
                           const wire::GuestConnection& connection);
  void OnStarted(std::uint64_t stream);
  void OnProcessEnded(std::uint64_t stream);
  void UpdatePauses();
  void OnReceived();
  [[nodiscard]] Nanos SinceHeard() const;
  void WatchHome();
  void End(const Error& error);
  void Tell(const std::function<void(RemoteProcess&)>& what);

  RemoteContext context_;
  std::string job_;
  proto::Key key_;
  Hooks hooks_;
  proto::SharedChannel channel_;
  BulkLinkTable bulk_links_;
  HomeFileFetcher bytes_;
  NodeCache cache_;
  RemoteJobMemory shared_;
  std::map<std::uint64_t, Member> processes_;
  // The latest stream of each pid.
  std::map<std::int32_t, std::uint64_t> by_home_pid_;
  std::map<HostPid, std::uint64_t> by_local_pid_;
  bool over_ = false;
  bool has_checkpoints_ = false;
  bool frozen_for_owner_ = false;
  HomeContact contact_;
  Nanos last_check_;      // last liveness check
  Nanos previous_check_;  // the check before that
  Timer home_timer_;
  Later later_;
  WorkerThreads workers_{context_.loop};
};

}  // namespace ssi

#endif  // SSI_REMOTE_REMOTE_JOB_H_
