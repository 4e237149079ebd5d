#include "tasks/batch/job_log.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/exit_status.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/batch/line_copy.h"
#include "tasks/batch/locked_file.h"

namespace ssi::batch {

std::string JobLogRow(const Task& task, const TaskResult& result,
                      std::uint64_t printed) {
  int signal =
      WIFSIGNALED(result.wait_status) ? WTERMSIG(result.wait_status) : 0;
  int value = signal != 0 ? 0 : WEXITSTATUS(result.wait_status);
  if (result.outcome == TaskResult::Outcome::kError) {
    value = kOwnFailure;
  } else if (result.outcome == TaskResult::Outcome::kTimedOut) {
    value = -1;
    signal = signal != 0 ? signal : SIGTERM;
  }
  std::string command = task.line;
  std::ranges::replace(command, '\n', ' ');
  return fmt::format("{}\t{}\t{:.3f}\t{:10.3f}\t0\t{}\t{}\t{}\t{}", task.id,
                     result.node.empty() ? ":" : result.node,
                     InSeconds(result.started_at), InSeconds(result.run_time),
                     printed, value, signal, command);
}

Result<JobLog> JobLog::Open(const std::string& name, const std::string& source,
                            bool continues) {
  JobLog log;
  if (name.empty()) {
    return log;
  }
  log.path_ = PathIn(name);
  auto file = OpenLineCopy(log.path_, source);
  if (!file) {
    return std::unexpected(file.error().WithContext("--joblog"));
  }
  log.file_ = *std::move(file);
  // EINVAL: it is no regular file.
  if (!continues && name == log.path_ && ::ftruncate(log.file_.get(), 0) != 0 &&
      errno != EINVAL) {
    return FailErrno(errno, "--joblog: truncate {}", log.path_);
  }
  // Commands that share the file must write only one header.
  (void)LockPatiently(log.file_.get());
  if (::lseek(log.file_.get(), 0, SEEK_END) <= 0) {
    SSI_TRY(
        log.Add("Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSign"
                "al\tCommand"));
  } else if (continues) {
    SSI_TRY(log.ReadOldRows());
  }
  (void)::flock(log.file_.get(), LOCK_UN);
  return log;
}

Status JobLog::ReadOldRows() {
  const auto on_row = [this](std::string_view row) {
    old_rows_.push_back(HashOfText(row));
    return true;
  };
  SSI_ASSIGN(const UniqueFd old, ssi::Open(path_, O_RDONLY));
  SSI_ASSIGN(const std::string torn, ForEachLineOf(old.get(), on_row));
  on_row(torn);
  std::ranges::sort(old_rows_);
  return torn.empty() ? Status() : WriteAll(file_.get(), "\n", 1);
}

Status JobLog::Add(const std::string& row) {
  if (!file_.valid() || row.empty() ||
      std::ranges::binary_search(old_rows_, HashOfText(row))) {
    return {};
  }
  const std::string text = row + "\n";
  if (auto written = WriteAll(file_.get(), text.data(), text.size());
      !written) {
    return std::unexpected(written.error().WithContext("--joblog " + path_));
  }
  return {};
}

}  // namespace ssi::batch
