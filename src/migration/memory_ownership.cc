#include "migration/memory_ownership.h"

#include <sys/sysinfo.h>
#include <sys/sysmacros.h>

#include <cstring>

namespace ssi::migration {

SharedObject SharedObject::Of(std::uint64_t device, std::uint64_t inode,
                              std::string_view name) {
  const bool is_deleted = name.ends_with(" (deleted)");
  Kind kind = Kind::kOther;
  if (name == "/dev/zero (deleted)" || name.starts_with("[anon_shmem:")) {
    kind = Kind::kAnonymous;
  } else if (is_deleted && name.starts_with("/SYSV")) {
    kind = Kind::kSystemV;
  }
  return {kind, device, inode};
}

SharedObject SharedObject::Of(const Vma& vma) {
  return Of(makedev(vma.device_major, vma.device_minor), vma.inode, vma.name);
}

Result<OwnershipMessage> ParseOwnershipMessage(
    std::span<const std::byte>& payload) {
  OwnershipMessage word;
  if (payload.size() < sizeof word) {
    return Fail(ErrorCode::kProtocol, "truncated shared memory message");
  }
  std::memcpy(&word, payload.data(), sizeof word);
  payload = payload.subspan(sizeof word);
  return word;
}

std::uint64_t MaxMigratableSharedSize() {
  constexpr int kPart = 8;
  struct sysinfo machine {};
  return ::sysinfo(&machine) == 0
             ? std::uint64_t{machine.totalram} * machine.mem_unit / kPart
             : 0;
}

}  // namespace ssi::migration
