// Adds a flag of open_tree(2) and mount_setattr(2).
#include_next <fcntl.h>

#ifndef SSI_BACKPORTS_FCNTL_H_
#define SSI_BACKPORTS_FCNTL_H_

#ifndef AT_RECURSIVE
#define AT_RECURSIVE 0x8000
#endif

#endif  // SSI_BACKPORTS_FCNTL_H_
