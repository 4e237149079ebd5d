#include "deputy/stand_in/movable.h"

#include <fcntl.h>
#include <linux/kcmp.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <thread>

#include "base/files.h"
#include "base/unique_fd.h"
#include "deputy/stand_in/io_rings.h"
#include "deputy/stand_in/mpi_ranks.h"
#include "deputy/stand_in/yama.h"
#include "fs/mapped/file_view.h"
#include "fs/shared/file_stat.h"
#include "migration/limits.h"
#include "process/kernel.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi {

namespace {

bool HasEnded(std::string_view status) {
  auto state = StatusField(status, "State");
  return state.starts_with('Z') || state.starts_with('X');
}

// A process that took another id while away could not be reached any more.
bool CanTakeOtherIds(HostPid thread) {
  return ::geteuid() != 0 && IsInOtherNamespace(thread, "user") &&
         std::ranges::any_of(
             std::array{"uid_map", "gid_map"}, [thread](const char* name) {
               const std::string map = ReadProc(thread, name).value_or("");
               return !map.empty() && (!map.ends_with(" 1\n") ||
                                       std::ranges::count(map, '\n') > 1);
             });
}

// A remote node provides the supervisor's pids and clocks, also to children.
// The other namespaces are observed only through syscalls executed by the
// stand-in, which stays in them.
std::optional<std::string> WhyNamespacesForbid(HostPid thread) {
  for (const std::string kind : {"pid", "time"}) {
    // Empty if the kernel lacks this namespace type or denies access.
    const std::string its = ProcLink(thread, "ns/" + kind);
    if (!its.empty() &&
        (its != TargetOf("/proc/self/ns/" + kind) ||
         its != ProcLink(thread, "ns/" + kind + "_for_children"))) {
      return fmt::format(
          "it has a {} namespace of its own; start the container without one{}",
          kind,
          kind == "pid"
              ? " (apptainer: --contain instead of --containall or --pid)"
              : "");
    }
  }
  if (CanTakeOtherIds(thread)) {
    return "its user namespace maps several ids; map only your own (unshare "
           "-r)";
  }
  return std::nullopt;
}

// Checks the /proc status file of one thread.
std::optional<std::string> WhyStatusForbids(HostPid thread,
                                            std::string_view status,
                                            const Baseline& baseline,
                                            bool traced_by_us) {
  const bool is_held = IsHeldBySharedTracer(thread);
  if (is_held ? IsGroupStopped(thread)
              : StatusField(status, "State").starts_with('T')) {
    return "it is stopped";
  }
  auto tracer = StatusNumber(status, "TracerPid").value_or(0);
  if (tracer != 0 && !traced_by_us && !is_held) {
    return fmt::format("it is traced by process {}", tracer);
  }
  auto filters = StatusNumber(status, "Seccomp_filters").value_or(0);
  const SharedTracer* shared = SharedTracer::Current();
  if (filters > baseline.seccomp_filters &&
      (shared == nullptr || shared->HasOwnFilter(thread))) {
    return "it has a seccomp filter of its own";
  }
  if (StatusNumber(status, "Seccomp") == 1) {
    return "it is in strict seccomp mode";
  }
  auto addresses = StatusField(status, "untag_mask");  // Linux 6.4
  if (!addresses.empty() && addresses != "0xffffffffffffffff") {
    return "it uses tagged addresses (ARCH_ENABLE_TAGGED_ADDR)";
  }
  // Real, effective and saved ids in one line.
  for (std::string_view name : {"Uid", "Gid"}) {
    auto ids = StatusField(status, name);
    auto first = ids.substr(0, ids.find('\t'));
    for (std::size_t i = 0; i < 3 && !ids.empty(); ++i) {
      auto end = std::min(ids.find('\t'), ids.size());
      if (ids.substr(0, end) != first) {
        return "it runs set-uid or set-gid";
      }
      ids.remove_prefix(std::min(end + 1, ids.size()));
    }
  }
  int policy = ::sched_getscheduler(Raw(thread)) & ~SCHED_RESET_ON_FORK;
  if (policy == SCHED_FIFO || policy == SCHED_RR || policy == SCHED_DEADLINE) {
    return "it has a real-time scheduling policy";
  }
  return std::nullopt;
}

// 1: 32-bit (EI_CLASS of the ELF header).
bool Is32Bit(HostPid pid) {
  auto exe = Open(ProcPath(pid, "exe"), O_RDONLY);
  std::array<unsigned char, 5> head{};
  constexpr unsigned char kClass32 = 1;
  return exe &&
         ::pread(exe->get(), head.data(), head.size(), 0) ==
             static_cast<ssize_t>(head.size()) &&
         head[4] == kClass32;
}

// Detects a fanotify fd for permission events. Our own file accesses, on which
// the remote process depends, would wait for that process.
bool HandlesPermissionEvents(HostPid pid, int fd) {
  constexpr std::string_view kFlags = "fanotify flags:";
  constexpr unsigned kContentClasses = 0x4 | 0x8;  // FAN_CLASS_*CONTENT
  const std::string info = FdInfo::Read(pid, fd).text;
  auto at = info.find(kFlags);
  if (at == info.npos) {
    return false;
  }
  std::string_view rest = std::string_view(info).substr(at + kFlags.size());
  auto flags = ParseNumber<unsigned>(rest.substr(0, rest.find(' ')), 16);
  return flags && (*flags & kContentClasses) != 0;
}

// A file that the process has open for writing.
struct WrittenFile {
  std::string path;
  std::uint64_t inode;
  std::uint64_t size;
};

// Returns nullopt unless `fd` is a regular file open for writing.
std::optional<WrittenFile> WrittenFileOf(HostPid pid, int fd,
                                         const std::string& path) {
  struct stat file {};
  if (!path.starts_with('/') || !FdInfo::Read(pid, fd).IsWritable() ||
      ::stat(FdPath(pid, fd).c_str(), &file) != 0 || !S_ISREG(file.st_mode)) {
    return std::nullopt;
  }
  return WrittenFile{path, file.st_ino,
                     static_cast<std::uint64_t>(file.st_size)};
}

// Mapped pages beyond the end of a file become valid as soon as it grows. A
// mapping on another node would not see the data that the process appends.
std::optional<std::string> WhyGrowthForbids(
    HostPid pid, const std::vector<WrittenFile>& written) {
  auto vmas = written.empty() ? Result<std::vector<Vma>>() : ReadVmaRanges(pid);
  for (const Vma& vma : vmas.value_or(std::vector<Vma>())) {
    for (const WrittenFile& file : written) {
      if (vma.inode == file.inode && vma.name == file.path &&
          vma.offset + vma.size() > PageUp(file.size)) {
        return fmt::format("it maps past the end of {}, which it can extend",
                           ValidUtf8(file.path));
      }
    }
  }
  return std::nullopt;
}

std::optional<std::string> WhyDescriptorsForbid(HostPid pid) {
  const auto links = FdLinksOf(pid);
  if (!links) {
    return fmt::format("it cannot be inspected ({})", ProcPath(pid, "fd"));
  }
  std::vector<WrittenFile> written;
  for (const auto& [fd, name] : *links) {
    if (auto file = WrittenFileOf(pid, fd, name)) {
      written.push_back(*std::move(file));
    }
    // Our reads of the container's files would wait for its forwarded calls.
    if (name == "/dev/fuse" && IsInOtherNamespace(pid, "mnt")) {
      return "it serves a container's file system (FUSE)";
    }
    if (name == "anon_inode:[userfaultfd]") {
      return "it has a userfaultfd open";
    }
    if (name == "anon_inode:[fanotify]" && HandlesPermissionEvents(pid, fd)) {
      return "it handles file permission events (fanotify)";
    }
  }
  if (auto why = WhyRingsAreBusy(pid, *links)) {
    return why;
  }
  return WhyGrowthForbids(pid, written);
}

}  // namespace

Baseline BaselineOfThisProcess() {
  Baseline baseline;
  if (auto status = ReadFile("/proc/self/status")) {
    baseline.seccomp_filters = static_cast<unsigned>(
        StatusNumber(*status, "Seccomp_filters").value_or(0));
  }
  return baseline;
}

std::optional<std::string> WhyNotMovable(HostPid pid, const Baseline& baseline,
                                         bool traced_by_us) {
  bool any = false;
  auto threads = ThreadsOf(pid);
  for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
    auto status = ReadProc(thread, "status");
    if (!status || HasEnded(*status)) {
      continue;
    }
    any = true;
    // A thread that is exiting has lost most of its namespaces.
    if (auto why = WhyNamespacesForbid(thread);
        why && !ProcLink(thread, "ns/mnt").empty()) {
      return why;
    }
    if (auto why = WhyStatusForbids(thread, *status, baseline, traced_by_us)) {
      return why;
    }
  }
  if (!any) {
    return "it has ended";
  }
  // The /proc files of an exited leader are useless, and owned by root.
  HostPid living = LivingThread(pid);
  if (auto why = WhyMpiForbids(living)) {
    return why;
  }
  if (Is32Bit(living)) {
    return "it is a 32-bit program";
  }
  // If the process is not dumpable, the files in /proc/PID, but not the
  // directory, belong to root (proc(5); fs/proc/base.c, task_dump_owner). Root
  // itself still has access.
  struct stat info {};
  if (::stat(ProcPath(living, "environ").c_str(), &info) == 0 &&
      info.st_uid != ::geteuid()) {
    return "it is not dumpable, so ssi cannot access its memory "
           "(PR_SET_DUMPABLE, or an unreadable executable)";
  }
  if (auto why = traced_by_us ? std::nullopt : WhyYamaForbids(living)) {
    return why;
  }
  return WhyDescriptorsForbid(living);
}

std::optional<std::string> WhySharedAddressSpaceForbids(HostPid pid) {
  const HostPid living = LivingThread(pid);
  auto shares = [living](pid_t other) {
    return ::syscall(SYS_kcmp, Raw(living), other, KCMP_VM, 0, 0) == 0;
  };
  // A vfork child wakes its parent just before it leaves the address space
  // (exec_mmap, fs/exec.c).
  const auto deadline =
      std::chrono::steady_clock::now() + migration::kFreezeLimit;
  for (const HostPid other : AllProcesses()) {
    while (other != pid && shares(Raw(other))) {
      if (ParentOf(other) != Raw(pid) ||
          std::chrono::steady_clock::now() >= deadline) {
        return fmt::format(
            "it shares its address space with process {} (vfork, CLONE_VM)",
            Raw(other));
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
  }
  return std::nullopt;
}

std::optional<std::string> WhyMappingsForbid(const std::vector<Vma>& vmas) {
  for (const auto& vma : vmas) {
    bool kernels = vma.kind == Vma::Kind::kVvar ||
                   vma.kind == Vma::Kind::kVdso ||
                   vma.kind == Vma::Kind::kVsyscall;
    if (kernels || vma.name == kIoRingName) {
      continue;
    }
    if (vma.Has(kVmaHugeTlb)) {
      return "it uses hugetlb pages";
    }
    if (vma.name.starts_with("/[aio]")) {
      return "it has an AIO ring";
    }
    if (vma.name.starts_with("/secretmem")) {
      return "it has secret memory (memfd_secret)";
    }
    if (vma.Has(kVmaDevice)) {
      return fmt::format("it maps a device ({})", vma.name);
    }
    if (vma.Has(kVmaUserfault)) {
      return "it uses a userfaultfd";
    }
    if (vma.Has(kVmaShadowStack)) {
      return "it has a shadow stack";
    }
    const bool is_shared =
        vma.kind == Vma::Kind::kShared && vma.Has(kVmaMayWrite);
    if (is_shared && vma.name.starts_with("anon_inode:")) {
      return fmt::format("it shares memory with the kernel ({})",
                         ValidUtf8(vma.name));
    }
    if (is_shared && (vma.prot & PROT_EXEC) != 0) {
      return fmt::format("it has code in a shared writable mapping ({})",
                         ValidUtf8(vma.name));
    }
  }
  return std::nullopt;
}

}  // namespace ssi
