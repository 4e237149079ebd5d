#include "tasks/home/batch_setup.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/files.h"
#include "base/shell_quote.h"
#include "base/standard_streams.h"
#include "base/this_machine.h"
#include "base/version.h"
#include "checkpoint/restart/restarted_job.h"
#include "fs/shared/file_stat.h"
#include "tasks/batch/script.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

SaveSettings SaveSettingsOf(const CheckpointOptions& options) {
  SaveSettings settings;
  settings.set_every(options.every ? options.every->count() : -1);
  settings.set_any_cpu(options.any_cpu);
  settings.set_reconnects(options.reconnects);
  settings.set_io_uring(static_cast<std::uint32_t>(
      options.io_uring.value_or(checkpoint::DENY_TO_LIBUV)));
  settings.set_keep(options.keep.value_or(0));
  settings.set_limit(
      options.save_limit ? static_cast<std::int64_t>(*options.save_limit) : -1);
  return settings;
}

static RequeueSettings SignalSettingsOf(const RequeueOption& option) {
  RequeueSettings settings;
  settings.set_signal(option.signal);
  settings.set_notice(option.notice.count());
  settings.set_to_shell(option.to_shell);
  return settings;
}

BatchSetup DescribeBatch(const Options& options, const CallerPaths& caller,
                         const RunDirectory& run) {
  BatchSetup setup;
  setup.set_release(SSI_VERSION);
  setup.set_run_directory(run.path());
  setup.set_working_directory(caller.working_directory);
  for (char** variable = environ; *variable != nullptr; ++variable) {
    setup.add_environment(*variable);
  }
  setup.set_umask(::umask(0077));
  ::umask(setup.umask());
  setup.set_shell(batch::ShellForLines());
  setup.mutable_command()->Add(options.command.begin(), options.command.end());
  options.request.Describe(setup);
  if (!options.request.is_pinned()) {
    setup.clear_cpus();
  }
  if (options.port) {
    setup.set_port(options.port->task_port);
  }
  setup.set_timeout(options.timeout.count());
  setup.set_streams_output(options.streams_output);
  const auto out = StatFile(STDOUT_FILENO);
  const auto error = StatFile(STDERR_FILENO);
  setup.set_merges_output(
      options.streams_output && WasStreamOpen(STDOUT_FILENO) && out && error &&
      out->file_system == error->file_system && out->inode == error->inode);
  if (options.requeue) {
    *setup.mutable_requeue() = SignalSettingsOf(*options.requeue);
  } else if (!options.checkpoints.directory.empty()) {
    *setup.mutable_saving() = SaveSettingsOf(options.checkpoints);
  }
  setup.set_batch(::getpid());
  JobSettings& job = *setup.mutable_job();
  job.set_is_wanted(!options.keeps_worker_job);
  job.set_ranks(options.request.ranks);
  job.set_cpus_per_rank(options.request.cpus_per_rank);
  job.set_submit_host(HostName());
  setup.mutable_limits()->Add(options.limits.begin(), options.limits.end());
  return setup;
}

Result<std::string> ScriptOf(const batch::Task& task, const RunDirectory& run) {
  if (task.line_number == 0) {
    return task.line;  // a single command does not go through the shell
  }
  UniqueFd long_line;
  SSI_ASSIGN(std::string script, batch::ScriptFor(task.line, long_line));
  if (!long_line.valid()) {
    return script;
  }
  const std::string path = run.Line(task.id);
  if (::access(path.c_str(), F_OK) != 0) {
    SSI_ASSIGN(script,
               ReadFile(fmt::format("/proc/self/fd/{}", long_line.get())));
    SSI_TRY(WriteFileAtomically(path, script, 0600));
  }
  return ". " + ShellQuote(path);
}

batch::TaskResult ResultOf(const TaskEvent& end, const std::string& node,
                           const RunDirectory& run) {
  using Outcome = batch::TaskResult::Outcome;
  batch::TaskResult result;
  result.outcome = end.kind() == TaskEvent::EXITED      ? Outcome::kExited
                   : end.kind() == TaskEvent::TIMED_OUT ? Outcome::kTimedOut
                   : end.kind() == TaskEvent::CANCELLED ? Outcome::kCancelled
                   : end.kind() == TaskEvent::CANCELLED_ALONE
                       ? Outcome::kCancelledAlone
                       : Outcome::kError;
  result.wait_status = end.wait_status();
  result.error =
      result.outcome == Outcome::kError || result.outcome == Outcome::kExited
          ? end.text()
          : "";
  result.node = node;
  result.started_at = Nanos(end.started_at());
  result.run_time = Nanos(end.run_time());
  for (int i = 0; i < std::min(end.output_size(), 2); ++i) {
    const auto stream = static_cast<std::size_t>(i);
    const SpooledOutput& output = end.output(i);
    const bool has_file = output.begin() < output.end();
    result.output.at(stream) = {has_file ? run.Output(end.id(), stream) : "",
                                output.begin(), output.end(), output.tail()};
  }
  return result;
}

}  // namespace ssi::tasks
