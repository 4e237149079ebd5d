// The target side of a migration to a remote node: runs the admission check,
// receives the image and restores it as a Guest in the sandbox. RemoteProcess
// owns it; migration::TargetMachine drives it.
#ifndef SSI_REMOTE_GUEST_TARGET_H_
#define SSI_REMOTE_GUEST_TARGET_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "migration/image_stream.h"
#include "migration/migration_driver.h"
#include "proto/session.pb.h"
#include "remote/away_process.h"

namespace ssi {

// Owner:   RemoteProcess, which reuses it for successive arrivals.
// Threads: tracer thread only.
class GuestTarget : public migration::TargetEndpoint {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // feeds the TargetMachine
    std::function<void(const wire::AskDetails&)> make_guest;
    std::function<void()> drop_guest;
    std::function<void()> runs;  // the guest has started
  };

  GuestTarget(AwayProcess& process, Hooks hooks)
      : process_(process),
        hooks_(std::move(hooks)),
        later_(process.context.loop) {}

  // Starts an arrival with the details from home's ASK.
  void Begin(const wire::AskDetails& details);
  // Cleans up after a completed or aborted arrival.
  void End();

  void Check(const migration::Ask& ask) override;
  void Receive() override;
  void Rebuild() override;
  void StartProcess() override;
  void Discard(const std::string& reason) override;

 private:
  void Fail(const Error& error);
  void Admit();
  void PrepareSandbox();
  void MakeGuest(const std::shared_ptr<const CapturedProcess>& image);
  void MakeStagingArea(const memory::PreCopy& pre_copy);
  // `pre_copy` is set if pre-copied pages precede the image.
  void ReadImage(const std::optional<StagingArea>& pre_copy);
  struct Arrived {
    Result<migration::FirstRecord> first;
    Staged staged;
    std::vector<FileTable::Opened> opened;  // the image's shared files
  };
  void OnImage(Arrived arrived);
  // Calls `then` if `step` succeeds, and fails the migration otherwise.
  void RunStep(std::function<Status()> step, std::function<void()> then);
  Status Build(const CapturedProcess& image);
  void ReadContents(const CapturedProcess& image,
                    migration::Destination destination);
  Status PrepareFiles(const CapturedProcess& image,
                      migration::Destination& destination);
  void RefineClockOffsets(const ClockFloor& frozen);
  void OnContents(const Result<migration::Checksum>& checksum);

  AwayProcess& process_;
  Hooks hooks_;
  std::optional<wire::AskDetails> details_;  // during an arrival
  ClockOffsets shift_;
  bool has_shared_memory_ = false;
  std::shared_ptr<const migration::FirstRecord>
      first_;  // until the Body exists
  Staged staged_;
  std::vector<FileTable::Opened> opened_;
  std::vector<std::pair<MappedFile, std::vector<MemoryRun>>> filling_;
  migration::Checksum checksum_{};
  // The version of a served file, while the page connection is not up yet: the
  // rebuild reads and patches the process's code.
  std::shared_ptr<const std::uint32_t> served_code_;
  Later later_;
  std::optional<WorkerThreads> directory_probe_;  // probes home's directories
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_TARGET_H_
