// Adds a flag of getrandom(2).
#include_next <sys/random.h>

#ifndef SSI_BACKPORTS_SYS_RANDOM_H_
#define SSI_BACKPORTS_SYS_RANDOM_H_

#ifndef GRND_INSECURE
#define GRND_INSECURE 0x04
#endif

#endif  // SSI_BACKPORTS_SYS_RANDOM_H_
