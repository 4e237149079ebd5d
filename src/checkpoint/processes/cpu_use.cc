#include "checkpoint/processes/cpu_use.h"

#include <ctime>

#include "base/clock.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "process/time/cpu_offsets.h"
#include "process/time/cpu_time.h"

namespace ssi::checkpoint {
namespace {

// Builds the parts of a ProcessImage that cpu_offsets.h needs.
ProcessImage OutlineOf(HostPid pid) {
  ProcessImage image;
  image.pid = HomePid{Raw(pid)};
  for (const HostPid thread : ThreadsOf(pid).value_or(std::vector<HostPid>())) {
    image.threads.emplace_back().tid = HomePid{Raw(thread)};
  }
  for (const Vma& vma : ReadVmaRanges(pid).value_or(std::vector<Vma>())) {
    ImageArea& area = image.areas.emplace_back();
    area.vma = vma;
    if (vma.kind == Vma::Kind::kFile) {
      MappedFile& file = image.files.emplace_back();
      area.file = file.id = static_cast<std::uint32_t>(image.files.size());
      file.path = vma.name;
    }
  }
  return image;
}

// The clock of another process's thread cannot be read.
std::int64_t RunTimeOf(HomePid thread) {
  return static_cast<std::int64_t>(TimeOnCpu(HostPid{Raw(thread)}).value_or(0));
}

}  // namespace

void SaveCpuUse(std::span<const HostPid> processes, Manifest& manifest) {
  constexpr std::size_t kSystemTimeField = 15;  // proc_pid_stat(5)
  for (const HostPid pid : processes) {
    ProcessImage image = OutlineOf(pid);
    const auto stat = StatFields::Read(pid);
    clockid_t clock = 0;
    timespec total{};
    if (!stat || ::clock_getcpuclockid(Raw(pid), &clock) != 0 ||
        ::clock_gettime(clock, &total) != 0 || !ReadCpuOffsets(pid, image)) {
      continue;
    }
    const Nanos system = stat->Time(kSystemTimeField);
    const Nanos user =
        std::chrono::seconds(total.tv_sec) + Nanos(total.tv_nsec) - system;
    CpuUse& use = *manifest.add_cpu_uses();
    use.set_pid(Raw(pid));
    use.set_user((image.cpu_elsewhere.user + user).count());
    use.set_system((image.cpu_elsewhere.system + system).count());
    for (const auto& thread : image.threads) {
      (*use.mutable_threads())[Raw(thread.tid)] =
          thread.cpu_elsewhere.user.count() + RunTimeOf(thread.tid);
    }
  }
}

void RestoreCpuUse(const Manifest& manifest) {
  for (const CpuUse& use : manifest.cpu_uses()) {
    ProcessImage image = OutlineOf(HostPid{use.pid()});
    image.cpu_elsewhere = {Nanos(use.user()), Nanos(use.system())};
    for (auto& thread : image.threads) {
      if (const auto used = use.threads().find(Raw(thread.tid));
          used != use.threads().end()) {
        thread.cpu_elsewhere.user = Nanos(used->second);
      }
    }
    // A static program has no C library to patch (docs/migration/limits.md).
    (void)WriteCpuOffsets(HostPid{use.pid()}, image, !manifest.keeps_code());
  }
}

}  // namespace ssi::checkpoint
