// Reads the ELF auxiliary vector of a process from /proc/PID/auxv. Used by the
// daemon's balancing code, the stand-in and cpu/foreign_state.cc.
#ifndef SSI_PROCESS_PROCFS_AUXILIARY_VECTOR_H_
#define SSI_PROCESS_PROCFS_AUXILIARY_VECTOR_H_

#include <cstdint>
#include <string>

#include "base/ids.h"

namespace ssi {

// Entries are looked up by the AT_* types of getauxval(3).
class AuxiliaryVector {
 public:
  // Returns an empty vector if the file cannot be read.
  static AuxiliaryVector Read(HostPid pid);
  explicit AuxiliaryVector(std::string text);

  // Returns 0 if the entry is missing, possibly only for now: exec clears the
  // vector and then fills it in the order of create_elf_tables
  // (fs/binfmt_elf.c).
  [[nodiscard]] std::uint64_t Value(std::uint64_t type) const;

 private:
  std::string text_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_AUXILIARY_VECTOR_H_
