#ifndef SSI_PROCESS_PROCFS_AUXILIARY_VECTOR_H_
#define SSI_PROCESS_PROCFS_AUXILIARY_VECTOR_H_

#include <cstdint>
#include <string>

#include "base/ids.h"

namespace ssi {

// The numbers of /proc/PID/auxv by the types of getauxval(3).
class AuxiliaryVector {
 public:
  // Empty where it cannot be read.
  static AuxiliaryVector Read(HostPid pid);
  explicit AuxiliaryVector(std::string text);

  // 0: it has none, or not yet: an exec first empties it, and then fills it in
  // the order of create_elf_tables (fs/binfmt_elf.c).
  [[nodiscard]] std::uint64_t Value(std::uint64_t type) const;

 private:
  std::string text_;
};

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_AUXILIARY_VECTOR_H_
