#include "tasks/runs/notice.h"

#include <algorithm>
#include <array>
#include <set>

#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi::tasks {

namespace {

constexpr std::array kCommandRunners = {
    "sh",  "ash",  "bash", "dash", "zsh",   "ksh",     "ksh93",
    "csh", "tcsh", "fish", "make", "xargs", "parallel"};
// These would pass the signal on to all, or kill their children. They carry
// output and messages, so they must run on.
constexpr std::array kLaunchers = {
    "ssi-srun",     "mpirun",     "mpiexec",       "orterun",
    "prterun",      "prte",       "mpiexec.hydra", "hydra_pmi_proxy",
    "torchrun",     "pt_elastic", "timeout",       "starter",
    "starter-suid", "squashfuse", "squashfuse_ll", "fuse-overlayfs"};

bool IsAmong(const auto& names, const NoticeCandidate& process) {
  return std::ranges::contains(names, process.name) ||
         std::ranges::contains(names, process.program);
}

}  // namespace

std::vector<NoticeCandidate> ReadNoticeCandidates(
    const std::vector<pid_t>& processes, int signal) {
  std::vector<NoticeCandidate> candidates;
  for (const pid_t pid : processes) {
    const std::string status = ReadStatus(HostPid{pid});
    if (StatusField(status, "VmSize").empty()) {
      continue;
    }
    const std::string program = ProcLink(HostPid{pid}, "exe");
    // A blocked signal is taken by sigwait(3) or a signalfd.
    const std::uint64_t handled =
        StatusNumber(status, "SigCgt", 16).value_or(0) |
        StatusNumber(status, "SigBlk", 16).value_or(0);
    candidates.push_back(
        {pid, static_cast<pid_t>(StatusNumber(status, "PPid").value_or(0)),
         std::string(StatusField(status, "Name")),
         program.substr(program.rfind('/') + 1),
         (handled >> (signal - 1) & 1) != 0});
  }
  return candidates;
}

NoticePlan PlanNotice(const std::vector<NoticeCandidate>& processes) {
  NoticePlan plan;
  std::set<pid_t> saving;  // the chosen ones and their descendants
  NoticePlan to_shell;
  for (const NoticeCandidate& process : processes) {
    const bool has_children =
        std::ranges::contains(processes, process.pid, &NoticeCandidate::parent);
    if (saving.contains(process.parent)) {
      saving.insert(process.pid);
    } else if (IsAmong(kCommandRunners, process)) {
      if (process.handles_signal && to_shell.signalled.empty()) {
        to_shell = {plan.stopped, {process.pid}};
      }
      plan.stopped.push_back(process.pid);
    } else if (IsAmong(kLaunchers, process)) {
      continue;
    } else if (process.handles_signal) {
      plan.signalled.push_back(process.pid);
      saving.insert(process.pid);
    } else if (has_children) {
      plan.stopped.push_back(process.pid);
    }
  }
  return plan.signalled.empty() && !to_shell.signalled.empty() ? to_shell
                                                               : plan;
}

}  // namespace ssi::tasks
