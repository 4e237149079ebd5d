#include "node/allocation/slurm_job_query.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/spawn.h"

namespace ssi {

namespace {

// The user's SQUEUE_* variables could hide the job.
std::vector<std::string> EnvironmentOfSqueue() {
  std::vector<std::string> entries = {"SLURM_TIME_FORMAT=%s"};
  for (char** at = environ; *at != nullptr; ++at) {
    const std::string_view entry = *at;
    if (!entry.starts_with("SQUEUE_") &&
        !entry.starts_with("SLURM_TIME_FORMAT=")) {
      entries.emplace_back(entry);
    }
  }
  return entries;
}

SlurmJobStatus::State SlurmJobStateOf(const std::string& name) {
  using enum SlurmJobStatus::State;
  if (name == "SUSPENDED" || name == "STOPPED") {
    return kSuspended;
  }
  return name == "RUNNING" || name == "CONFIGURING" || name == "RESIZING" ||
                 name == "SIGNALING"
             ? kRunning
             : kOver;
}

}  // namespace

Result<SlurmJobStatus> ParseSlurmJobStatus(const std::string& text,
                                           const std::string& job) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::string end;
    std::string state;
    std::string id;
    std::istringstream(line) >> end >> state >> id;
    if (id != job) {
      continue;  // another element of its array, or a warning
    }
    if (const auto seconds = ParseNumber<std::uint32_t>(end)) {
      return SlurmJobStatus{SlurmJobStateOf(state),
                            std::chrono::seconds(*seconds)};
    }
    if (end == "NONE" || end == "N/A" || end == "Unknown") {
      return SlurmJobStatus{SlurmJobStateOf(state)};
    }
  }
  if (text.contains("Invalid job id")) {
    return SlurmJobStatus();
  }
  return Fail(ErrorCode::kSystem, "squeue answers \"{}\"",
              text.substr(0, text.find('\n')));
}

Status SlurmJobQuery::SpawnSqueue(const std::string& job) {
  if (!ParseNumber<std::uint32_t>(job)) {
    return Fail(ErrorCode::kInvalid, "{} is not the id of a Slurm job", job);
  }
  SSI_ASSIGN(const UniqueFd null, Open("/dev/null", O_RDONLY));
  SSI_ASSIGN(output_, MakeMemFd("squeue"));
  const auto environment = EnvironmentOfSqueue();
  SSI_ASSIGN(const pid_t pid,
             Spawn({"squeue", "-h", "-t", "all", "-j", job, "-o", "%e %T %A"},
                   {.streams = {null.get(), output_.get(), output_.get()},
                    .environment = ArgumentsOf(environment).data()}));
  SSI_ASSIGN(process_, ProcessHandle::Open(pid));
  return {};
}

void SlurmJobQuery::Start(const std::string& job, OnStatus on_status) {
  Cancel();
  on_status_ = std::move(on_status);
  if (const Status spawned = SpawnSqueue(job); !spawned) {
    Finish(std::unexpected(spawned.error()));
    return;
  }
  exit_.emplace(loop_, process_, [this, job] {
    std::string text(std::size_t{1} << 20, '\0');
    const ssize_t size = ::pread(output_.get(), text.data(), text.size(), 0);
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    Finish(ParseSlurmJobStatus(text, job));
  });
  limit_.Start(std::chrono::seconds(45), [this] {
    Finish(Fail(ErrorCode::kSystem, "squeue does not answer"));
  });
}

void SlurmJobQuery::Cancel() {
  limit_.Stop();
  exit_.reset();
  (void)std::exchange(process_, {}).Kill();
  output_.Reset();
}

void SlurmJobQuery::Finish(const Result<SlurmJobStatus>& status) {
  Cancel();
  std::exchange(on_status_, {})(status);
}

}  // namespace ssi
