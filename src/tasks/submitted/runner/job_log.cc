#include "tasks/submitted/runner/job_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/files.h"
#include "base/path_names.h"
#include "base/strings.h"
#include "base/unique_fd.h"
#include "checkpoint/files/find_files.h"
#include "fs/shared/file_stat.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

namespace {

// "slurmstepd: error: *** JOB 5 ON b CANCELLED AT ... DUE TO JOB REQUEUE ***"
bool IsRemarkOfSlurm(const std::string& line) {
  return line.contains("error: *** JOB ") && line.ends_with(" ***");
}

void RemoveRemarks(const std::string& log, std::uint64_t size) {
  std::array<char, 4096> tail{};
  const auto file = Open(log, O_RDWR | O_NONBLOCK);
  const ssize_t count = file ? ::pread(file->get(), tail.data(), tail.size(),
                                       static_cast<off_t>(size))
                             : 0;
  if (count > 0 && count < std::ssize(tail) &&
      std::ranges::all_of(
          SplitAt({tail.data(), static_cast<std::size_t>(count)}, '\n'),
          IsRemarkOfSlurm)) {
    (void)!::ftruncate(file->get(), static_cast<off_t>(size));
  }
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
  // Another element may be appending to a common log.
  const Words unshared = own.job().array().empty() ? own.element().Logs("")
                                                   : own.element().OwnLogs();
  for (int i = 0; i < state.log_sizes_size(); ++i) {
    if (std::ranges::contains(unshared, state.logs(i))) {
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

void NoteLogSizes(OwnElement& own) {
  for (const std::string& log : own.state().logs()) {
    own.state().add_log_sizes(tasks::CurrentSizeOf(log));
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
