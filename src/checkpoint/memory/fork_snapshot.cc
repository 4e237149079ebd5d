#include "checkpoint/memory/fork_snapshot.h"

#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/files.h"
#include "checkpoint/processes/held_process.h"
#include "checkpoint/space/fork_into.h"
#include "process/kernel.h"
#include "process/memory/page_scan.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"

extern "C" {
extern const std::byte ssi_snapshot_code[];      // NOLINT: assembler names
extern const std::byte ssi_snapshot_report[];    // NOLINT
extern const std::byte ssi_snapshot_code_end[];  // NOLINT
}

namespace ssi::checkpoint {

namespace {

// Located at the end of the injected code.
struct Report {
  std::int32_t reader = 0;  // the pid that may read the snapshot
  std::int32_t pid = 0;     // of the snapshot, or -errno
  std::int32_t ready = 0;
};

// While in scope, orphans are reparented to the namespace's init, which reaps
// them, and not to this process, which would mistake them for part of the job.
class OrphansForInit {
 public:
  OrphansForInit() {
    ::prctl(PR_GET_CHILD_SUBREAPER, &mine_);
    ::prctl(PR_SET_CHILD_SUBREAPER, 0);
  }
  ~OrphansForInit() { ::prctl(PR_SET_CHILD_SUBREAPER, mine_); }
  OrphansForInit(const OrphansForInit&) = delete;
  OrphansForInit& operator=(const OrphansForInit&) = delete;
  OrphansForInit(OrphansForInit&&) = delete;
  OrphansForInit& operator=(OrphansForInit&&) = delete;

 private:
  int mine_ = 0;
};

// Runs the injected code at `code` and returns the snapshot's pid.
Result<HostPid> Fork(HostPid process, HeldProcess& held, RemoteAddr code) {
  const RemoteAddr report_at =
      code +
      static_cast<std::uint64_t>(ssi_snapshot_report - ssi_snapshot_code);
  SSI_TRY(WriteMemory(process, code,
                      {static_cast<const std::byte*>(ssi_snapshot_code),
                       ssi_snapshot_code_end}));
  SSI_TRY(WriteObject(process, report_at, Report{::getpid()}));
  const OrphansForInit orphans;
  // Without an exit signal, the child is invisible to a plain wait(2).
  SSI_ASSIGN(std::uint64_t child,
             held.MustCallAt(code, "clone", SYS_clone,
                             {CLONE_VM | CLONE_VFORK | CLONE_FILES | CLONE_FS |
                              CLONE_UNTRACED}));
  SSI_TRY(held.calls().MustCall("wait4", SYS_wait4, {child, 0, __WALL}));
  SSI_ASSIGN(auto report, ReadObject<Report>(process, report_at));
  if (report.pid < 0) {
    return FailErrno(-report.pid, "snapshot process {}", Raw(process));
  }
  if (report.ready != 1) {
    ::kill(report.pid, SIGKILL);
    return Fail(ErrorCode::kSystem, "the snapshot of process {} is not ready",
                Raw(process));
  }
  return HostPid{report.pid};
}

}  // namespace

Result<ForkSnapshot> ForkSnapshot::Of(HostPid process) {
  SSI_ASSIGN(auto held, HeldProcess::Hold(process));
  SSI_ASSIGN(RemoteAddr code, held->Map(RemoteAddr{0}, kPageSize,
                                        PROT_READ | PROT_WRITE | PROT_EXEC,
                                        MAP_SHARED | MAP_ANONYMOUS, -1, 0));
  auto pid = Fork(process, *held, code);
  auto unmapped =
      held->calls().MustCall("munmap", SYS_munmap, {Raw(code), kPageSize});
  if (!pid) {
    return std::unexpected(pid.error());
  }
  SSI_ASSIGN(auto handle, ProcessHandle::Open(Raw(*pid)));
  SSI_ASSIGN(MemoryFile memory, MemoryFile::Open(*pid));
  ForkSnapshot snapshot(*pid, std::move(handle), std::move(memory));
  SSI_TRY(unmapped);
  SSI_TRY(WriteProcFile(ProcPath(*pid, "oom_score_adj"), "1000"));
  // A process of the job may itself be a subreaper.
  if (ParentOf(*pid) != Raw(kInit)) {
    return Fail(ErrorCode::kUnsupported,
                "a process of the job is a child subreaper");
  }
  return snapshot;
}

ForkSnapshot::~ForkSnapshot() {
  (void)process_.Kill();
  (void)process_.AwaitExit();
}

Status ForkSnapshot::CheckAlive() const {
  return process_.HasExited()
             ? Fail(ErrorCode::kRetry,
                    "memory is short: a process snapshot was killed while the "
                    "checkpoint was being written")
             : Status();
}

Result<std::vector<MemoryRun>> ForkSnapshot::ContentsOf(
    const std::vector<Vma>& areas) const {
  ScannedPages pages;
  auto scan = [&]() -> Status {
    SSI_ASSIGN(auto scanner, PageScanner::Open(pid_));
    for (const auto& area : areas) {
      SSI_TRY(scanner.Scan(area, pages));
    }
    return {};
  };
  const Status scanned = scan();
  SSI_TRY(CheckAlive());
  SSI_TRY(scanned);
  return std::move(pages.contents);
}

bool ForkSnapshot::HasContents(std::uint64_t address) const {
  Vma page;
  page.start = address;
  page.end = address + kPageSize;
  auto contents = ContentsOf({page});
  return contents && !contents->empty();
}

// Not process_vm_readv(2): it pins the pages, and since Linux 5.19 that copies
// each one that is still shared with the job.
Status ForkSnapshot::Read(std::uint64_t address,
                          std::span<std::byte> out) const {
  auto read = memory_.Read(RemoteAddr{address}, out);
  SSI_TRY(CheckAlive());
  return read;
}

}  // namespace ssi::checkpoint
