#include "job/relay/lock_checkpoints.h"

#include "base/this_machine.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/store/layout.h"
#include "job/front/front.h"

namespace ssi {
namespace {

// Warns if the lock cannot rule out a second instance of the job.
void WarnAboutLock(const checkpoint::JobLock& copy,
                   const std::string& directory, const UniqueFd& front) {
  if (!copy.is_locked()) {
    PrintViaFront(
        front, fmt::format(
                   "ssirun: the file system of {} does not support locks: make "
                   "sure that this job is not running on another machine\n",
                   directory));
  }
  if (copy.before() && copy.before()->node != HostName()) {
    PrintViaFront(front,
                  fmt::format("ssirun: the job last ran on {}, which has not "
                              "recorded its exit{}\n",
                              copy.before()->node,
                              copy.is_locked() ? "; its lock is free" : ""));
  }
}

}  // namespace

Result<std::optional<checkpoint::JobLock>> LockCheckpoints(
    CheckpointOptions& wanted, const UniqueFd& front) {
  std::string& directory = wanted.directory;
  if (directory.empty()) {
    return std::nullopt;
  }
  std::vector<std::string> written = wanted.save;
  written.emplace_back(".");
  directory = wanted.restart ? checkpoint::FindStore(directory)
                             : checkpoint::ChooseStore(directory, written);
  SSI_ASSIGN(auto lock, wanted.restart ? LockForRestart(directory)
                                       : LockForNewJob(directory));
  WarnAboutLock(lock, directory, front);
  return std::optional(std::move(lock));
}

}  // namespace ssi
