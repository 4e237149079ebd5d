#include "tasks/job/site_scratch.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/clock.h"
#include "base/file_system_types.h"
#include "base/path_names.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/local_files.h"
#include "fs/shared/file_stat.h"
#include "tasks/job/variables.h"
#include "tasks/relay/private_directories.h"

namespace ssi::tasks {

namespace {

// Some sites mount a directory for each job under one fixed name.
constexpr std::array kLocalScratchVariables = {
    "SLURM_TMPDIR",  "SLURM_SCRATCH", "LOCAL_SCRATCH", "LOCALSCRATCH",
    "L_SCRATCH_JOB", "PBS_JOBFS",     "SNIC_TMP",      "TMPDIR",
    "TMP",           "TEMP"};

constexpr std::array kScratchParents = {
    "/lscratch", "/localscratch",  "/local", "/local/scratch",
    "/scratch",  "/scratch/local", "/tmp",   "/dev/shm"};

bool IsWritableDirectory(const std::string& path) {
  return path.starts_with('/') && ::access((path + "/.").c_str(), W_OK) == 0;
}

// A permanent directory can have the id by chance, as /scratch/user12. It is
// older, or has files.
bool IsRecent(const std::string& path, const WorkerJob& worker) {
  constexpr Nanos kLongestProlog = std::chrono::hours(1);
  constexpr std::size_t kUnmistakableDigits = 6;
  std::error_code unused;
  const std::int64_t birth = checkpoint::BirthTime(path);
  return birth != 0 ? birth > worker.started_at - kLongestProlog.count()
                    : worker.id.size() >= kUnmistakableDigits ||
                          !checkpoint::IsOnNetworkFileSystem(path) ||
                          std::filesystem::is_empty(path, unused);
}

// The user's own results may be in a directory with a job's id too.
bool WasMadeByProlog(const std::string& path, const WorkerJob& worker) {
  if (!IsWritableDirectory(path) || !IsRecent(path, worker)) {
    return false;
  }
  const std::int64_t birth = checkpoint::BirthTime(path);
  return birth == 0 || checkpoint::IsOnNetworkFileSystem(
                           path)  // it has its own clock
             ? ::access(DirectoryOf(path).c_str(), W_OK) != 0
             : birth <= worker.started_at;
}

}  // namespace

SiteScratch FindSiteScratch(const WorkerJob& worker, const std::string& user) {
  SiteScratch scratch;
  std::error_code unused;
  const std::string working_directory = std::filesystem::current_path(unused);
  for (const std::string& variable : worker.site) {
    const std::string name = NameOfVariable(variable);
    const std::string path = variable.substr(variable.find('=') + 1);
    if (name.starts_with("SSI_") || name.starts_with("PBS_O_") ||
        name == "SLURM_SUBMIT_DIR" || name == "XDG_RUNTIME_DIR" ||
        path == "/tmp" || path == "/var/tmp" || path == "/dev/shm") {
      continue;
    }
    const bool has_id = HasJobId(path, worker.id) && IsRecent(path, worker);
    if ((has_id || (std::ranges::contains(kLocalScratchVariables, name) &&
                    !checkpoint::IsOnNetworkFileSystem(path))) &&
        IsWritableDirectory(path) && !IsInOrBelow(working_directory, path)) {
      scratch.by_variable[name] = path;
    }
  }
  std::set<std::string> usual;
  for (const char* parent : kScratchParents) {
    for (const std::string& prefix :
         {std::string(), std::string("job_"), user + "/", user + "/job_"}) {
      usual.insert(fmt::format("{}/{}{}", parent, prefix, worker.id));
    }
  }
  AddSpelledOutScratch(worker, usual, scratch);
  return scratch;
}

void AddSpelledOutScratch(const WorkerJob& worker,
                          const std::set<std::string>& paths,
                          SiteScratch& scratch) {
  for (std::string path : paths) {
    if (!path.starts_with('/') || !HasJobId(path, worker.id)) {
      continue;
    }
    path = std::filesystem::path(path).lexically_normal();
    for (; HasJobId(path, worker.id); path.erase(path.rfind('/'))) {
      const bool has_variable = std::ranges::any_of(
          scratch.by_variable,
          [&path](const auto& entry) { return entry.second == path; });
      if (HasJobId(path.substr(path.rfind('/')), worker.id) &&
          (has_variable || WasMadeByProlog(path, worker))) {
        scratch.by_job_id.insert(path);
        break;
      }
    }
  }
}

std::vector<std::string> LocalPathsWithId(const std::set<std::string>& paths,
                                          const std::string& id) {
  std::vector<std::string> found;
  for (const std::string& word : paths) {
    const std::filesystem::path path =
        word.substr(0, word.find('/', word.find(id)));
    if (!path.is_absolute() || !HasJobId(path, id) ||
        path.native().find_first_of("$*? ") != std::string::npos) {
      continue;
    }
    std::error_code error;
    const auto parent =
        std::filesystem::weakly_canonical(path.parent_path(), error);
    if (!error &&
        checkpoint::IsOnOtherLocalDisk(checkpoint::ExistingPartOf(parent))) {
      found.push_back(parent / path.filename());
    }
  }
  return found;
}

// A parallel file system comes second, since it is slow for small files.
std::string ChooseStorage(const SiteScratch& scratch) {
  std::set<std::string> paths = scratch.by_job_id;
  for (const auto& [name, path] : scratch.by_variable) {
    paths.insert(path);
  }
  std::tuple<bool, std::uint64_t, std::string> best;
  for (const std::string& path : paths) {
    struct statfs system{};
    if (::statfs(path.c_str(), &system) == 0 &&
        !IsInOrBelow(path, "/dev/shm") &&
        !FindFileSystemType(system).Has(FileSystemType::kCloseToOpen)) {
      best = std::max(
          best,
          {!checkpoint::IsOnNetworkFileSystem(path),
           system.f_blocks * static_cast<std::uint64_t>(system.f_bsize), path});
    }
  }
  return std::get<std::string>(best);
}

// A path below /var/tmp needs no mount, and is valid on any later node.
std::string PrivateScratchPath(const SiteScratch& scratch,
                               const std::string& path, const WorkerJob& worker,
                               const std::string& id) {
  const bool keeps_place =
      IsInOrBelow(path, "/dev/shm") ||
      std::ranges::any_of(scratch.by_job_id,
                          [&path](const std::string& mounted) {
                            return IsInOrBelow(path, mounted);
                          });
  return (keeps_place ? "" : kMovedScratch) + ReplaceJobId(path, worker.id, id);
}

}  // namespace ssi::tasks
