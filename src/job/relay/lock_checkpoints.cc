#include "job/relay/lock_checkpoints.h"

#include "base/text_format.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/store/layout.h"
#include "job/front/front.h"
#include "process/owner_lease.h"

namespace ssi {
namespace {

LeaseKeeper::Hooks LeaseMessages(const std::string& directory,
                                 const UniqueFd& front) {
  return {
      .on_wait =
          [&directory, &front](const std::string& /*owner*/) {
            PrintViaFront(
                front,
                fmt::format("ssirun: another machine has run the job of {}; "
                            "waiting up to {} to see whether it still does\n",
                            directory, FormatDuration(OwnerLease::kTime)));
          },
      .on_lost =
          [&directory, &front](const std::string& /*reason*/) {
            PrintViaFront(
                front,
                fmt::format(
                    "ssirun: the job of {} was restarted elsewhere while this "
                    "machine did not respond; this copy ends\n",
                    directory));
          },
      .fd = front.get()};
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
  const LeaseKeeper::Hooks hooks = LeaseMessages(directory, front);
  SSI_ASSIGN(auto lock, wanted.restart ? LockForRestart(directory, hooks)
                                       : LockForNewJob(directory, hooks));
  return std::optional(std::move(lock));
}

}  // namespace ssi
