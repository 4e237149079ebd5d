// Lets a home supervisor in a job's own namespaces ask the relay, or the job
// host, for what only a process outside can see or do. The answers come from
// job/relay/answer_query.h.
#ifndef SSI_PROCESS_RELAY_QUERIES_H_
#define SSI_PROCESS_RELAY_QUERIES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/unique_fd.h"

namespace ssi {

enum class RelayQuery : std::uint8_t {
  kHasWriters,     // of a path
  kIsOwnedByRoot,  // a path
  kWatches,
  kCredentials,    // of a process
  kFdSharing,      // of a process, for a list of fds
  kOutsideSharer,  // of removed files that a job has mapped
  kWriteOutput,    // to a pipe
  kFilterAppend,   // to a file; the answer is a FilteredAppend, or ""
  kAppend,         // likewise, but the relay writes as much as it can
  kIdCall,         // on a file; see supervisor/tracer/id_proxy.h
};
// Any other answer means no.
inline constexpr std::string_view kRelayYes = "y";

// Call before this process starts threads. `socket` is borrowed for good.
void UseRelay(int socket, std::vector<std::string> file_outputs);
bool HasRelay();
// Whether the relay copies this pipe, such as "pipe:[7]", to a regular file.
bool IsRelayedToFile(std::string_view pipe);

// These block, and work on any thread. All queries but those with output fail
// if the relay does not answer within seconds.
Result<std::string> AskRelay(RelayQuery query, std::string_view text = {},
                             int fd = -1);
Result<std::string> AskRelayAbout(HostPid process, RelayQuery query,
                                  std::string_view text = {});

struct ReceivedQuery {
  RelayQuery kind{};
  std::string text;
  UniqueFd fd;  // a pidfd for AskRelayAbout(); invalid if the query has none
  UniqueFd answer_socket;

  void Answer(std::string_view answer) const;
};

// Passes on the next query, if one waits. Returns false once the supervisor has
// closed the socket.
bool ServeRelayQuery(const UniqueFd& socket,
                     const std::function<void(ReceivedQuery)>& on_query);

}  // namespace ssi

#endif  // SSI_PROCESS_RELAY_QUERIES_H_
