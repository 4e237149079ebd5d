// Guest: creates and looks up the per-thread GuestTask objects.
#include <algorithm>
#include <span>
#include <utility>

#include "fs/away/home_file_fetcher.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "remote/guest/guest.h"

namespace ssi {

AwayCalls::Hooks Guest::CallHooks(HomePid tid, HostPid here) {
  AwayCalls::Hooks hooks;
  hooks.tell = [this, tid](const Change& change) {
    Tell(tid, change);
  };
  hooks.come_home = [this, tid](int nr, std::string_view reason) {
    wire::ComeHome come;
    come.set_number(nr);
    come.set_reason(std::string(reason));
    come.set_thread(Raw(tid));
    hooks_.come_home(come);
  };
  hooks.recall = [this](const std::string& reason) {
    later_.Call([this, reason] {
      if (life_.Lives()) {
        Recall(reason);
      }
    });
  };
  hooks.is_in_home_vdso = [this](RemoteAddr ip) {
    return body_->vdso().IsMidFunction(ip);
  };
  hooks.tell_cpu_time = [this] {
    if (auto bytes = proto::EncodeMessage(CpuUsage())) {
      places_.channel.Send(proto::session::kUsage, 0, 0, *bytes);
    }
  };
  hooks.missed_pages = [this] {
    return places_.files.home().misses();
  };
  hooks.thread_of = [this](HomePid other) {
    const auto* task = FindTask(other);
    return task == nullptr ? std::nullopt : std::optional(task->here());
  };
  hooks.inject = [this, here](int nr, const CallArgs& args) {
    return body_->Inject(Tracee(here), static_cast<std::uint64_t>(nr), args);
  };
  return hooks;
}

AwaySignals::Hooks Guest::SignalHooks(HomePid tid, HostPid here) {
  AwaySignals::Hooks hooks;
  hooks.may_dump_core = [this] {
    return tracked_image_.limits[RLIMIT_CORE].soft != 0;
  };
  hooks.answer = [this](const wire::SignalAnswer& answer) {
    if (auto bytes = proto::EncodeMessage(answer)) {
      places_.channel.Send(proto::session::kSignalAnswer, 0, 0, *bytes);
    }
  };
  hooks.tell = [this, tid](const Change& change) {
    Tell(tid, change);
  };
  hooks.interrupt_local = [this, here] {
    FindTask(here)->calls.InterruptLocal();
  };
  hooks.before_handler = [this, here] {
    // Fails for a fault in the vdso itself. The process then cannot migrate
    // while the handler runs.
    (void)body_->vdso().Leave(Tracee(here));
  };
  return hooks;
}

GuestTask& Guest::AddTask(HomePid tid, const Tracee& tracee,
                          std::uint64_t mask) {
  HostPid here = tracee.pid();
  Forwarder::Parts forwarder{
      places_.loop,
      places_.clock,
      [this](auto type, auto flags, auto id, auto parts) {
        places_.channel.Send(type, flags, id, parts);
      },
      std::make_unique<ProcessMemory>(
          here, supervisor::NeedsProtectionCache() ? &protections_ : nullptr),
      tid,
      [this](const ClockFloor& home) { return BehindHome(home); },
      *own_files_};
  auto& task = tasks_[here];
  task = std::make_unique<GuestTask>(GuestTask::Parts{
      body_->pid(), tid,
      GuestThread(tracee, calls_->notifications(), body_->wait()),
      signal_state_, mask, std::move(forwarder), SignalHooks(tid, here),
      CallHooks(tid, here), tracked_image_, places_.realtime,
      IsPlain() ? std::optional(shift_) : std::nullopt, files_, shared_areas_});
  if (life_.Lives()) {
    task->away_signals.OnStarting();
  }
  calls_->Join(here, [this](const Notification& call) { OnCall(call); });
  return *task;
}

GuestTask* Guest::FindTask(HostPid here) const {
  auto found = tasks_.find(here);
  return found == tasks_.end() ? nullptr : found->second.get();
}

GuestTask* Guest::FindTask(HomePid tid) const {
  auto found = std::find_if(
      tasks_.begin(), tasks_.end(),
      [tid](const auto& entry) { return entry.second->tid == tid; });
  return found == tasks_.end() ? nullptr : found->second.get();
}

void Guest::Hold(GuestThread::Hold hold) {
  process_holds_ |= hold;
  for (auto& [here, task] : tasks_) {
    task->thread.AddHold(hold);
  }
}

void Guest::Drop(GuestThread::Hold hold) {
  process_holds_ &= ~static_cast<std::uint32_t>(hold);
  for (auto& [here, task] : tasks_) {
    task->thread.DropHold(hold);
  }
}

void Guest::Tell(HomePid tid, const Change& change) {
  places_.channel.Send(proto::session::kChange, 0,
                       proto::session::CallId(Raw(tid), 0),
                       std::as_bytes(std::span(&change, 1)));
}

Nanos Guest::BehindHome(const ClockFloor& home) const {
  return std::max(
      home.monotonic - (places_.clock.Monotonic() + shift_.monotonic),
      home.boot - (places_.clock.Boot() + shift_.boot));
}

}  // namespace ssi
