#include "process/procfs/auxiliary_vector.h"

#include <elf.h>

#include <cstring>

#include "process/procfs/proc_files.h"

namespace ssi {

AuxiliaryVector AuxiliaryVector::Read(HostPid pid) {
  return AuxiliaryVector(ReadProc(pid, "auxv").value_or(""));
}

AuxiliaryVector::AuxiliaryVector(std::string text) : text_(std::move(text)) {}

std::uint64_t AuxiliaryVector::Value(std::uint64_t type) const {
  Elf64_auxv_t entry{};
  for (std::size_t at = 0; at + sizeof entry <= text_.size();
       at += sizeof entry) {
    std::memcpy(&entry, text_.data() + at, sizeof entry);
    if (entry.a_type == type) {
      return entry.a_un.a_val;
    }
  }
  return 0;
}

}  // namespace ssi
