#ifndef SSI_REMOTE_GUEST_TARGET_H_
#define SSI_REMOTE_GUEST_TARGET_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "migration/image_stream.h"
#include "migration/mover.h"
#include "proto/session.pb.h"
#include "remote/away_process.h"

namespace ssi {

// The target's part of a move to here: decides whether this node takes the
// process, and rebuilds it as a guest.
//
// Owner:   the remote, for all arrivals, one after the other.
// Threads: the tracer's.
class GuestTarget : public migration::TargetEnd {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // the target's machine
    std::function<void(const wire::AskDetails&)> make_guest;
    std::function<void()> drop_guest;
    std::function<void()> runs;  // it computes here now
  };

  GuestTarget(AwayProcess& process, Hooks hooks)
      : process_(process),
        hooks_(std::move(hooks)),
        later_(process.places.loop) {}

  // Home asks, and says this of the process.
  void Begin(const wire::AskDetails& details);
  // The arrival is over, or given up.
  void End();

  void Check(const migration::Ask& ask) override;
  void Receive() override;
  void Rebuild() override;
  void StartIt() override;
  void Discard(const std::string& reason) override;

 private:
  void Fail(const Error& error);
  void Admit();
  void PrepareSandbox();
  void MakeGuest(const CapturedProcess& image);
  void MakeStagingArea(const migration::PreCopy& pre_copy);
  // `pre_copy`: what has been announced to come before it.
  void ReadImage(const std::optional<StagingArea>& pre_copy);
  struct Arrived {
    Result<migration::Beginning> first;
    Staged staged;
    std::vector<FileTable::Opened> opened;  // of its shared files
  };
  void OnImage(Arrived arrived);
  Status Build(const CapturedProcess& image,
               migration::Destination& destination);
  Status PrepareFiles(const CapturedProcess& image,
                      migration::Destination& destination);
  void LearnShift(const ClockFloor& frozen);
  void OnContents(const Result<migration::Checksum>& checksum);

  AwayProcess& process_;
  Hooks hooks_;
  std::optional<wire::AskDetails> details_;  // while one arrives
  ClockOffsets shift_;
  std::shared_ptr<const migration::Beginning> first_;  // until it has a body
  Staged staged_;
  std::vector<FileTable::Opened> opened_;
  std::vector<std::pair<MappedFile, std::vector<MemoryRun>>> filling_;
  migration::Checksum checksum_{};
  // The version of a served file, while the page connection is not up yet: the
  // rebuild reads and patches the process's code.
  std::shared_ptr<const std::uint32_t> served_code_;
  Later later_;
  std::optional<WorkerThreads> looking_;  // at home's folders, for one that arrives
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_TARGET_H_
