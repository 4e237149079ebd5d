// The directory that a pool shares with its workers: the cluster key, home's
// addresses, the job script and the jobs' logs. Access may block on a file
// server, so PoolRunner uses a thread.
#ifndef SSI_SLURM_WORKERS_WORKER_DIRECTORY_H_
#define SSI_SLURM_WORKERS_WORKER_DIRECTORY_H_

#include <set>
#include <string>

#include "base/result.h"
#include "slurm/workers/pool.pb.h"

namespace ssi::workers {

// The contents of the files with which a worker joins.
struct Invitation {
  std::string key;
  std::string home;  // the node's name, then one HOST:PORT on each line
};

inline std::string WorkerDirectory(const PoolRecord& pool) {
  return pool.settings().directory() + "/" + pool.tag();
}
inline std::string ScriptPath(const std::string& directory) {
  return directory + "/job.sh";
}
inline std::string LogPath(const std::string& directory,
                           const std::string& job) {
  return directory + "/logs/" + job + ".log";
}

// Creates the files that are missing or out of date.
Status PrepareWorkerDirectory(const std::string& directory,
                              const Settings& settings,
                              const Invitation& invitation);
// Deletes only ssi's own files.
void RemoveWorkerDirectory(const std::string& directory);

// Returns a clause with the end of the job's log, or with a remedy if it has
// none.
std::string QuoteLog(const std::string& directory, const std::string& job);
bool LogTellsOfMemoryKill(const std::string& directory, const std::string& job);
// Keeps the logs of the jobs in `live`, and the newest `keep` of the others.
void PruneLogs(const std::string& directory, const std::set<std::string>& live,
               std::size_t keep);

}  // namespace ssi::workers

#endif  // SSI_SLURM_WORKERS_WORKER_DIRECTORY_H_
