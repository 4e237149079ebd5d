#include "checkpoint/processes/start_times.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

#include <map>

#include "base/files.h"
#include "base/unique_fd.h"
#include "checkpoint/processes/process_tree.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"

namespace ssi::checkpoint {

namespace {

constexpr std::size_t kStartTimeField = 22;
// Each kernel has this empty directory, as a mount point.
constexpr const char* kSecondProc = "/proc/fs/nfsd";

// In clock ticks.
std::map<HostPid, std::uint64_t>& CoveredStartTimes() {
  static std::map<HostPid, std::uint64_t> times;
  return times;
}

bool ComparesStartTimes(HostPid pid) {
  const std::string maps = ReadProc(pid, "maps").value_or("");
  return maps.contains("/libjava.so") || maps.contains("/_psutil_linux");
}

// A cover ends with its process, and the kernel's own file cannot be written.
Status WriteCover(const std::string& path, const StatFields& stat,
                  std::uint64_t start_time) {
  const std::string text =
      stat.TextWith(kStartTimeField, std::to_string(start_time));
  SSI_ASSIGN(const UniqueFd file, Open(path, O_WRONLY | O_CREAT, 0644));
  SSI_TRY(WriteAll(file.get(), text.data(), text.size()));
  (void)!::ftruncate(file.get(), std::ssize(text));
  return {};
}

bool MountOnSecondProc(const char* type) {
  return ::mount(type, kSecondProc, type, MS_NOSUID | MS_NODEV | MS_NOEXEC,
                 nullptr) == 0;
}

}  // namespace

void SaveStartTimes(std::span<const HostPid> processes, Manifest& manifest) {
  RefreshCoveredStats();
  for (const HostPid pid : processes) {
    if (const auto seen = StatFields(ReadProc(pid, "stat").value_or(""))
                              .Unsigned(kStartTimeField)) {
      (*manifest.mutable_start_times())[Raw(pid)] = *seen;
    }
  }
}

void RestoreStartTimes(const Manifest& manifest) {
  std::map<HostPid, std::uint64_t> wanted;
  for (const auto& [watcher, unused] : manifest.start_times()) {
    for (const HostPid pid : ComparesStartTimes(HostPid{watcher})
                                 ? TreeBelow(HostPid{watcher})
                                 : std::vector<HostPid>()) {
      if (manifest.start_times().contains(Raw(pid))) {
        wanted[pid] = manifest.start_times().at(Raw(pid));
      }
    }
  }
  // ssi needs the real files. So does the kernel: it mounts /proc for a
  // container only where one is visible in full.
  if (wanted.empty() || !MountOnSecondProc("proc") ||
      !MountOnSecondProc("tmpfs")) {
    return;
  }
  for (const auto& [pid, start_time] : wanted) {
    const std::string copy = fmt::format("{}/{}", kSecondProc, Raw(pid));
    if (const auto stat = StatFields::Read(pid);
        stat && WriteCover(copy, *stat, start_time) &&
        ::mount(copy.c_str(), ProcPath(pid, "stat").c_str(), nullptr, MS_BIND,
                nullptr) == 0) {
      CoveredStartTimes()[pid] = start_time;
    }
  }
  ::umount2(kSecondProc, MNT_DETACH);
  StatFields::ReadFrom(kSecondProc);
}

bool RefreshCoveredStats() {
  std::erase_if(CoveredStartTimes(), [](const auto& covered) {
    const auto stat = StatFields::Read(covered.first);
    return !stat ||
           !WriteCover(ProcPath(covered.first, "stat"), *stat, covered.second);
  });
  return !CoveredStartTimes().empty();
}

}  // namespace ssi::checkpoint
