#include "deputy/stand_in/mpi_ranks.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "process/memory/vmas.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// The environment with which a process was executed.
class InitialEnvironment {
 public:
  explicit InitialEnvironment(HostPid pid)
      : text_('\0' + ReadProc(pid, "environ").value_or("")) {}

  // Returns "" if the variable is not set.
  [[nodiscard]] std::string_view Get(const std::string& name) const {
    const std::string key = '\0' + name + '=';
    const std::size_t at = text_.find(key);
    return at == std::string::npos ? "" : text_.c_str() + at + key.size();
  }

 private:
  std::string text_;
};

bool MayHaveLocalRanks(const InitialEnvironment& environment) {
  return (!environment.Get("PMI_RANK").empty() ||
          !environment.Get("PMIX_RANK").empty()) &&
         environment.Get("MPI_LOCALNRANKS") != "1" &&
         environment.Get("OMPI_COMM_WORLD_LOCAL_SIZE") != "1";
}

// UCX_TLS lists the transports to use or, after "^", those to leave out.
bool UcxAllowsCma(std::string_view transports) {
  const bool excludes = transports.starts_with('^');
  const std::string list =
      fmt::format(",{},", transports.substr(excludes ? 1 : 0));
  const bool is_listed = list.contains(",cma,") || list.contains(",sm,") ||
                         list.contains(",shm,") || list.contains(",all,");
  return transports.empty() || is_listed != excludes;
}

// Returns the setting that would turn the copies off, or null if they are off.
const char* MissingMpiSetting(const InitialEnvironment& environment,
                              const std::vector<Vma>& vmas) {
  const auto maps = [&vmas](std::string_view name) {
    return std::ranges::any_of(
        vmas, [name](const Vma& vma) { return vma.name.contains(name); });
  };
  if (maps("/libuct_cma.so") && (maps("/SYSV") || maps("/ucx_shm_")) &&
      UcxAllowsCma(environment.Get("UCX_TLS"))) {
    // UCX would use TCP instead, with which MPICH 4.0 hangs in MPI_Finalize.
    return "UCX_TLS=^cma,tcp";
  }
  if (maps("/dev/shm/vader_segment.") &&
      environment.Get("OMPI_MCA_btl_vader_single_copy_mechanism") != "none") {
    return "OMPI_MCA_btl_vader_single_copy_mechanism=none";
  }
  if (maps("/dev/shm/sm_segment.") &&  // Open MPI 5
      environment.Get("OMPI_MCA_smsc") != "^cma") {
    return "OMPI_MCA_smsc=^cma";
  }
  return nullptr;
}

}  // namespace

std::optional<std::string> WhyMpiForbids(HostPid pid) {
  const InitialEnvironment environment(pid);
  if (!MayHaveLocalRanks(environment)) {
    return std::nullopt;
  }
  const char* setting = MissingMpiSetting(
      environment, ReadVmaRanges(pid).value_or(std::vector<Vma>()));
  if (setting == nullptr) {
    return std::nullopt;
  }
  return fmt::format(
      "other MPI ranks read its memory directly; start the job with {} to let "
      "its ranks migrate",
      setting);
}

}  // namespace ssi
