// Identifies writes, sends and MSG_WAITALL receives that a freeze can cut
// short, and builds the call that transfers the rest. Used by the forwarder and
// by the stand-in code.
#ifndef SSI_SUPERVISOR_TRANSFERS_H_
#define SSI_SUPERVISOR_TRANSFERS_H_

#include <vector>

#include "supervisor/args.h"
#include "supervisor/guest_memory.h"

namespace ssi::supervisor {

// Whether the call blocks until it has written or sent all its data.
bool SendsAll(int nr);
// Whether the call, on a stream, waits for all requested data (MSG_WAITALL).
bool ReceivesAll(int nr, const CallArgs& args);

// Returns the memory ranges that such a call transfers. Empty for other calls,
// and if the iovecs are unreadable.
std::vector<GuestRange> RangesOfTransfer(int nr, const CallArgs& args,
                                         GuestMemory& memory);

// The call that continues a transfer with `part`.
struct PartOfTransfer {
  int nr = -1;
  CallArgs args{};
};
PartOfTransfer ContinuationCall(int nr, const CallArgs& args,
                                const GuestRange& part);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_TRANSFERS_H_
