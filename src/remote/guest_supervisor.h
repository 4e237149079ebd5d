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
#include "files/away/local_files.h"
#include "fs/hash_cache.h"
#include "proto/control.pb.h"
#include "remote/remote_job.h"
#include "remote/policy.h"
#include "remote/sandbox/shared_sandbox.h"
#include "remote/sandbox/watchdog.h"

namespace ssi {

// The process that serves the guests of one job on one node. Executed by the
// daemon, which gives it its policy, the key of its camp, and the connections
// that arrive for that.
//
// Owner:   its main.
// Threads: the loop's, which is the tracer of every guest.
// Ends when the daemon is gone, or when it has been without a camp for a while.
class GuestSupervisor {
 public:
  GuestSupervisor(Loop& loop, UniqueFd daemon);
  ~GuestSupervisor();
  GuestSupervisor(const GuestSupervisor&) = delete;
  GuestSupervisor& operator=(const GuestSupervisor&) = delete;
  GuestSupervisor(GuestSupervisor&&) = delete;
  GuestSupervisor& operator=(GuestSupervisor&&) = delete;

  // Sets signals and watchers up; the loop then does everything.
  Status Start();

 private:
  void OnMessage(std::span<const std::byte> data, std::vector<UniqueFd> fds);
  Status OnSetup(const wire::GuestSetup& setup);
  Status OnSession(const wire::GuestSession& session);
  Status OnConnection(const wire::GuestConnection& connection, UniqueFd socket);
  void OnRemoteJobEnded();
  // Of nobody where there is no camp.
  [[nodiscard]] std::map<std::uint64_t, RemoteJob::Member>& Stays();
  void OnChildSignal();
  void KeepShares();
  void KeepMemory();
  [[nodiscard]] static std::uint64_t MemoryOf(RemoteJob::Member& member);
  void SendHome(RemoteJob::Member& member, std::uint64_t memory) const;
  void Report();
  void Send(const wire::GuestMessage& message);
  void EndIfIdle();

  Loop& loop_;
  SystemClock clock_;
  MessageSocket daemon_;
  std::unique_ptr<SignalSource> signals_;
  GuestPolicy policy_;
  std::string job_;
  std::unique_ptr<Watchdog> watchdog_;
  SharedDirectories directories_;  // of the job's home, that are here, too
  std::unique_ptr<HashCache> hashes_;
  std::unique_ptr<LocalFiles> files_;
  std::string session_;  // of the camp
  std::unique_ptr<SharedSandbox> sandbox_;
  std::unique_ptr<RemoteJob> remote_job_;
  std::map<std::uint64_t, RemoteJob::Member> none_;
  Timer report_timer_;
  Timer memory_timer_;
  Timer idle_timer_;
};

// main of that process; `daemon` is the socket to the daemon.
int RunGuestSupervisor(int daemon);

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_SUPERVISOR_H_
