// The guest supervisor: the process that hosts and traces one job's guests on a
// remote node. The daemon executes it (entry point in bin/ssid.cc) and sends it
// the policy, the session key and incoming connections over a Unix socket.
#ifndef SSI_REMOTE_GUEST_SUPERVISOR_H_
#define SSI_REMOTE_GUEST_SUPERVISOR_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/message_socket.h"
#include "fs/away/local_files.h"
#include "fs/shared/hash_cache.h"
#include "process/tracing/child_events.h"
#include "proto/control.pb.h"
#include "remote/policy.h"
#include "remote/remote_job.h"
#include "remote/sandbox/shared_sandbox.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// Exits when the daemon is gone, or after a while without a remote job.
//
// Owner:   RunGuestSupervisor().
// Threads: event loop thread only, which is the tracer of every guest.
class GuestSupervisor {
 public:
  GuestSupervisor(Loop& loop, UniqueFd daemon);
  ~GuestSupervisor();
  GuestSupervisor(const GuestSupervisor&) = delete;
  GuestSupervisor& operator=(const GuestSupervisor&) = delete;
  GuestSupervisor(GuestSupervisor&&) = delete;
  GuestSupervisor& operator=(GuestSupervisor&&) = delete;

  // Sets up signals and watchers. Everything else runs from the event loop.
  Status Start();

 private:
  void OnMessage(std::span<const std::byte> data, std::vector<UniqueFd> fds);
  Status OnSetup(const wire::GuestSetup& setup);
  Status OnSession(const wire::GuestSession& session);
  Status OnConnection(const wire::GuestConnection& connection, UniqueFd socket);
  void OnRemoteJobEnded();
  // Returns the remote processes by stream id; empty without a remote job.
  [[nodiscard]] std::map<std::uint64_t, RemoteJob::Member>& RemoteProcesses();
  ChildEvents::Hooks ChildHooks();
  void EnforceCpuShare();
  void EnforceMemoryLimit();
  void CheckMemoryWithin(Nanos delay);
  void SendHome(RemoteJob::Member& member, std::uint64_t memory) const;
  void Report();
  // Reports a change, at once unless the list is long and was just sent.
  void ReportSoon();
  void Send(const wire::GuestMessage& message);
  void ExitIfIdle();

  Loop& loop_;
  SystemClock clock_;
  MessageSocket daemon_;
  std::unique_ptr<SignalSource> signals_;
  GuestPolicy policy_;
  std::string job_;
  bool in_allocation_ = false;  // of a batch system
  std::unique_ptr<Watchdog> watchdog_;
  SharedDirectories directories_;  // shared with the job's home
  std::unique_ptr<HashCache> hashes_;
  std::unique_ptr<LocalFiles> files_;
  std::string session_;  // the remote job's session name
  std::unique_ptr<SharedSandbox> sandbox_;
  std::unique_ptr<RemoteJob> remote_job_;
  std::map<std::uint64_t, RemoteJob::Member> none_;
  Nanos earliest_report_{};
  Nanos next_memory_check_{};
  Timer report_timer_;
  Timer memory_timer_;
  Timer idle_timer_;
  ChildEvents children_;
};

// The guest supervisor's main(). `daemon` is the socket to the daemon.
int RunGuestSupervisor(int daemon);

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_SUPERVISOR_H_
