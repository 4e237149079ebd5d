// Follows the outgoing connections that a restore has reset, to tell whether a
// client has failed for that. A script often ignores such a failure, as in
// `psql | sort`, and would end with a wrong result and status 0.
#ifndef SSI_CHECKPOINT_SOCKETS_LOST_CONNECTIONS_H_
#define SSI_CHECKPOINT_SOCKETS_LOST_CONNECTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// Owner:   the process that restores the job, and then supervises it.
// Threads: event loop thread only.
class LostConnections {
 public:
  static LostConnections& OfJob();

  // Call once the connections are restored, with the job stopped.
  Status Load(const Manifest& manifest);
  // Call once the connections are saved.
  void Save(Manifest& manifest) const;
  [[nodiscard]] std::vector<int> Fds() const;
  [[nodiscard]] bool empty() const { return lost_.empty(); }

  void OnConnect(HostPid process, std::uint16_t port);
  void OnExiting(HostPid process, int wait_status);

  // Fails if a process has met the reset of its own or an inherited connection,
  // and has then failed without connecting again.
  [[nodiscard]] Status CheckNoClientFailed() const;

 private:
  struct Lost {
    HostPid process;
    int fd;
    std::string server;
    TcpSocket socket;  // has an error pending until the process has met it
  };

  std::vector<Lost> lost_;
  std::string failure_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_LOST_CONNECTIONS_H_
