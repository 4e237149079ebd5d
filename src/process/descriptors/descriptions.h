// The open files of other processes: what open(2) calls descriptions.
#ifndef SSI_PROCESS_DESCRIPTORS_DESCRIPTIONS_H_
#define SSI_PROCESS_DESCRIPTORS_DESCRIPTIONS_H_

#include <cstdint>

#include "base/ids.h"

namespace ssi {

struct HeldDescriptor {
  HostPid process{};
  int number = -1;
};

// Whether two descriptors share a position, by one open(2). True also where the
// kernel does not say.
bool MayShareDescription(HeldDescriptor one, HeldDescriptor other);

// Whether all threads of a process have one table of descriptors, which neither
// its parent nor a child has.
bool HasOneTable(HostPid process);

// As its own lseek(2) would. Nothing where it has no such file any more.
void SetPosition(HeldDescriptor file, std::int64_t position);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_DESCRIPTIONS_H_
