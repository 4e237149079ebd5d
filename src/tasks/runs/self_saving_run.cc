#include "tasks/runs/self_saving_run.h"

#include <algorithm>
#include <csignal>

#include "base/wording.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/threads.h"
#include "tasks/runs/notice.h"

namespace ssi::tasks {

SelfSavingRun::Notice SelfSavingRun::GiveNotice(
    const Targets& targets, std::function<void()> on_saved) {
  const auto candidates =
      ReadNoticeCandidates(targets.processes, option_.signal);
  const NoticePlan plan = option_.to_shell && targets.shell != 0
                              ? NoticePlan{{}, {targets.shell}}
                              : PlanNotice(candidates);
  for (const pid_t pid : plan.stopped) {
    ::kill(pid, SIGSTOP);
  }
  // Many programs take a second signal as the order to quit unsaved.
  const bool is_sent = option_.signal == SIGTERM && targets.have_sigterm;
  Notice notice{.is_caught = !plan.signalled.empty()};
  for (const NoticeCandidate& process : candidates) {
    // srun would answer SIGTERM by killing its ranks.
    if (process.name == "srun") {
      notice.has_steps = true;
    } else if (!is_sent && std::ranges::contains(plan.signalled, process.pid)) {
      ::kill(process.pid, option_.signal);
    }
  }
  Await(plan.signalled, std::move(on_saved));
  return notice;
}

// The last pause lets a filter such as tee pass on their output.
void SelfSavingRun::Await(std::vector<pid_t> programs,
                          std::function<void()> on_saved) {
  std::erase_if(programs, [](pid_t pid) {
    return HasExited(LivingThread(HostPid{pid}));
  });
  timer_.Start(
      std::chrono::milliseconds(200),
      [this, programs = std::move(programs), on_saved = std::move(on_saved)] {
        programs.empty() ? on_saved() : Await(programs, on_saved);
      });
}

std::string SelfSavingRun::WarningIfUncaught() {
  return fmt::format(
      "none of its processes catches the signal of {}, so it is killed with "
      "its files as they are",
      AdviceFor(Remedy::kRequeue));
}

void SelfSavingRun::CountWrites(const ReapedChild& process) {
  written_ = written_ && process.written
                 ? std::optional(*written_ + *process.written)
                 : std::nullopt;
}

// Empty files may be its state too. Their directory's time is only as exact as
// the kernel's tick.
bool SelfSavingRun::HasChangedFiles(std::uint64_t output) const {
  constexpr Nanos kTick = std::chrono::milliseconds(10);
  const auto directory = StatFile(".");
  return written_ != output || !directory ||
         Nanos(directory->modified_at) >= began_at_ - kTick;
}

}  // namespace ssi::tasks
