#include "node/membership/self.h"

#include <sys/utsname.h>

#include <algorithm>

#include <spdlog/spdlog.h>

#include "base/clock.h"
#include "base/cpus.h"
#include "base/files.h"
#include "base/gpus.h"
#include "base/this_machine.h"
#include "base/version.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/cpuid_trap.h"
#include "process/procfs/cgroup_limits.h"
#include "proto/version.h"
#include "remote/sandbox/sandbox_kind.h"

namespace ssi {

wire::NodeInfo DescribeSelf(const DaemonOptions& options,
                            const std::string& address) {
  wire::NodeInfo info;
  info.set_name(options.name);
  info.set_address(address);
  info.set_version(SSI_VERSION);
  info.set_protocol(proto::kVersion);
  utsname names{};
  if (::uname(&names) == 0) {
    info.set_kernel(names.release);
  }
  info.set_incarnation(
      static_cast<std::uint64_t>(SystemClock().Real().count()));
  for (unsigned cpu : options.cpus.empty() ? AllowedCpus() : options.cpus) {
    info.add_cpus(cpu);
  }
  info.set_sandbox(options.sandbox);
  info.set_batch_job(options.allocation.job);
  const std::string& pool = options.allocation.pool;
  info.set_pool_tag(pool.substr(pool.rfind('/') + 1));
  info.set_memory_total(MemoryTotal(options));
  info.set_gpus(CountGpus());
  auto features = CpuFeatureSet::Of(CpuHere());
  features.shows_home = CpuidTrap::Works();
  info.set_cpu_features(features.ToText());
  return info;
}

std::string AnnounceSandbox(const Result<SandboxKind>& kind) {
  if (!kind) {
    spdlog::warn(
        "cannot run guests: no sandbox is available ({}); see ssictl check",
        kind.error().message);
    return "none";
  }
  if (*kind != SandboxKind::kNamespaces) {
    spdlog::info("the guest sandbox is {}: {}", NameOf(*kind),
                 MeaningOf(*kind));
  }
  return std::string(NameOf(*kind));
}

std::uint64_t MemoryTotal(const DaemonOptions& options) {
  if (options.memory_size != 0) {
    return options.memory_size;
  }
  std::uint64_t machine = MemInfo("MemTotal").value_or(0);
  return std::min(machine, OwnCgroupLimits().memory.value_or(machine));
}

std::uint64_t MemoryFree() {
  std::uint64_t machine = MemInfo("MemAvailable").value_or(0);
  return std::min(machine, OwnCgroupLimits().memory_free.value_or(machine));
}

double LoadAverage() {
  auto text = ReadFile("/proc/loadavg");
  return text ? std::strtod(text->c_str(), nullptr) : 0;
}

}  // namespace ssi
