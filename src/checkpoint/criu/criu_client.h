// Client for CRIU's RPC interface: protobuf messages (criu_rpc.proto) over a
// SOCK_SEQPACKET socket to `criu swrk`. Used by PreparedDump and
// PreparedRestore.
#ifndef SSI_CHECKPOINT_CRIU_CRIU_CLIENT_H_
#define SSI_CHECKPOINT_CRIU_CRIU_CLIENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// A standard stream of a restored job, as for CRIU's --inherit-fd: CRIU's `fd`
// replaces the file that the images call `key`, e.g. "pipe:[123]".
struct InheritedStream {
  std::string key;
  int fd = -1;
};

// Supplies the memory that the images of a restore lack. An error fails it.
class RestoreHelper {
 public:
  virtual ~RestoreHelper() = default;
  // The socket of page_request.h; "" and -1 if there is none.
  [[nodiscard]] virtual std::string ServerName() const = 0;
  [[nodiscard]] virtual int ServerFd() const = 0;
  // Called whenever that is readable.
  virtual Status Serve() = 0;
  // All processes have their mappings, and still wait in CRIU's code, where no
  // signal can make them run.
  virtual Status OnMapped() = 0;
};

// Sends a single request to a `criu swrk` process, which exits afterwards. Does
// not start that process: CRIU runs in the job's namespaces, in its own
// session.
//
// Owner:   PreparedDump or PreparedRestore.
// Threads: one. Calls block until CRIU replies and cannot be cancelled: killing
//          CRIU during a dump can kill the job.
// Errors:  user-readable (criu_messages.h). The log is in the image directory.
class CriuClient {
 public:
  // `socket` is the peer of the SOCK_SEQPACKET socket that CRIU was given.
  explicit CriuClient(UniqueFd socket) : socket_(std::move(socket)) {}
  // CRIU exits if it is waiting for a message.
  ~CriuClient();
  CriuClient(const CriuClient&) = delete;
  CriuClient& operator=(const CriuClient&) = delete;
  CriuClient(CriuClient&&) = delete;
  CriuClient& operator=(CriuClient&&) = delete;

  // Requests a dump of the tree at `root` into the directory `images` and
  // returns immediately. CRIU touches no process until Dump(). `externals`
  // lists the job's terminals that were opened outside its namespaces, e.g.
  // "tty[8800:1a]".
  Status PrepareDump(HostPid root, std::string images,
                     const std::vector<std::string>& externals);
  // Blocks until CRIU is ready to dump.
  Status AwaitReady();
  // Writes the images. The processes must be stopped and remain so.
  Status Dump();
  // Restores the tree in its dumped state, i.e. stopped. Its root becomes a
  // child of the init of CRIU's pid namespace. `helper` may be null.
  Result<HostPid> Restore(const std::string& images,
                          const std::vector<InheritedStream>& streams,
                          RestoreHelper* helper);
  // 40201 is 4.2.1.
  Result<unsigned> Version();

 private:
  UniqueFd socket_;
  std::string images_;  // of the dump
  bool ready_ = false;  // CRIU is waiting for an acknowledgement
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_CRIU_CLIENT_H_
