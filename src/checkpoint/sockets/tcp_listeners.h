// Finds addresses for the listeners of a job that is to be restored. One
// without outside clients moves if its port is taken or its address is missing;
// former_addresses.h then leads the job's connections there.
#ifndef SSI_CHECKPOINT_SOCKETS_TCP_LISTENERS_H_
#define SSI_CHECKPOINT_SOCKETS_TCP_LISTENERS_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"

namespace ssi::checkpoint {

// Checks that the listeners which cannot move can have their addresses. Waits
// for the lingering connections of a killed job. Fails with kDenied, naming the
// process.
Status CheckListeners(const Manifest& manifest);

// Keeps other jobs that are being restored from choosing the same addresses.
// CRIU binds with SO_REUSEPORT, so both would succeed.
class ReservedPorts {
 public:
  ReservedPorts() = default;
  ~ReservedPorts() { Release(); }
  ReservedPorts(const ReservedPorts&) = delete;
  ReservedPorts& operator=(const ReservedPorts&) = delete;

  // Writes the new addresses into the manifest and the decompressed images.
  Status Reserve(Manifest& manifest, const std::string& images);
  // Call once CRIU has bound them.
  void Release();

 private:
  // The listeners have one port, and keep a common one. 0 is any.
  bool TryPort(const std::vector<TcpListener*>& listeners, std::uint16_t port);

  std::vector<TcpSocket> sockets_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_TCP_LISTENERS_H_
