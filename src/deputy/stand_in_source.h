#ifndef SSI_DEPUTY_STAND_IN_SOURCE_H_
#define SSI_DEPUTY_STAND_IN_SOURCE_H_

#include <functional>
#include <memory>
#include <string>

#include "deputy/home_process.h"
#include "migration/pre_copy.h"
#include "migration/mover.h"

namespace ssi {

// The source's part of a departure: the process at home is frozen, sent, and
// becomes its own stand-in.
//
// Owner:   the move (home_move.h).
// Threads: the tracer's.
class StandInSource : public migration::SourceEnd {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // the source's machine
    std::function<void()> away;
    std::function<void()> resumed;
  };

  StandInSource(HomePlaces& places, HomeProcess& process, MoveFigures& figures,
                Hooks hooks)
      : places_(places),
        process_(process),
        figures_(figures),
        hooks_(std::move(hooks)) {}

  // While it runs; `sent` may come at once, with a note for its history.
  void StartPreCopy(std::function<void(const Result<std::string>&)> sent);

  void Freeze() override;
  void Settle() override;
  void SendImage() override;
  void Resume(const std::string& reason) override;
  void Destroy(const std::string& reason) override;
  void BecomeStandIn() override;

 private:
  void Fail(std::string reason);
  Status Track();
  // After it stands still: what forbids the move all the same.
  Status Prepare();
  void Complete(CapturedProcess& captured);

  HomePlaces& places_;
  HomeProcess& process_;
  MoveFigures& figures_;
  Hooks hooks_;
  std::shared_ptr<migration::PreCopySender> pre_copy_;
  UniqueFd tracked_;  // a pidfd: in long rounds its number may become another's
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_SOURCE_H_
