#include "fs/mapped/file_writers.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/file_system_types.h"
#include "fs/shared/file_stat.h"
#include "process/memory/vmas.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/relay_queries.h"

namespace ssi {
namespace {

// Compares paths, since a stat of every open file could wait for any file
// server.
bool IsWriter(HostPid pid, const std::string& path) {
  auto writes = [&](const FdLink& link) {
    return link.target == path && FdInfo::Read(pid, link.fd).IsWritable();
  };
  return std::ranges::any_of(FdLinksOf(pid).value_or(FdLinks()), writes) ||
         std::ranges::any_of(ReadVmaRanges(pid).value_or(std::vector<Vma>()),
                             [&path](const Vma& vma) {
                               return vma.kind == Vma::Kind::kShared &&
                                      (vma.prot & PROT_WRITE) != 0 &&
                                      vma.name == path;
                             });
}

}  // namespace

bool IsSystemPath(const std::string& path) {
  constexpr auto kPrefixes = std::to_array<std::string_view>(
      {"/usr/", "/lib/", "/lib64/", "/etc/", "/run/nscd/", "/var/cache/",
       "/var/db/nscd/", "/var/lib/sss/"});
  return std::ranges::any_of(kPrefixes, [&path](std::string_view prefix) {
    return path.starts_with(prefix);
  });
}

bool HasWriters(const UniqueFd& file) {
  const std::string link = fmt::format("/proc/self/fd/{}", file.get());
  const std::string path = TargetOf(link);
  if (path.starts_with("/memfd:")) {
    return true;  // leases do not count the descriptor of memfd_create
  }
  // NFS refuses a lease with EAGAIN whenever it holds no delegation.
  if (FileSystemTypeOf(file.get()).Has(FileSystemType::kReportsChanges)) {
    if (const auto is_open = IsOpenToWrite(file)) {
      return *is_open;
    }
  }
  // A scan takes milliseconds, and a process can have hundreds of libraries.
  if (IsElf(file) || ::access(link.c_str(), W_OK) != 0) {
    return false;
  }
  return AnyProcessWritesTo(path);
}

bool AnyProcessWritesTo(const std::string& path) {
  if (HasRelay()) {
    const auto answer = AskRelay(RelayQuery::kHasWriters, path);
    return !answer || *answer == kRelayYes;
  }
  return std::ranges::any_of(
      AllProcesses(), [&path](HostPid pid) { return IsWriter(pid, path); });
}

}  // namespace ssi
