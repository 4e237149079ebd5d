#include "checkpoint/sockets/outgoing_connections.h"

#include <sys/stat.h>

#include <algorithm>
#include <set>

#include "checkpoint/processes/awaited_files.h"

namespace ssi::checkpoint {

std::map<std::uint64_t, OutgoingConnection> FindOutgoingConnections(
    std::span<const HostPid> processes) {
  std::vector<std::pair<HostPid, std::vector<OpenFile>>> job;
  std::set<std::uint64_t> sockets;
  for (const HostPid pid : processes) {
    job.emplace_back(pid, ReadOpenFiles(pid).value_or(std::vector<OpenFile>()));
    for (const OpenFile& file : job.back().second) {
      if (S_ISSOCK(file.mode)) {
        sockets.insert(file.inode);
      }
    }
  }
  std::map<std::uint64_t, OutgoingConnection> found;
  if (sockets.empty()) {
    return found;
  }
  for (const auto& [inode, peer] :
       FindTcpPeers(ReadTcpIfUsed(processes), sockets)) {
    if (peer.kind == TcpPeer::Kind::kOutside) {
      found[inode].line = peer.own;
    }
  }
  const auto is_outgoing = [&found](const OpenFile& file) {
    return S_ISSOCK(file.mode) && found.contains(file.inode);
  };
  for (const auto& [pid, files] : job) {
    if (std::ranges::none_of(files, is_outgoing)) {
      continue;
    }
    const AwaitedFiles awaited = ReadAwaitedFiles(pid, files);
    for (const OpenFile& file : files) {
      if (!is_outgoing(file)) {
        continue;
      }
      OutgoingConnection& one = found[file.inode];
      one.fd = one.holders.empty() ? file.fd : one.fd;
      one.holders.push_back(pid);
      one.is_awaited |=
          awaited.is_passing_on || awaited.inodes.contains(file.inode);
      one.has_running_holder |= awaited.is_running;
    }
  }
  return found;
}

}  // namespace ssi::checkpoint
