#include "process/memory/shared_vmas.h"

#include "process/procfs/proc_files.h"

namespace ssi {

bool SharedVmas::Contains(HostPid thread, std::uint64_t address) const {
  if (const auto vma = finder_.Query(thread, address)) {
    return *vma && (*vma)->kind == Vma::Kind::kShared;
  }
  // The link exists only while a file is mapped with exactly these bounds.
  const Vma* seen = FindVma(last_seen_, address);
  if (seen != nullptr &&
      ProcLink(thread, fmt::format("map_files/{:x}-{:x}", seen->start,
                                   seen->end)) == seen->name) {
    return true;
  }
  last_seen_ = ReadVmaRanges(thread).value_or(std::vector<Vma>());
  std::erase_if(last_seen_,
                [](const Vma& vma) { return vma.kind != Vma::Kind::kShared; });
  return FindVma(last_seen_, address) != nullptr;
}

}  // namespace ssi
