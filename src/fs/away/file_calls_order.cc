// The part of FileCalls that puts fences before local calls (fs/order).
#include <sys/syscall.h>

#include <utility>

#include "fs/away/file_calls.h"
#include "fs/order/call_effects.h"
#include "process/kernel.h"

namespace ssi {

// Returns true if the call cannot run now. It is then restarted, or routed
// again after a fence, which may have sent its file back home.
bool FileCalls::WaitsForOrder(AccessEffects effects) {
  Fences& fences = files_.fences();
  if (effects.acquires && !fences.MayAcquire()) {
    thread_.Answer(kRestartNoIntr);
    return true;
  }
  if (is_fenced_ || !files_.order().NeedsFence(effects)) {
    return false;
  }
  if (effects.reads_cache && files_.order().untrapped().acquires &&
      fences.CountWait({.acquires = true})) {
    RestartWhenAllStopped(call_.thread);
    return true;
  }
  fences.Await(call_.thread, call_.number, [this](AccessOrder::Cache cache) {
    is_fenced_ = true;
    if (cache == AccessOrder::Cache::kStale || thread_.IsTorn()) {
      thread_.Answer(kRestartNoIntr);
    } else if (!Route()) {
      SendHome();
    }
  });
  return true;
}

// The table knows neither deferred opens nor the source of FICLONE.
AccessEffects FileCalls::EffectsOfDataCall(const Notification& call) const {
  using supervisor::FileUse;
  const auto does = supervisor::FileCallOf(call.number, call.args);
  const DeferredOpens& deferred = files_.deferred();
  const bool is_unknown = call.number == SYS_ioctl ||
                          deferred.AreaOf(does.number) == Area::kMount ||
                          deferred.AreaOf(does.other) == Area::kMount;
  const bool only_reads =
      does.use == FileUse::kReads || does.use == FileUse::kSeeks;
  return EffectsOf(table_, call.number, call.args) |
         AccessEffects{.acquires = is_unknown && does.use != FileUse::kWrites,
                       .releases = is_unknown && !only_reads};
}

// Executes a call on local fds.
void FileCalls::ExecuteInOrder() {
  const AccessEffects effects = EffectsOfDataCall(call_);
  if (WaitsForOrder(effects)) {
    return;
  }
  if (traced_ == Traced::kNotified) {
    // The stop that follows such a notification could interrupt the call.
    traced_ = Traced::kCleared;
    files_.fast_path().CountMissed();
    thread_.Answer(kRestartNoIntr);
    return;
  }
  if (effects.acquires) {
    files_.fences().BeginAcquire(call_.thread);
  }
  ExecuteLocally();
}

bool FileCalls::MayRunTraced(const Notification& call) {
  const auto fd = static_cast<int>(call.args[0]);
  const bool is_cleared =
      std::exchange(traced_, Traced::kNo) == Traced::kCleared &&
      call.number == call_.number && call.args == call_.args;
  if (files_.deferred().AreaOf(fd) == Area::kStatic) {
    return true;
  }
  const AccessEffects effects = EffectsOfDataCall(call);
  const AccessOrder& order = files_.order();
  if (!IsLocal(fd) ||
      (!is_cleared && (order.NeedsFence(effects) ||
                       (effects.acquires && order.untrapped().reads_cache) ||
                       files_.fast_path().WantsToSee(call)))) {
    traced_ = Traced::kToNotify;
    return false;
  }
  if (effects.acquires) {
    files_.fences().BeginAcquire(call.thread);
  }
  return true;
}

// The result of a change tells something too. A stat must show the process's
// own writes.
AccessEffects FileCalls::EffectsOfPathCall(const PathCall& call) const {
  const bool changes = file_call_.use != supervisor::FileUse::kLooks;
  const int nr = InAtForm(call_).number;
  const bool shows_writes = call.has_path &&
                            (nr == SYS_newfstatat || nr == SYS_statx) &&
                            files_.order().HasReachableWrites();
  return {
      .acquires = (changes || !call.is_static) && files_.fences().HasChannels(),
      .releases = changes || shows_writes};
}

void FileCalls::AnswerAfterFence(std::int64_t result) {
  files_.fences().Await(
      call_.thread, call_.number,
      [this, result](AccessOrder::Cache) { thread_.Answer(result); });
}

}  // namespace ssi
