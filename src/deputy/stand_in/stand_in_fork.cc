// StandIn: forked children, which are stand-ins from the start, and address
// spaces that a clone shares.
#include <sched.h>
#include <sys/syscall.h>

#include "base/fault.h"
#include "deputy/stand_in/stand_in.h"
#include "deputy/stand_in/trace_options.h"
#include "process/tracing/injector.h"

namespace ssi {

// The child inherits its parent's kept mappings, and needs them on its return.
Result<StandIn> StandIn::Forked(HostPid made, std::uint64_t mask) const {
  Frozen frozen;
  frozen.threads.push_back({made, std::nullopt, {}});
  StandIn child(made, frozen);
  StandInThread& thread = child.first();
  SSI_ASSIGN(Stop stop, thread.tracee.Wait());
  if (stop.Dead()) {
    return Fail(ErrorCode::kGone, "process {} died: {}", Raw(made),
                stop.Describe());
  }
  SSI_TRY(thread.tracee.SetOptions(StandInOptions(made, made)));
  child.syscall_instruction_ = syscall_instruction_;
  child.vmas_ = vmas_;
  child.kept_ = kept_;
  child.preserved_ = preserved_;
  child.preserved_bytes_ = preserved_bytes_;
  child.sealed_ = sealed_;
  child.unmapped_ = unmapped_;
  thread.image.tid = HomePid{Raw(made)};
  thread.image.signal_mask = mask;
  SSI_ASSIGN(auto registers, thread.tracee.GetRegisters());
  SSI_TRY(fault::Try("home.forking"));
  SSI_TRY(child.ReplaceAgentSites(sites_));
  SSI_TRY(thread.tracee.SetSignalMask(mask));
  SSI_TRY(StartAgent(thread.tracee, registers, *child.sites_[thread.site],
                     *thread.window));
  return child;
}

// unshare(CLONE_VM) does nothing, and fails if there is anything to unshare.
Result<bool> StandIn::HasExclusiveAddressSpace() {
  SSI_ASSIGN(const RemoteAddr instruction, FindSyscallInstruction(living()));
  SSI_TRY(first().tracee.SetOptions(kHomeOptions));
  SSI_ASSIGN(auto injector, Injector::Begin(first().tracee, instruction));
  const auto result = injector.Call(SYS_unshare, {CLONE_VM});
  SSI_TRY(injector.End());
  return result == 0;
}

// Replaces the inherited agent, whose windows are shared with the parent.
Status StandIn::ReplaceAgentSites(
    const std::vector<std::unique_ptr<AgentSite>>& inherited) {
  const Tracee& tracee = first().tracee;
  SSI_ASSIGN(auto injector,
             Injector::Begin(tracee, RemoteAddr{syscall_instruction_}));
  LiftLimits();
  Status planted;
  for (const auto& site : inherited) {
    if (planted) {
      planted = UnmapSite(injector, *site);
    }
  }
  auto vmas = ReadVmaRanges(pid_);
  if (planted) {
    planted = vmas ? AddAgentSite(tracee, injector, *vmas, 1)
                   : Status(std::unexpected(vmas.error()));
  }
  RestoreLimits();
  SSI_TRY(injector.End());
  stop_pending_ |= injector.stop_pending();
  SSI_TRY(planted);
  planted_ = true;
  (void)GiveWindow(first());
  return {};
}

}  // namespace ssi
