// The target side of a migration back home: receives the image and restores it
// into the stand-in, which becomes the real process again. HomeMove creates it;
// migration::TargetMachine drives it.
#ifndef SSI_DEPUTY_STAND_IN_TARGET_H_
#define SSI_DEPUTY_STAND_IN_TARGET_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "deputy/home_process.h"
#include "migration/memory/staging_area.h"
#include "migration/migration_driver.h"
#include "process/image.h"

namespace ssi {

// The image arrives on the bulk connection and may overtake requests that the
// process sent before the freeze. It is applied only when those have arrived
// and completed. The last steps are irreversible; for example, they queue the
// signals that were accepted remotely. They therefore wait for HELD, upon which
// home sends GO immediately. Until then the migration can be aborted.
//
// Owner:   HomeMove.
// Threads: tracer thread only.
class StandInTarget : public migration::TargetEndpoint {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // feeds the TargetMachine
    std::function<void()> home;
  };

  // `node` is the source node.
  StandInTarget(HomeContext& context, HomeProcess& process, MoveStats& figures,
                std::string node, Hooks hooks)
      : context_(context),
        process_(process),
        figures_(figures),
        node_(std::move(node)),
        hooks_(std::move(hooks)),
        timer_(context.loop) {}

  // The source has forwarded all outstanding requests.
  void OnSettled();
  // HELD has arrived.
  void OnHeld();

  void Check(const migration::Ask& ask) override;
  void Receive() override;
  void Rebuild() override;
  void StartProcess() override;
  void Discard(const std::string& reason) override;

 private:
  void Fail(const Error& error);
  void MakeStagingArea(int tries);
  // Returns whether both connections work. If not, fails the migration.
  bool HasLink();
  void MatchPageHashes();
  void ReadPreCopy(std::optional<HostPid> into);
  void OnImage(Result<CapturedProcess> image);
  void TakeImage();
  Status BeginRefill(const CapturedProcess& image);
  void LearnCpu(const ProcessImage& image);
  void ReadContents(CapturedProcess image, const Status& refilled);
  void FinishRebuild();
  void ResumeProcess(Nanos since, Nanos back);

  HomeContext& context_;
  HomeProcess& process_;
  MoveStats& figures_;
  std::string node_;
  Hooks hooks_;

  enum class State : std::uint8_t {
    kServing,    // still a stand-in; receiving the image
    kRefilling,  // restoring memory
    kRefilled,   // waiting for HELD
    kRebuilt,
  };
  State state_ = State::kServing;
  // Pre-copy state. Exists once the source has announced pre-copy.
  struct PreCopy {
    StagingArea staging;
    bool is_mapped = false;
    Staged staged{};  // written by the bulk thread
  };
  std::shared_ptr<PreCopy> pre_copy_;
  // Inputs received but not yet consumed. They arrive in any order.
  std::optional<Result<CapturedProcess>> image_;
  bool settled_ = false;
  bool held_ = false;
  migration::Checksum checksum_{};
  CpuTime used_there_;  // on the source node
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_TARGET_H_
