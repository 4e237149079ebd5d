// Intercepts forwarded reads and writes on the /proc files that describe the
// caller's own memory (own_file.h), for which the home kernel would describe
// the stand-in. Home only checks permission and keeps the file offset; the
// remote node does the rest. Called by CallServer.
#ifndef SSI_DEPUTY_CALLS_OWN_FILE_CALLS_H_
#define SSI_DEPUTY_CALLS_OWN_FILE_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "process/procfs/own_file.h"
#include "process/tracing/agent_window.h"
#include "supervisor/args.h"

namespace ssi {

// An fd is classified at its first read or write, and again after a call that
// may have reused it for another file.
//
// Owner:   HomeThreads; shared by all threads of a remote process.
// Threads: event loop thread only.
class OwnFileCalls {
 public:
  // Replaces or supplements `call`, the first call in the window, and returns
  // the resulting number of calls. Sets `asked` if `call` was replaced.
  std::size_t Prepare(HostPid process, HostPid thread,
                      const supervisor::LaidOutCall& call, AgentWindow& window,
                      std::optional<OwnFileRequest>& asked);
  // Evaluates the replacement calls. Returns true if the remote node is to
  // complete the program's call, false if it is finished with `result`.
  static bool Allowed(AgentWindow& window, OwnFileRequest& asked,
                      std::int64_t& result);
  // Returns the size of home's version of the file, which is in the window
  // after Allowed().
  static std::size_t TextSize(const AgentWindow& window,
                              const OwnFileRequest& asked);
  // Invalidates the classification of fds that a finished call may have
  // created.
  void Learn(const supervisor::LaidOutCall& call, std::int64_t result);
  void Forget() { plain_.clear(); }

 private:
  OwnFileName Find(HostPid process, HostPid thread, std::uint64_t fd);

  std::vector<bool> plain_;  // by fd: known to be an ordinary file
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_OWN_FILE_CALLS_H_
