#include "checkpoint/processes/process_facts.h"

#include <dirent.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>

#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi::checkpoint {

namespace fs = std::filesystem;

namespace {

// False once a process has begun to exit; root then owns its files in /proc.
bool HasMemory(HostPid pid) {
  return StatusNumber(ReadStatus(pid), "VmSize").has_value();
}

Result<ProcessFacts> ReadFacts(HostPid pid) {
  ProcessFacts facts;
  facts.pid = pid;
  SSI_ASSIGN(std::string status, ReadProc(pid, "status"));
  facts.program = StatusField(status, "Name");
  // A shared tracer has filters of its own, and is asked once the job is
  // stopped.
  facts.filters_calls = !SharedTracer::Exists() && HasAddedFilter(pid);
  facts.tracer =
      static_cast<pid_t>(StatusNumber(status, "TracerPid").value_or(0));
  facts.user_namespace = ProcLink(pid, "ns/user");
  SSI_ASSIGN(facts.files, ReadOpenFiles(pid));
  SSI_ASSIGN(facts.areas, ReadVmas(pid));
  for (const auto& area : facts.areas) {
    if (auto name = OtherLinkOf(area)) {
      facts.other_links.emplace(area.start, *std::move(name));
    }
  }
  return facts;
}

}  // namespace

bool HasAddedFilter(HostPid pid) {
  const auto seccomp_of = [](HostPid thread) {
    const std::string status = ReadStatus(thread);
    return std::pair(StatusNumber(status, "Seccomp"),
                     StatusNumber(status, "Seccomp_filters"));
  };
  const auto inherited = seccomp_of(HostPid{::getpid()});
  return std::ranges::any_of(
      ThreadsOf(pid).value_or(std::vector<HostPid>()),
      [&](HostPid thread) { return seccomp_of(thread) > inherited; });
}

bool IsKernelMemory(const Vma& area) {
  return area.name.starts_with("/memfd:") ||
         area.name == "/dev/zero (deleted)" || area.name.starts_with("/SYSV");
}

bool IsAioRing(const Vma& area) {
  return area.name.starts_with("/[aio]");
}

// glibc creates a semaphore under a temporary name, links it to its final name
// in the same directory, and unlinks the first.
std::optional<std::string> OtherLinkOf(const Vma& area) {
  if (area.kind != Vma::Kind::kShared || !area.Deleted() ||
      IsKernelMemory(area) || IsAioRing(area)) {
    return std::nullopt;
  }
  const fs::path directory = fs::path(area.name).parent_path();
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(
      ::opendir(directory.c_str()), &::closedir);
  while (const dirent* entry = entries ? ::readdir(entries.get()) : nullptr) {
    struct stat info{};
    std::string name = directory / entry->d_name;
    if (entry->d_ino == area.inode && ::lstat(name.c_str(), &info) == 0 &&
        info.st_ino == area.inode &&
        info.st_dev == ::makedev(area.device_major, area.device_minor)) {
      return name;
    }
  }
  return std::nullopt;
}

Result<std::vector<OpenFile>> ReadOpenFiles(HostPid pid) {
  SSI_ASSIGN(FdLinks links, FdLinksOf(pid));
  std::vector<OpenFile> files;
  for (auto& [fd, target] : links) {
    struct stat info{};
    if (target.empty() || ::stat(FdPath(pid, fd).c_str(), &info) != 0) {
      continue;  // closed meanwhile
    }
    OpenFile file;
    file.fd = fd;
    file.name = std::move(target);
    file.mode = info.st_mode;
    file.device = info.st_rdev;
    file.file_system = info.st_dev;
    file.inode = info.st_ino;
    file.size = static_cast<std::uint64_t>(info.st_size);
    file.deleted = info.st_nlink == 0;
    files.push_back(std::move(file));
  }
  return files;
}

Result<ProcessFacts> ReadProcessFacts(HostPid pid) {
  auto facts = ReadFacts(pid);
  if (!HasMemory(pid)) {
    return Fail(ErrorCode::kGone, "process {} has ended", Raw(pid));
  }
  return facts;
}

Result<std::vector<ProcessFacts>> ReadJobFacts(
    std::span<const HostPid> processes) {
  std::vector<ProcessFacts> job;
  for (HostPid pid : processes) {
    auto facts = ReadProcessFacts(pid);
    if (facts) {
      job.push_back(*std::move(facts));
    } else if (facts.error().code != ErrorCode::kGone) {
      return std::unexpected(facts.error());
    }
  }
  if (job.empty()) {
    return Fail(ErrorCode::kGone, "the job has ended");
  }
  return job;
}

}  // namespace ssi::checkpoint
