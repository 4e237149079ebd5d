// CPUID tables of several CPU models, with their feature bits and XSAVE
// layouts. Used by the CPU compatibility tests in this directory.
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
// Like WithAvx512(), with protection keys disabled by the kernel.
CpuTable WithoutKeys();
// AMD, fourth generation of EPYC: the same registers at other offsets.
CpuTable OfAmd();
// Intel, fourth Xeon Scalable: AMX besides.
CpuTable WithAmx();

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_PROCESS_CPUS_H_
