#ifndef SSI_HOME_CALLS_OWN_FILE_CALLS_H_
#define SSI_HOME_CALLS_OWN_FILE_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "process/tracing/agent_window.h"
#include "process/procfs/own_file.h"
#include "supervisor/args.h"

namespace ssi {

// Reads and writes of a process that is away on descriptors of files in /proc
// that are about its own memory (own_file.h). Home's kernel would answer for
// the stand-in. It is only asked whether the call is allowed, and for the
// position of the descriptor, which stays here; the rest is done where the
// process computes.
//
// What a descriptor is, is looked at once, at the first of its data calls, and
// again after a call that can have given its number to another file.
//
// Owner:   one for all threads of a process, while it is away.
// Threads: the loop's.
class OwnFileCalls {
 public:
  // For `call`, which is the first one in the window: puts there what is to be
  // made in its place, or besides. Returns how many calls that are. `asked`: it
  // is made in its place.
  std::size_t Prepare(HostPid process, HostPid thread,
                      const supervisor::LaidOutCall& call, AgentWindow& window,
                      std::optional<AskedOwnFile>& asked);
  // After the calls for `asked`. False: the program's call is over, with
  // `result`. True: it is made where the process computes.
  static bool Allowed(AgentWindow& window, AskedOwnFile& asked,
                      std::int64_t& result);
  // How many bytes of home's text are in the window after Allowed.
  static std::size_t TextSize(const AgentWindow& window,
                              const AskedOwnFile& asked);
  // After a call that succeeded with `result`.
  void Learn(const supervisor::LaidOutCall& call, std::int64_t result);
  void Forget() { plain_.clear(); }

 private:
  OwnFileName Find(HostPid process, HostPid thread, std::uint64_t fd);

  std::vector<bool> plain_;  // by number: is no such file
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_OWN_FILE_CALLS_H_
