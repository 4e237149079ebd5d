#ifndef SSI_JOB_FRONT_FRONT_WITNESS_H_
#define SSI_JOB_FRONT_FRONT_WITNESS_H_

#include <signal.h>
#include <sys/types.h>

#include <functional>

#include "base/result.h"
#include "base/unique_fd.h"
#include "job/front/front_signals.h"

namespace ssi {

// A child in this process's group that does nothing but hear signals: what it
// hears was sent to more than this process (FrontSignals).
//
// Owner: the front.
class FrontWitness {
 public:
  using OnHeard = std::function<void(const SentSignal&)>;

  // `signals`: blocked in this process already.
  static Result<FrontWitness> Start(const sigset_t& signals);
  ~FrontWitness();
  FrontWitness(FrontWitness&&) = default;
  FrontWitness& operator=(FrontWitness&&) = delete;
  FrontWitness(const FrontWitness&) = delete;
  FrontWitness& operator=(const FrontWitness&) = delete;

  // Readable when it has something to tell.
  [[nodiscard]] const UniqueFd& socket() const { return socket_; }
  void Hear(const OnHeard& on_heard);
  // All that was sent to it before now.
  void HearAll(const OnHeard& on_heard);

 private:
  FrontWitness(UniqueFd process, UniqueFd socket)
      : process_(std::move(process)), socket_(std::move(socket)) {}

  UniqueFd process_;  // its pidfd
  UniqueFd socket_;
  int questions_ = 0;
};

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_WITNESS_H_
