#include "tasks/submitted/runner/job_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <filesystem>

#include <fmt/chrono.h>

#include "base/files.h"
#include "base/path_names.h"
#include "base/strings.h"
#include "base/text_format.h"
#include "base/unique_fd.h"
#include "checkpoint/files/find_files.h"
#include "fs/shared/file_stat.h"
#include "tasks/relay/log_end.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

namespace {

// "slurmstepd: error: *** JOB 5 ON b CANCELLED AT ... DUE TO JOB REQUEUE ***"
bool IsRemarkOfSlurm(const std::string& line) {
  return line.contains("error: *** JOB ") && line.ends_with(" ***");
}

constexpr std::string_view kSavedLine = "ssibatch: saved at ";

// Returns the line on the save, if it has removed one.
std::string RemoveRemarks(const std::string& log, std::uint64_t size) {
  std::array<char, 4096> tail{};
  const auto file = Open(log, O_RDWR | O_NONBLOCK);
  const ssize_t count = file ? ::pread(file->get(), tail.data(), tail.size(),
                                       static_cast<off_t>(size))
                             : 0;
  if (count <= 0 || count == std::ssize(tail)) {
    return "";
  }
  auto lines = SplitAt({tail.data(), static_cast<std::size_t>(count)}, '\n');
  std::erase(lines, "");
  std::erase_if(lines, IsRemarkOfSlurm);
  const bool has_only_remarks =
      lines.empty() || (lines.size() == 1 && lines[0].starts_with(kSavedLine));
  return has_only_remarks &&
                 ::ftruncate(file->get(), static_cast<off_t>(size)) == 0 &&
                 !lines.empty()
             ? lines[0] + "\n"
             : "";
}

// Another element may be appending to a common log.
bool IsOwnLog(const OwnElement& own, const std::string& log) {
  return std::ranges::contains(own.job().array().empty()
                                   ? own.element().Logs("")
                                   : own.element().OwnLogs(),
                               log);
}

// A rehearsal has a report instead.
bool TellsOfSaves(OwnElement& own) {
  const auto& logs = own.state().logs();
  return own.job().rehearsal() == 0 && !logs.empty() &&
         IsOwnLog(own, *logs.rbegin());
}

void TellOnNewLine(OwnElement& own, const std::string& lines) {
  const std::string text =
      (EndOfLog(*own.state().logs().rbegin()) == LogEnd::kBetweenLines ? ""
                                                                       : "\n") +
      lines;
  (void)WriteAll(STDERR_FILENO, text.data(), text.size());
}

std::string TimeOfDay() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  ::localtime_r(&now, &parts);
  return fmt::format("{:%F %T}", parts);
}

Status OpenLogs(OwnElement& own) {
  const std::string host = ShortHostName();
  const Words logs = own.element().Logs(host);
  own.state().mutable_logs()->Assign(logs.begin(), logs.end());
  for (const auto& [fd, log] :
       {std::pair(STDOUT_FILENO, logs.front()), {STDERR_FILENO, logs.back()}}) {
    std::error_code ignored;
    std::filesystem::create_directories(DirectoryOf(log), ignored);
    SSI_ASSIGN(const UniqueFd file,
               Open(log, O_WRONLY | O_CREAT | O_APPEND, 0666));
    ::dup2(file.get(), fd);
  }
  SSI_ASSIGN(const UniqueFd input, Open(own.element().Input(host), O_RDONLY));
  ::dup2(input.get(), STDIN_FILENO);
  return {};
}

}  // namespace

bool OpensOwnLogs(const OwnElement& own) {
  return own.generation() > 0 || own.job().slurm().runner_opens_logs();
}

Status AdoptLogs(OwnElement& own) {
  ElementRecord& state = own.state();
  if (OpensOwnLogs(own)) {
    SSI_TRY(OpenLogs(own));
  } else if (state.logs().empty() &&
             !TargetOf("/proc/self/fd/1").starts_with('/')) {
    // Slurm relays the output through a pipe.
    const Words logs = own.element().Logs(ShortHostName());
    state.mutable_logs()->Assign(logs.begin(), logs.end());
  } else if (state.logs().empty()) {
    state.add_logs(TargetOf("/proc/self/fd/1"));
    if (const std::string error = TargetOf("/proc/self/fd/2");
        error != state.logs(0)) {
      state.add_logs(error);
    }
  }
  for (int i = 0; i < state.log_sizes_size(); ++i) {
    if (IsOwnLog(own, state.logs(i))) {
      *state.mutable_untold() +=
          RemoveRemarks(state.logs(i), state.log_sizes(i));
    }
  }
  state.clear_log_sizes();
  return {};
}

// Slurm has opened the log for appending, so only a write has moved its offset.
bool MustEmptyLogs(OwnElement& own) {
  constexpr Nanos kJustNow = std::chrono::seconds(10);
  const std::string& log = own.state().logs(0);
  const bool is_new =
      std::ranges::contains(own.element().OwnLogs(), log) ||
      SystemClock().Real() - Nanos(checkpoint::BirthTime(log)) < kJustNow;
  const bool has_only_prolog = own.task().starts() <= 1 && is_new &&
                               ::lseek(STDOUT_FILENO, 0, SEEK_CUR) > 0;
  return !own.job().appends() && !has_only_prolog;
}

void TellOfSave(OwnElement& own) {
  for (const std::string& log : own.state().logs()) {
    own.state().add_log_sizes(tasks::CurrentSizeOf(log));
  }
  if (TellsOfSaves(own) && own.task().takes_checkpoints()) {
    TellOnNewLine(
        own, fmt::format("{}{}, after {} of run time; the job goes on in its "
                         "next allocation\n",
                         kSavedLine, TimeOfDay(),
                         FormatDuration(InNanos(own.state().used_seconds()))));
  }
}

std::string ResumeNotice(OwnElement& own) {
  const double saved_at = own.task().checkpointed_at();
  return !TellsOfSaves(own) || saved_at == 0
             ? ""
             : fmt::format(
                   "{}ssibatch: resumed at {} on {}, after a wait of {} since "
                   "it was saved\n",
                   own.state().untold(), TimeOfDay(), ShortHostName(),
                   FormatDuration(std::max(
                       SystemClock().Real() - InNanos(saved_at), Nanos(0))));
}

void TellTheUntold(OwnElement& own) {
  if (!own.state().untold().empty()) {
    TellOnNewLine(own, std::exchange(*own.state().mutable_untold(), ""));
  }
}

void TellInLog(const std::string& text) {
  const std::string line = fmt::format("ssibatch: {}\n", text);
  (void)WriteAll(STDERR_FILENO, line.data(), line.size());
}

void TellOfNewJob(const std::string& id) {
  TellInLog("Slurm cannot requeue this job, so it goes on as job " + id);
}

}  // namespace ssi::queue
