#include "ssictl_jobs.h"

#include <unistd.h>

#include <condition_variable>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "base/paths.h"
#include "command_line.h"
#include "node/control/control_client.h"
#include "node/control/printing.h"
#include "process/procfs/processes.h"
#include "ssictl_ask.h"

namespace ssi {

namespace {

// Shows the elapsed time after the first second, if stderr is a terminal.
void ShowElapsedTime(const std::stop_token& ends) {
  std::mutex mutex;
  std::condition_variable_any ended;
  std::unique_lock lock(mutex);
  for (int seconds = 1; ::isatty(STDERR_FILENO) == 1; ++seconds) {
    if (ended.wait_for(lock, ends, std::chrono::seconds(1),
                       [&ends] { return ends.stop_requested(); })) {
      if (seconds > 1) {
        (void)std::fprintf(stderr, "\r\x1b[K");
      }
      return;
    }
    (void)std::fprintf(stderr, "\rsaving, %d s", seconds);
  }
}

int Save(const NamedProcess& process) {
  wire::Request request;
  request.set_at(process.node);
  request.mutable_checkpoint()->set_pid(process.pid);
  const ProcessIdentity self(::getpid());
  auto response = [&request] {
    const std::jthread progress(ShowElapsedTime);
    return AskDaemon(ControlSocketPaths(), request, kSlowRequestTimeout);
  }();
  // A job that saves itself resumes here, in a process with another start time.
  if (!response && !self.Lives()) {
    return PrintLine("the job was restarted from this checkpoint");
  }
  if (!response) {
    return Complain(response.error().message);
  }
  const auto& made = response->checkpoint();
  return PrintLine(fmt::format("{}/{}: the job was paused for {:.2f} s",
                               made.folder(), made.number(),
                               made.stood_still()));
}

}  // namespace

void AddJobs(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* jobs = app.add_subcommand("jobs", "List jobs and their checkpoints");
  auto all = std::make_shared<bool>(false);
  jobs->add_flag("--json", *json, "Print JSON");
  jobs->add_flag("-a,--all", *all, "Include all nodes");
  jobs->callback([json, all, &status] {
    wire::Request request;
    request.mutable_jobs()->set_all(*all);
    status = Ask(request, [&](const wire::Response& response) {
      const auto& found = response.jobs();
      const auto names = *all ? Names::kOfAllNodes : Names::kOfThisNode;
      return PrintText("ssictl",
                       *json ? AsJson(found) : JobsTable(found, names))
                 ? ReportUnreachable(found.unheard())
                 : 1;
    });
  });
  auto process = std::make_shared<NamedProcess>();
  auto* checkpoint = app.add_subcommand(
      "checkpoint",
      "Take a checkpoint now. The job must run under ssirun --checkpoint.");
  AddProcess(*checkpoint, *process)->required();
  checkpoint->callback([process, &status] { status = Save(*process); });
}

}  // namespace ssi
