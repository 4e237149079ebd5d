#include "node/control/client_pids.h"

#include <algorithm>

#include "base/files.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// Returns the tid in the thread's own namespace, unless that is ours.
std::optional<pid_t> InnerTidOf(HostPid thread) {
  const std::string status = ReadStatus(thread);
  const auto numbers = StatusField(status, "NSpid");
  const auto last = numbers.rfind('\t');
  return last == std::string_view::npos
             ? std::nullopt
             : ParseNumber<pid_t>(numbers.substr(last + 1));
}

}  // namespace

pid_t PidFromClient(pid_t client, pid_t pid) {
  if (pid <= 0 || !InnerTidOf(HostPid{client})) {
    return pid;
  }
  const std::string space = ProcLink(HostPid{client}, "ns/pid");
  for (const HostPid process : AllProcesses()) {
    if (space.empty() || ProcLink(process, "ns/pid") != space) {
      continue;
    }
    const auto threads = ThreadsOf(process).value_or(std::vector<HostPid>());
    const auto found =
        std::ranges::find(threads, std::optional(pid), InnerTidOf);
    if (found != threads.end()) {
      return Raw(*found);
    }
  }
  return pid;
}

void TranslatePids(wire::Request& request,
                   const std::function<pid_t(pid_t)>& translate) {
  auto apply = [&translate](auto* about) {
    about->set_pid(translate(about->pid()));
  };
  if (request.has_move()) {
    apply(request.mutable_move());
    request.mutable_move()->set_next_program_of(
        translate(request.move().next_program_of()));
  } else if (request.has_why()) {
    apply(request.mutable_why());
  } else if (request.has_where()) {
    apply(request.mutable_where());
  } else if (request.has_steer()) {
    apply(request.mutable_steer());
  } else if (request.has_checkpoint()) {
    apply(request.mutable_checkpoint());
  } else if (request.has_signal()) {
    apply(request.mutable_signal());
  } else if (request.has_inspect()) {
    apply(request.mutable_inspect());
  } else if (request.has_batch()) {
    apply(request.mutable_batch());
  }
}

}  // namespace ssi
