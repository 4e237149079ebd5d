// Deputy: threads at home that stay traced until their current syscall
// completes. These are waits whose timeout started on another node or before a
// freeze, and partially completed writes.
#include <algorithm>
#include <optional>

#include "deputy/deputy.h"

namespace ssi {

void Deputy::WatchWaits() {
  std::optional<Nanos> first;
  for (const auto& [thread, wait] : process_.found.waits) {
    if (!wait.interrupted()) {
      first = std::min(first.value_or(wait.left().end), wait.left().end);
    }
  }
  if (first) {
    wait_timer_.Start(std::max(Nanos(0), *first - context_.clock.Monotonic()),
                      [this] { process_.fiber.After([this] { EndWaits(); }); });
  }
}

void Deputy::EndWaits() {
  for (auto& [thread, wait] : process_.found.waits) {
    if (!wait.interrupted() && wait.left().end <= context_.clock.Monotonic()) {
      wait.Interrupt(Tracee(thread));
    }
  }
  WatchWaits();
}

void Deputy::HandOverWaits(std::map<HostPid, WaitDeadline>& waits) {
  process_.fiber.Finish();
  for (auto& [thread, wait] : process_.found.waits) {
    if (waits.insert_or_assign(thread, wait.left()).second) {
      wait.LetGo(Tracee(thread));
    }
  }
  // A traced run would resume the thread instead of detaching from it.
  for (auto& [thread, transfer] : process_.found.transfers) {
    if (!run_) {
      transfer.LetGo(Tracee(thread));
    }
  }
}

void Deputy::OnHeldStop(const Tracee& tracee, const Stop& stop) {
  TracedAtHome& found = process_.found;
  auto wait = found.waits.find(tracee.pid());
  auto over =
      wait != found.waits.end()
          ? wait->second.OnStop(tracee, stop, context_.clock.Monotonic())
          : found.transfers.at(tracee.pid()).OnStop(tracee, stop);
  if (!over) {
    return;
  }
  found.Release(tracee.pid());
  if (run_ && run_->thread() != tracee.pid()) {
    ResumeTransparently(tracee,
                        stop);  // like the others, until the traced run ends
    return;
  }
  found.running.erase(tracee.pid());
  if (run_ && stop.kind == Stop::Kind::kSyscall) {
    run_->OnCallOver();
    return;
  }
  if (run_) {
    run_->OnStop(stop);  // a signal; the run ends at the next syscall
    return;
  }
  LetGo(tracee.pid(), *over);
  hooks_.changed();
}

}  // namespace ssi
