// Adds an entry of the auxiliary vector.
#include_next <elf.h>

#ifndef SSI_BACKPORTS_ELF_H_
#define SSI_BACKPORTS_ELF_H_

#ifndef AT_MINSIGSTKSZ
#define AT_MINSIGSTKSZ 51
#endif

#endif  // SSI_BACKPORTS_ELF_H_
