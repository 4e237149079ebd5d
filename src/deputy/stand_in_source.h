// The source side of a migration from home: pre-copies memory, freezes the
// process with ptrace(2), sends its image, and turns it into a stand-in.
// HomeMove creates it; migration::SourceMachine drives it.
#ifndef SSI_DEPUTY_STAND_IN_SOURCE_H_
#define SSI_DEPUTY_STAND_IN_SOURCE_H_

#include <functional>
#include <memory>
#include <string>

#include "deputy/home_process.h"
#include "migration/memory/pre_copy.h"
#include "migration/migration_driver.h"

namespace ssi {

// Owner:   HomeMove.
// Threads: tracer thread only.
class StandInSource : public migration::SourceEndpoint {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // feeds the SourceMachine
    std::function<void()> away;
    std::function<void()> resumed;
  };

  StandInSource(HomeContext& context, HomeProcess& process, MoveStats& figures,
                Hooks hooks)
      : context_(context),
        process_(process),
        figures_(figures),
        hooks_(std::move(hooks)) {}

  // Sends memory while the process runs. Calls `sent`, possibly synchronously,
  // with a note for the history.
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
  void SendRounds(const std::function<void(const Result<std::string>&)>& sent);
  Status StopProcess();
  // Checks the frozen process for obstacles and installs the agent.
  Status Prepare();
  void Complete(CapturedProcess& captured);
  Status Capture(CapturedProcess& captured);
  void Stream(CapturedProcess captured);
  Status Empty();

  HomeContext& context_;
  HomeProcess& process_;
  MoveStats& figures_;
  Hooks hooks_;
  std::shared_ptr<memory::PreCopySender> pre_copy_;
  UniqueFd tracked_;  // pidfd; guards against pid reuse during a long pre-copy
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_SOURCE_H_
