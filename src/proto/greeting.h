// Asynchronous exchange of the plaintext preamble and answer (preamble.h) on a
// new TCP connection, before TLS. Used by Dial and by the daemon.
#ifndef SSI_PROTO_GREETING_H_
#define SSI_PROTO_GREETING_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "proto/preamble.h"

namespace ssi::proto {

// Result of a greeting. Nothing beyond the greeting has been read from the
// socket, so it can be handed to a Channel, a BulkStream or another process.
// TlsIdentity(preamble) gives the PSK identity.
struct Greeted {
  UniqueFd socket;
  Preamble preamble;
};

// Timeouts for the first attempt and for the retry with small packets. A
// greeting takes one round trip, and TCP retransmits an ordinary lost packet
// within the first timeout.
constexpr Nanos kFirstGreetingTimeout = std::chrono::milliseconds(1500);
constexpr Nanos kGreetingTimeout = std::chrono::seconds(5);

// A greeting in progress. Destruction cancels it silently. The callback runs
// once, from the loop, and may destroy this object.
//
// Threads: event loop thread only.
// Errors:  kGone (closed, broken, or ETIMEDOUT on timeout), kProtocol (not an
//          ssi peer; it gets no answer), kUnsupported (another version),
//          kDenied and kRetry (from the peer's answer).
class Greeting {
 public:
  using Callback = std::function<void(Result<Greeted>)>;

  // The connecting side: sends `preamble`, reads the answer.
  static std::unique_ptr<Greeting> Connecting(Loop& loop, UniqueFd socket,
                                              const Preamble& preamble,
                                              Callback done,
                                              Nanos limit = kGreetingTimeout);
  // The accepting side: reads the preamble. A version mismatch is answered
  // before the callback runs. Otherwise the owner answers with Accept or
  // SendAnswer. A session for which `is_handed_over` holds may have any
  // version, because it is served by a process of its own job's release.
  using SessionTest = std::function<bool(const SessionId&)>;
  static std::unique_ptr<Greeting> Accepting(Loop& loop, UniqueFd socket,
                                             Callback done,
                                             Nanos limit = kGreetingTimeout,
                                             SessionTest is_handed_over = {});
  Greeting(const Greeting&) = delete;
  Greeting& operator=(const Greeting&) = delete;
  Greeting(Greeting&&) = delete;
  Greeting& operator=(Greeting&&) = delete;
  ~Greeting();

 private:
  class State;
  explicit Greeting(std::shared_ptr<State> state);

  std::shared_ptr<State> state_;
};

// Sends the acceptor's verdict. Never blocks: an answer fits any socket buffer.
Status SendAnswer(int socket, Verdict verdict);
// Sends kOk with the version of `greeted`.
Status Accept(const Greeted& greeted);

}  // namespace ssi::proto

#endif  // SSI_PROTO_GREETING_H_
