// Tables of CPUs that a test machine does not have: what they tell of their
// features, and where they have their registers.
#ifndef SSI_TEST_UNIT_PROCESS_CPUS_H_
#define SSI_TEST_UNIT_PROCESS_CPUS_H_

#include "process/cpu/cpu_table.h"

namespace ssi::test {

// x87 and SSE alone, as with the kernel's option noxsave.
CpuTable OnlySse();
// Intel, fourth generation of Core: AVX and AVX2.
CpuTable WithAvx();
// Intel, first Xeon Scalable: AVX-512 and protection keys.
CpuTable WithAvx512();
// The same where the kernel has the keys off.
CpuTable WithoutKeys();
// AMD, fourth generation of EPYC: the same registers at other places.
CpuTable OfAmd();
// Intel, fourth Xeon Scalable: AMX besides.
CpuTable WithAmx();

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_PROCESS_CPUS_H_
