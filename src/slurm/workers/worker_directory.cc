#include "slurm/workers/worker_directory.h"

#include <unistd.h>

#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "slurm/workers/command.h"
#include "slurm/workers/job_script.h"

namespace ssi::workers {

namespace {

// Replacing a file needlessly could give its readers on NFS a stale handle.
Status UpdateFile(const std::string& path, const std::string& contents) {
  return ReadFile(path).value_or("") == contents
             ? Status()
             : WriteFileAtomically(path, contents, 0600);
}

}  // namespace

Status PrepareWorkerDirectory(const std::string& directory,
                              const Settings& settings,
                              const Invitation& invitation) {
  SSI_TRY(MakePrivateDir(directory));
  SSI_TRY(MakeMissingDirectories(directory + "/logs"));
  SSI_TRY(UpdateFile(directory + "/key", invitation.key));
  SSI_TRY(UpdateFile(directory + "/home", invitation.home));
  return UpdateFile(ScriptPath(directory), JobScript(settings, directory));
}

// Release 0.8.0 has left the file `queue`.
void RemoveWorkerDirectory(const std::string& directory) {
  PruneLogs(directory, {}, 0);
  std::error_code ignored;
  for (const auto& path :
       {directory + "/key", directory + "/home", ScriptPath(directory),
        directory + "/queue", directory + "/logs", directory}) {
    std::filesystem::remove(path, ignored);
  }
}

std::string QuoteLog(const std::string& directory, const std::string& job) {
  const std::string path = LogPath(directory, job);
  const auto text = ReadFile(path);
  return ValidUtf8(
      text ? fmt::format("{} ends with \"{}\"", path, QuoteOutput(*text))
           : fmt::format("it left no log in {}; if the compute nodes cannot "
                         "write there, repeat `ssictl workers add` with --dir "
                         "(see `ssictl workers check`)",
                         directory));
}

// The first is from OverMemoryKill, which leaves the job merely FAILED. The
// others are from cgroups, up to Slurm 22.05 and later.
bool LogTellsOfMemoryKill(const std::string& directory,
                          const std::string& job) {
  const std::string text = ReadFile(LogPath(directory, job)).value_or("");
  return text.contains("Exceeded job memory limit") ||
         text.contains("oom-kill event") || text.contains("oom_kill event");
}

void PruneLogs(const std::string& directory, const std::set<std::string>& live,
               std::size_t keep) {
  namespace fs = std::filesystem;
  std::set<std::pair<fs::file_time_type, std::string>> logs;
  std::error_code failed;
  for (fs::directory_iterator at(directory + "/logs", failed), end;
       !failed && at != end; at.increment(failed)) {
    if (at->path().extension() == ".log" && !live.contains(at->path().stem())) {
      logs.emplace(at->last_write_time(failed), at->path());
    }
  }
  for (; logs.size() > keep; logs.erase(logs.begin())) {
    ::unlink(logs.begin()->second.c_str());
  }
}

}  // namespace ssi::workers
