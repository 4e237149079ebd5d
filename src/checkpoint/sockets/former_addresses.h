// The addresses that a restored job may still take for its own: those of its
// earlier machines, and of listeners that have moved. Others may be listening
// there now, so the job's connect(2) and bind(2) calls are corrected.
#ifndef SSI_CHECKPOINT_SOCKETS_FORMER_ADDRESSES_H_
#define SSI_CHECKPOINT_SOCKETS_FORMER_ADDRESSES_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checkpoint/manifest.pb.h"
#include "checkpoint/sockets/tcp_socket.h"
#include "process/tracing/registers.h"

namespace ssi::checkpoint {

// Owner:   the home supervisor's process, which restores and saves one job.
// Threads: event loop thread only.
class FormerAddresses {
 public:
  static FormerAddresses& OfJob();

  // Call once the listeners are restored, with their new addresses.
  Status Load(const Manifest& manifest);
  // Completes the manifest's listeners. `served` are the ports that have
  // clients from outside.
  void Save(const std::set<std::uint16_t>& served, Manifest& manifest);

  // Returns where a connection to `address` must go, or nullopt if nothing of
  // the job listens there and it would reach the new owner of a former port.
  [[nodiscard]] std::optional<TcpAddress> Redirect(
      const TcpAddress& address) const;
  // Whether a connection to `address` may reach a program outside of the job.
  [[nodiscard]] bool LeavesJob(const TcpAddress& address) const;
  // Call before a connect or bind of the job. Returns its result, or nullopt if
  // it is to run.
  [[nodiscard]] std::optional<std::int64_t> BeforeCall(
      HostPid thread, std::uint64_t nr, const CallArgs& args) const;

  // Where the listener is now that the job has first bound to `port`.
  [[nodiscard]] std::uint16_t PresentPort(std::uint16_t port) const {
    return present_ports_.contains(port) ? present_ports_.at(port) : port;
  }
  // For the user: the listeners that are not at their first address.
  [[nodiscard]] const std::vector<std::string>& changes() const {
    return changes_;
  }

 private:
  using Host = decltype(TcpAddress::host);

  [[nodiscard]] bool MayBeFormer(const TcpAddress& address) const;
  [[nodiscard]] bool Accepts(const TcpAddress& listener,
                             const TcpAddress& address) const;
  [[nodiscard]] bool IsOwnHost(const TcpAddress& address) const;
  [[nodiscard]] std::optional<std::int64_t> Connect(
      const TcpSocket& socket, const TcpAddress& address) const;
  [[nodiscard]] std::optional<std::int64_t> Bind(
      const TcpSocket& socket, const TcpAddress& address) const;

  std::set<Host> local_hosts_;
  std::set<Host> former_hosts_;
  // These two by the listener's inode.
  std::map<std::uint64_t, std::vector<TcpAddress>> moved_from_;
  std::set<std::uint64_t> public_;
  std::map<std::uint16_t, std::uint16_t> present_ports_;
  std::vector<std::string> changes_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_FORMER_ADDRESSES_H_
