// Under --reconnect a job resumes with what its outgoing connections had
// received, and then finds them reset. A client that still awaited an answer
// would fail, so the stopped job first gets time for that to arrive.
#ifndef SSI_CHECKPOINT_SOCKETS_PENDING_ANSWERS_H_
#define SSI_CHECKPOINT_SOCKETS_PENDING_ANSWERS_H_

#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

namespace ssi::checkpoint {

// What the kernel knows of an outgoing connection of a stopped process.
struct ClientState {
  Nanos since_sent{};
  Nanos since_received{};
  bool has_unread = false;
  bool is_reading = false;  // a thread is in a call that may wait for it
};

// A guess, since only the protocol knows. Pure.
bool AwaitsAnswer(const ClientState& client);

// Returns the peers that have not answered within `limit`.
std::vector<std::string> AwaitAnswers(std::span<const HostPid> stopped,
                                      Nanos limit);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SOCKETS_PENDING_ANSWERS_H_
