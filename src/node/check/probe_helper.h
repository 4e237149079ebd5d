// A forked child process, connected by a socket pair, on which a feature probe
// can experiment. Used by the probe_*.cc files of `ssictl check`.
#ifndef SSI_NODE_CHECK_PROBE_HELPER_H_
#define SSI_NODE_CHECK_PROBE_HELPER_H_

#include <cstdint>
#include <functional>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Owner:   the probe, on its stack. The destructor kills and reaps the child.
//          (Any process that a probe leaks is killed anyway; see
//          check_child.h.)
class Helper {
 public:
  // Runs `body` in a child, passing it one end of a SOCK_SEQPACKET pair. Its
  // return value is the exit code.
  static Result<Helper> Start(const std::function<int(int socket)>& body);
  // Starts a child that only sleeps.
  static Result<Helper> StartIdle();
  Helper(Helper&& other) noexcept;
  Helper& operator=(Helper&&) = delete;
  Helper(const Helper&) = delete;
  Helper& operator=(const Helper&) = delete;
  ~Helper();

  [[nodiscard]] HostPid pid() const { return HostPid{pid_}; }
  // Our end of the socket.
  [[nodiscard]] int socket() const { return socket_.get(); }
  // Waits for the child and reaps it. Fails if a signal killed it.
  Result<int> ExitCode();

 private:
  Helper(pid_t pid, UniqueFd socket) : pid_(pid), socket_(std::move(socket)) {}

  pid_t pid_;  // -1 once reaped
  UniqueFd socket_;
};

// Magic value that a helper's syscall returns only if the probe answered it.
constexpr int kToken = 4711;

// Sends an integer over a helper's socket.
Status SendNumber(int socket, std::int64_t number);
// Fails with kGone if the peer has closed the socket.
Result<std::int64_t> ReceiveNumber(int socket);

}  // namespace ssi

#endif  // SSI_NODE_CHECK_PROBE_HELPER_H_
