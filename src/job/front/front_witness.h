// The witness: a child process in CMD's process group that only reports the
// signals it receives (signalfd(2)). Such a signal was not sent to the front
// end alone, and needs no forwarding (front_signals.h). Started by Front.
#ifndef SSI_JOB_FRONT_FRONT_WITNESS_H_
#define SSI_JOB_FRONT_FRONT_WITNESS_H_

#include <signal.h>
#include <sys/types.h>

#include <functional>

#include "base/result.h"
#include "base/unique_fd.h"
#include "job/front/front_signals.h"

namespace ssi {

// Owner: Front.
class FrontWitness {
 public:
  using OnWitnessed = std::function<void(const SentSignal&)>;

  // `signals` must already be blocked in this process.
  static Result<FrontWitness> Start(const sigset_t& signals);
  ~FrontWitness();
  FrontWitness(FrontWitness&&) = default;
  FrontWitness& operator=(FrontWitness&&) = delete;
  FrontWitness(const FrontWitness&) = delete;
  FrontWitness& operator=(const FrontWitness&) = delete;

  // Readable when the witness has reported a signal.
  [[nodiscard]] const UniqueFd& socket() const { return socket_; }
  void Hear(const OnWitnessed& on_heard);
  // Like Hear(), but waits for the report of every signal sent so far.
  void HearAll(const OnWitnessed& on_heard);

 private:
  FrontWitness(UniqueFd process, UniqueFd socket)
      : process_(std::move(process)), socket_(std::move(socket)) {}

  UniqueFd process_;  // its pidfd
  UniqueFd socket_;
  int questions_ = 0;
};

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_WITNESS_H_
