#include "checkpoint/objects/system_v.h"

#include <sys/sem.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <iterator>
#include <map>
#include <sstream>
#include <thread>

#include "base/files.h"
#include "checkpoint/objects/job_fds.h"
#include "checkpoint/space/fork_into.h"
#include "process/memory/vmas.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/thread_call.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

// A line of a table in /proc/sysvipc, by column heading.
using IpcRow = std::map<std::string, std::int64_t>;

enum class IpcUser { kJob, kOthers, kNobody };

IpcUser UserOfQueue(IpcRow& row) {
  if (row["lspid"] != 0 || row["lrpid"] != 0) {
    return IpcUser::kJob;
  }
  return row["stime"] == 0 ? IpcUser::kNobody : IpcUser::kOthers;
}

IpcUser UserOfSemaphores(IpcRow& row) {
  const auto id = static_cast<int>(row["semid"]);
  IpcUser user = row["otime"] == 0 ? IpcUser::kNobody : IpcUser::kOthers;
  for (int i = 0; i < row["nsems"]; ++i) {
    if (::semctl(id, i, GETPID) > 0) {
      return IpcUser::kJob;
    }
    // A waiter in the job is found by its system call.
    if (::semctl(id, i, GETVAL) != 0 || ::semctl(id, i, GETNCNT) != 0) {
      user = IpcUser::kOthers;
    }
  }
  return user;
}

IpcUser UserOfSegment(IpcRow& row) {
  return row["cpid"] != 0 || row["lpid"] != 0 ? IpcUser::kJob
                                              : IpcUser::kOthers;
}

struct IpcKind {
  const char* table;
  const char* id_column;
  const char* words;
  char option;  // of ipcrm(1)
  IpcUser (*user_of)(IpcRow&);
};
constexpr std::array kIpcKinds = {
    IpcKind{"msg", "msqid", "message queue", 'q', UserOfQueue},
    IpcKind{"sem", "semid", "semaphore set", 's', UserOfSemaphores},
};
constexpr IpcKind kSegments{"shm", "shmid", "shared memory segment", 'm',
                            UserOfSegment};

// A kernel without System V IPC has no such table.
std::vector<IpcRow> ReadIpcTable(const IpcKind& kind) {
  std::istringstream lines(
      ReadFile(fmt::format("/proc/sysvipc/{}", kind.table)).value_or(""));
  std::string headings;
  std::getline(lines, headings);
  std::vector<IpcRow> rows;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream names(headings);
    std::istringstream values(line);
    IpcRow& row = rows.emplace_back();
    for (std::string name; names >> name;) {
      values >> row[name];
    }
  }
  return rows;
}

std::string EnvironmentEntryOf(const IpcKind& kind, IpcRow& row) {
  return fmt::format("{}={}", kind.id_column, row[kind.id_column]);
}

bool IsCreatedByThisUser(IpcRow& row) {
  return row["cuid"] == ::geteuid();
}

// A program usually uses an object just after it has created it. Waits for
// that, unless the object is old already.
IpcUser AwaitFirstUser(const IpcKind& kind, IpcRow row) {
  constexpr std::time_t kMaxAgeSeconds = 3;
  const std::int64_t id = row[kind.id_column];
  const std::time_t created = row["ctime"];
  while (std::abs(std::time(nullptr) - created) < kMaxAgeSeconds) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    std::vector<IpcRow> rows = ReadIpcTable(kind);
    const auto now = std::ranges::find(
        rows, id, [&kind](IpcRow& one) { return one[kind.id_column]; });
    const IpcUser user =
        now == rows.end() ? IpcUser::kOthers : kind.user_of(*now);
    if (user != IpcUser::kNobody) {
      return user;
    }
  }
  return IpcUser::kNobody;
}

// A thread that waits for an object is not its last user yet.
Status CheckNoneWaitsForIpc(std::span<const HostPid> processes) {
  for (const HostPid pid : processes) {
    for (const HostPid thread :
         ThreadsOf(pid).value_or(std::vector<HostPid>())) {
      const auto call = ReadThreadCall(thread);
      if (call &&
          (call->number == SYS_msgrcv || call->number == SYS_msgsnd ||
           call->number == SYS_semop || call->number == SYS_semtimedop)) {
        return RefuseProcess(pid,
                             "waits for a System V message queue or semaphore, "
                             "which cannot be saved");
      }
    }
  }
  return {};
}

}  // namespace

std::vector<std::string> ListSystemVObjects() {
  std::vector<std::string> entries;
  for (const IpcKind& kind : kIpcKinds) {
    for (IpcRow& row : ReadIpcTable(kind)) {
      if (IsCreatedByThisUser(row)) {
        entries.push_back(EnvironmentEntryOf(kind, row));
      }
    }
  }
  return entries;
}

std::set<int> SegmentsOfJob(std::span<const HostPid> processes) {
  std::set<int> ids;
  std::vector<IpcRow> rows = ReadIpcTable(kSegments);
  for (IpcRow& row : rows) {
    if (kSegments.user_of(row) == IpcUser::kJob) {
      ids.insert(static_cast<int>(row[kSegments.id_column]));
    }
  }
  for (const HostPid pid :
       processes.first(ids.size() < rows.size() ? processes.size() : 0)) {
    for (const Vma& area : ReadVmaRanges(pid).value_or(std::vector<Vma>())) {
      if (area.name.starts_with("/SYSV")) {
        ids.insert(static_cast<int>(area.inode));
      }
    }
  }
  return ids;
}

Status CheckUsesNoSystemV(std::span<const HostPid> processes) {
  const std::string older = ReadProc(kInit, "environ").value_or("");
  for (const IpcKind& kind : kIpcKinds) {
    for (IpcRow& row : ReadIpcTable(kind)) {
      IpcUser user = kind.user_of(row);
      if (user == IpcUser::kNobody) {
        const bool is_new =
            IsCreatedByThisUser(row) &&
            !older.contains(EnvironmentEntryOf(kind, row) + '\0');
        user = is_new ? AwaitFirstUser(kind, row) : IpcUser::kOthers;
      }
      if (user == IpcUser::kJob) {
        return Fail(ErrorCode::kUnsupported,
                    "the job uses the System V {} {}, which cannot be saved",
                    kind.words, row[kind.id_column]);
      }
      if (user == IpcUser::kNobody) {
        return Fail(ErrorCode::kUnsupported,
                    "the job may have created the System V {0} {1}, which "
                    "cannot be saved; "
                    "if another program has left it behind, remove it with "
                    "`ipcrm -{2} {1}`",
                    kind.words, row[kind.id_column], kind.option);
      }
    }
  }
  return CheckNoneWaitsForIpc(processes);
}

}  // namespace ssi::checkpoint
