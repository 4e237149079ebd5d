#include "remote/body/cpuid_patches.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <span>

#include "process/cpu/cpuid_sites.h"
#include "process/cpu/cpuid_trap.h"
#include "process/memory/memory.h"

namespace ssi {
namespace {

// Reading may fetch the code from home, and other guests' calls wait meanwhile.
constexpr std::uint64_t kMaxScannedCode = std::uint64_t{256} << 20U;
constexpr std::size_t kSiteBytes = 16;

// The result is short if the mapping or its file ends first.
std::string ReadCode(const MemoryFile& memory, std::uint64_t address,
                     std::size_t size) {
  std::string code(size, '\0');
  const ssize_t got =
      ::pread(memory.fd(), code.data(), size, static_cast<off_t>(address));
  code.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return code;
}

}  // namespace

Status CpuidPatches::Patch(HostPid pid, const Vma& area) {
  if (area.kind != Vma::Kind::kFile ||
      (area.prot & (PROT_EXEC | PROT_WRITE)) != PROT_EXEC) {
    return {};
  }
  if (area.size() > kMaxScannedCode) {
    return Fail(ErrorCode::kUnsupported,
                "the CPU there has features that the home node lacks, and "
                "cannot hide them from a library with over 256 MB of code");
  }
  SSI_ASSIGN(const auto memory, MemoryFile::Open(pid));
  const std::string code = ReadCode(memory, area.start, area.size());
  if (code.size() < area.size()) {
    return Fail(
        ErrorCode::kRetry,
        "cannot read its code there to hide newer CPU features from it");
  }
  for (const std::size_t site : FindCpuidSites(code)) {
    sites_[area.start + site] = code.substr(site, kSiteBytes);
  }
  return Restore(pid);
}

Status CpuidPatches::Remove(HostPid pid) {
  return WriteAll(pid, CpuidTrap::kCpuid[0]);
}

Status CpuidPatches::Restore(HostPid pid) {
  return WriteAll(pid, CpuidTrap::kPatched[0]);
}

Status CpuidPatches::WriteAll(HostPid pid, std::byte first) {
  SSI_ASSIGN(const auto memory, MemoryFile::Open(pid));
  std::erase_if(sites_, [&memory](const auto& site) {
    return ReadCode(memory, site.first, site.second.size()) != site.second;
  });
  for (const auto& [address, bytes] : sites_) {
    SSI_TRY(memory.Write(RemoteAddr{address}, std::span(&first, 1)));
  }
  // One site's bytes can include the next site.
  for (auto& [address, bytes] : sites_) {
    bytes = ReadCode(memory, address, bytes.size());
  }
  return {};
}

}  // namespace ssi
