#ifndef SSI_DEPUTY_STAND_IN_TARGET_H_
#define SSI_DEPUTY_STAND_IN_TARGET_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "deputy/home_process.h"
#include "migration/mover.h"
#include "process/image.h"
#include "process/memory/staging_area.h"

namespace ssi {

// The target's part of a return: the stand-in becomes the process again.
//
// The image may overtake, on its own connection, what the process did before
// it was frozen. It is taken when both have arrived, and all is done here. Its
// last steps cannot be taken back: the stand-in gets the signals that were
// accepted away, for one. So they wait for HELD, after which home says GO in
// the same breath; until then the move can be given up.
//
// Owner:   the move (home_move.h).
// Threads: the tracer's.
class StandInTarget : public migration::TargetEnd {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // the target's machine
    std::function<void()> home;
  };

  // `node`: where it comes from.
  StandInTarget(HomePlaces& places, HomeProcess& process, MoveFigures& figures,
                std::string node, Hooks hooks)
      : places_(places),
        process_(process),
        figures_(figures),
        node_(std::move(node)),
        hooks_(std::move(hooks)),
        timer_(places.loop) {}

  // The source has said all that the process did there.
  void OnSettled();
  // HELD has come.
  void OnHeld();

  void Check(const migration::Ask& ask) override;
  void Receive() override;
  void Rebuild() override;
  void StartIt() override;
  void Discard(const std::string& reason) override;

 private:
  void Fail(const Error& error);
  void MakeStagingArea(int tries);
  // Else the move has failed.
  bool HasLink();
  void TakeOffers();
  void ReadPreCopy(std::optional<HostPid> into);
  void OnImage(Result<CapturedProcess> image);
  void TakeImage();
  Status BeginRefill(const CapturedProcess& image);
  void LearnCpu(const ProcessImage& image);
  void ReadContents(CapturedProcess image, const Status& refilled);
  void FinishRebuild();
  void LetItGo(Nanos since, Nanos back);

  HomePlaces& places_;
  HomeProcess& process_;
  MoveFigures& figures_;
  std::string node_;
  Hooks hooks_;

  enum class State : std::uint8_t {
    kServing,    // the stand-in is one; the image comes
    kRefilling,  // it gets its memory back
    kRefilled,   // and waits for HELD
    kRebuilt,
  };
  State state_ = State::kServing;
  // Of what comes ahead, from its announcement on.
  struct PreCopy {
    StagingArea staging;
    std::optional<Staged> staged{};  // from when the stand-in has the stage
  };
  std::shared_ptr<PreCopy> pre_copy_;
  // What has come and is not taken yet, in any order.
  std::optional<Result<CapturedProcess>> image_;
  bool settled_ = false;
  bool held_ = false;
  migration::Checksum checksum_{};
  CpuTime used_there_;  // by the body that is left
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_TARGET_H_
