#ifndef SSI_CHECKPOINT_CRIU_CRIU_CLIENT_H_
#define SSI_CHECKPOINT_CRIU_CRIU_CLIENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// One standard stream of a restored job: what its images call "pipe:[123]" is
// descriptor `fd` of criu now.
struct InheritedStream {
  std::string key;
  int fd = -1;
};

// One request to one `criu swrk`, which ends after it.
//
// Owner:   whoever takes or restarts a checkpoint. Starts no process: criu runs
//          where the job is, in a session of its own.
// Threads: one; a call lasts as long as criu does, and nothing ends it early: a
//          criu that is killed in a dump can take the job with it.
// Errors:  in words (criu_messages.h). Its log lies beside the images.
class CriuClient {
 public:
  // `socket`: the other end of the SOCK_SEQPACKET pair that criu was given.
  explicit CriuClient(UniqueFd socket) : socket_(std::move(socket)) {}
  // Where criu waits for our word, it ends.
  ~CriuClient();
  CriuClient(const CriuClient&) = delete;
  CriuClient& operator=(const CriuClient&) = delete;
  CriuClient(CriuClient&&) = delete;
  CriuClient& operator=(CriuClient&&) = delete;

  // Lets criu get ready to write the images of the tree below `root` into the
  // folder `images`, and returns at once. Until Dump it looks at no process.
  // `terminals`: those of the job that were opened outside of its namespaces,
  // "tty[8800:1a]" each.
  Status PrepareDump(HostPid root, std::string images,
                     const std::vector<std::string>& terminals);
  // Returns when it is.
  Status AwaitReady();
  // Writes them. The processes are stopped, and stay so.
  Status Dump();
  // Makes the tree again, as it was dumped: stopped. Its root is a child of the
  // init of the space that criu runs in.
  Result<HostPid> Restore(const std::string& images,
                          const std::vector<InheritedStream>& streams);
  // 40201 is 4.2.1.
  Result<unsigned> Version();

 private:
  UniqueFd socket_;
  std::string images_;  // of the dump
  bool ready_ = false;  // it waits for our answer
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_CRIU_CLIENT_H_
