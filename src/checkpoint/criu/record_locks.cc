#include "checkpoint/criu/record_locks.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <map>
#include <vector>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/processes/held_process.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

Status RetakeRecordLock(HeldProcess& process, const criu::FileLock& saved) {
  struct flock lock{};
  lock.l_type = static_cast<short>(saved.type());
  lock.l_start = saved.start();
  lock.l_len = saved.length();
  SSI_ASSIGN(const RemoteAddr placed,
             process.Place(std::as_bytes(std::span(&lock, 1))));
  SSI_ASSIGN(
      const std::int64_t result,
      process.calls().Call(SYS_fcntl, {static_cast<std::uint64_t>(saved.fd()),
                                       F_SETLK, Raw(placed)}));
  return result == 0 ? Status()
                     : Fail(ErrorCode::kRetry,
                            "another program has taken the lock on {}",
                            TargetOf(FdPath(HostPid{saved.pid()}, saved.fd())));
}

}  // namespace

Status RetakeRecordLocks(const std::string& images) {
  constexpr unsigned kPosixLock = 1;
  const std::string path = images + "/filelocks.img";
  if (::access(path.c_str(), F_OK) != 0) {
    return {};
  }
  SSI_ASSIGN(const auto image, ReadImage<criu::FileLock>(path));
  std::map<HostPid, std::vector<criu::FileLock>> locks;
  for (const criu::FileLock& lock : image.entries) {
    if ((lock.kind() & kPosixLock) != 0) {
      locks[HostPid{lock.pid()}].push_back(lock);
    }
  }
  for (const auto& [pid, its_locks] : locks) {
    SSI_ASSIGN(const auto process, HeldProcess::Hold(pid));
    for (const criu::FileLock& lock : its_locks) {
      SSI_TRY(RetakeRecordLock(*process, lock));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
