// Adds flags of madvise(2) and mremap(2).
#include_next <sys/mman.h>

#ifndef SSI_BACKPORTS_SYS_MMAN_H_
#define SSI_BACKPORTS_SYS_MMAN_H_

#ifndef MADV_PAGEOUT
#define MADV_PAGEOUT 21
#endif
#ifndef MADV_POPULATE_READ
#define MADV_POPULATE_READ 22
#endif
#ifndef MADV_POPULATE_WRITE
#define MADV_POPULATE_WRITE 23
#endif
#ifndef MREMAP_DONTUNMAP
#define MREMAP_DONTUNMAP 4
#endif

#endif  // SSI_BACKPORTS_SYS_MMAN_H_
