#include "checkpoint/objects/event_fds.h"

#include <sys/eventfd.h>

#include <cerrno>
#include <limits>

#include "checkpoint/objects/replace_description.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/status_text.h"

namespace ssi::checkpoint {

namespace {

bool IsEventFd(const OpenFile& file) {
  return file.name == "anon_inode:[eventfd]";
}

// Before Linux 6.5 fdinfo omits the flag. A semaphore is then recognized by
// reading 1 from a counter of at least 2. The counter ends as it was.
Result<bool> ProbeSemaphore(const JobFd& fd, std::uint64_t counter) {
  SSI_ASSIGN(const UniqueFd event, DuplicateJobFd(fd.Location()));
  const std::uint64_t added = counter < 2 ? 2 - counter : 0;
  eventfd_t taken = 0;
  if (::eventfd_write(event.get(), added) != 0 ||
      ::eventfd_read(event.get(), &taken) != 0) {
    return FailErrno(errno, "examine an eventfd");
  }
  eventfd_t surplus = 0;
  if ((taken < added ? ::eventfd_read(event.get(), &surplus)
                     : ::eventfd_write(event.get(), taken - added)) != 0) {
    return FailErrno(errno, "reset an eventfd");
  }
  return taken == 1;
}

}  // namespace

Status SaveEventFds(const JobFds& fds, KernelObjects& objects) {
  for (const JobFd& fd : DistinctFds(fds, IsEventFd)) {
    const std::string info = FdInfo::Read(fd.pid, fd.file.fd).text;
    const std::uint64_t counter =
        StatusNumber(info, "eventfd-count", 16).value_or(0);
    const auto flag = StatusNumber(info, "eventfd-semaphore");
    SSI_ASSIGN(const bool is_semaphore,
               flag ? Result<bool>(*flag != 0) : ProbeSemaphore(fd, counter));
    if (is_semaphore || counter > std::numeric_limits<std::uint32_t>::max()) {
      EventFd& saved = *objects.add_event_fds();
      *saved.mutable_location() = fd.Location();
      saved.set_counter(counter);
      saved.set_is_semaphore(is_semaphore);
    }
  }
  return {};
}

Status RestoreEventFds(const JobFds& fds, const KernelObjects& objects) {
  for (const EventFd& saved : objects.event_fds()) {
    const UniqueFd event(
        ::eventfd(0, EFD_CLOEXEC | (saved.is_semaphore() ? EFD_SEMAPHORE : 0)));
    if (!event.valid() || ::eventfd_write(event.get(), saved.counter()) != 0) {
      return FailErrno(errno, "restore an eventfd");
    }
    SSI_TRY(ReplaceDescription(fds, saved.location(), event));
  }
  return {};
}

}  // namespace ssi::checkpoint
