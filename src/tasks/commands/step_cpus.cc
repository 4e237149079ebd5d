#include "tasks/commands/step_cpus.h"

#include <fcntl.h>
#include <unistd.h>

#include <thread>

#include "fs/shared/file_stat.h"

namespace ssi::tasks {

namespace {

// A length of 0 means all further bytes.
bool LockBytes(const UniqueFd& file, int command, short type, off_t start,
               off_t length) {
  const struct flock lock { type, SEEK_SET, start, length, 0 };
  return ::fcntl(file.get(), command, &lock) == 0;
}

}  // namespace

Result<StepCpus> AwaitStepCpus(const std::string& path, unsigned wanted,
                               unsigned total) {
  using namespace std::chrono_literals;
  SSI_ASSIGN(UniqueFd file, Open(path, O_RDWR | O_CREAT, 0600));
  // Scripts start hundreds of steps at once, and each lock is traced.
  for (auto pause = 20ms;; pause = std::min(pause + pause / 4, 5000ms)) {
    if (!LockBytes(file, F_SETLKW, F_WRLCK, 0, 1)) {
      return FailErrno(errno, "lock {}", path);
    }
    unsigned held = 0;
    for (unsigned cpu = 1; cpu <= total && held < wanted; ++cpu) {
      held += LockBytes(file, F_SETLK, F_WRLCK, cpu, 1) ? 1U : 0U;
    }
    if (held == wanted) {
      break;
    }
    LockBytes(file, F_SETLK, F_UNLCK, 0, 0);
    std::this_thread::sleep_for(pause);
  }
  SSI_ASSIGN(const FileStat info, StatFile(file.get()));
  if (::ftruncate(file.get(), static_cast<off_t>(info.size + 1)) != 0) {
    return FailErrno(errno, "write {}", path);
  }
  LockBytes(file, F_SETLK, F_UNLCK, 0, 1);
  return StepCpus{std::move(file), static_cast<unsigned>(info.size)};
}

}  // namespace ssi::tasks
