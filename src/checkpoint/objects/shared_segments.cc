#include "checkpoint/objects/shared_segments.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/syscall.h>

#include "checkpoint/objects/job_fds.h"
#include "checkpoint/objects/system_v.h"
#include "checkpoint/processes/held_process.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

Result<std::shared_ptr<void>> HoldSegment(int id, int flags) {
  void* memory = ::shmat(id, nullptr, flags);
  if (memory == MAP_FAILED) {
    return FailErrno(errno, "attach the System V segment {}", id);
  }
  return std::shared_ptr<void>(memory, ::shmdt);
}

std::string SegmentFile(const std::string& images, int id) {
  return fmt::format("{}/segment-{}", images, id);
}

Result<SharedSegment> DescribeSegment(int id,
                                      const std::vector<ProcessFacts>& job) {
  shmid_ds info{};
  if (::shmctl(id, IPC_STAT, &info) != 0) {
    return FailErrno(errno, "examine the System V segment {}", id);
  }
  SharedSegment segment;
  segment.set_id(id);
  segment.set_key(info.shm_perm.__key);
  segment.set_size(info.shm_segsz);
  segment.set_mode(info.shm_perm.mode);
  for (const ProcessFacts& process : job) {
    for (const Vma& area : process.areas) {
      if (!area.name.starts_with("/SYSV") ||
          std::cmp_not_equal(area.inode, id)) {
        continue;
      }
      if (area.offset != 0 || area.size() < segment.size()) {
        return RefuseProcess(process.pid,
                             "has split a System V shared memory segment, "
                             "which cannot be saved");
      }
      SharedSegment::Attachment& attachment = *segment.add_attachments();
      attachment.set_pid(Raw(process.pid));
      attachment.set_address(area.start);
      attachment.set_protection(area.prot);
    }
  }
  // The pids of outside processes read as 0.
  if (info.shm_cpid == 0 || (info.shm_lpid == 0 && info.shm_atime != 0) ||
      std::cmp_greater(info.shm_nattch, segment.attachments_size())) {
    return Fail(ErrorCode::kUnsupported,
                "the job shares the System V shared memory segment {} with "
                "another program, which cannot be saved",
                id);
  }
  return segment;
}

// Only root may choose an id, so this creates segments until it comes up. An id
// is a sequence number and an index. The kernel cycles through the indexes, as
// far as the number of segments warrants, and counts the rounds (ipc/util.c).
// So the last round's segments stay in `fillers`.
Status CreateWithId(const SharedSegment& segment,
                    std::vector<std::shared_ptr<void>>& fillers) {
  constexpr int kIndexBits = 15;
  const int flags = IPC_CREAT | IPC_EXCL | SHM_NORESERVE | 0600 |
                    static_cast<int>(segment.mode() & 0777);
  for (;;) {
    const int id = ::shmget(segment.key(), segment.size(), flags);
    if (id == segment.id()) {
      return {};
    }
    if (id < 0 || id > segment.id()) {
      return FailErrno(id < 0 ? errno : ERANGE,
                       "create the System V segment {} again", segment.id());
    }
    if (id >> kIndexBits == segment.id() >> kIndexBits) {
      SSI_ASSIGN(fillers.emplace_back(), HoldSegment(id, SHM_RDONLY));
    } else {
      fillers.clear();
    }
    ::shmctl(id, IPC_RMID, nullptr);
  }
}

}  // namespace

Status HeldSegments::Detach(std::span<const HostPid> processes,
                            const std::string& images, Manifest& manifest) {
  const auto ids = SegmentsOfJob(processes);
  if (ids.empty()) {
    return {};
  }
  SSI_ASSIGN(const auto job, ReadJobFacts(processes));
  for (const int id : ids) {
    SSI_ASSIGN(const SharedSegment segment, DescribeSegment(id, job));
    SSI_ASSIGN(held_.emplace_back(), HoldSegment(id, SHM_RDONLY));
    // A child of this process would count as an outside user.
    ::madvise(held_.back().get(), segment.size(), MADV_DONTFORK);
    SSI_ASSIGN(const UniqueFd file, Open(SegmentFile(images, id),
                                         O_WRONLY | O_CREAT | O_TRUNC, 0600));
    SSI_TRY(WriteAll(file.get(), held_.back().get(), segment.size()));
    SSI_TRY(FlushFile(file.get()));
    *manifest.add_segments() = segment;
    for (const auto& attachment : segment.attachments()) {
      SSI_ASSIGN(auto process, HeldProcess::Hold(HostPid{attachment.pid()}));
      SSI_TRY(process->Map(
          RemoteAddr{attachment.address()}, segment.size(), PROT_NONE,
          MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1, 0));
    }
  }
  return {};
}

Status HeldSegments::Recreate(const Manifest& manifest,
                              const std::string& images) {
  if (!manifest.segments().empty() && ::unshare(CLONE_NEWIPC) != 0) {
    return FailErrno(errno, "create an IPC namespace");
  }
  std::vector<std::shared_ptr<void>> fillers;
  for (const SharedSegment& segment : manifest.segments()) {
    SSI_TRY(CreateWithId(segment, fillers));
    SSI_ASSIGN(held_.emplace_back(), HoldSegment(segment.id(), 0));
    SSI_ASSIGN(const UniqueFd file,
               Open(SegmentFile(images, segment.id()), O_RDONLY));
    SSI_TRY(ReadAll(file.get(), held_.back().get(), segment.size()));
    if ((segment.mode() & SHM_DEST) != 0) {
      ::shmctl(segment.id(), IPC_RMID, nullptr);
    }
  }
  return {};
}

Status AttachSegments(const Manifest& manifest) {
  for (const SharedSegment& segment : manifest.segments()) {
    for (const auto& attachment : segment.attachments()) {
      SSI_ASSIGN(auto process, HeldProcess::Hold(HostPid{attachment.pid()}));
      SSI_TRY(process->calls().MustCall(
          "shmat", SYS_shmat,
          {static_cast<std::uint64_t>(segment.id()), attachment.address(),
           (segment.mode() & SHM_W) != 0
               ? SHM_REMAP
               : std::uint64_t{SHM_REMAP | SHM_RDONLY}}));
      SSI_TRY(process->calls().MustCall(
          "mprotect", SYS_mprotect,
          {attachment.address(), segment.size(), attachment.protection()}));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
