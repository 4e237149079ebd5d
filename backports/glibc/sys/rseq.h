// Locates the rseq(2) area that glibc registers from 2.35 on. The symbols are
// weak, because the C library at run time may be older or newer.
#ifndef SSI_BACKPORTS_SYS_RSEQ_H_
#define SSI_BACKPORTS_SYS_RSEQ_H_

#include <linux/rseq.h>
#include <stddef.h>

#define RSEQ_SIG 0x53053053

extern const ptrdiff_t __rseq_offset __attribute__((weak));
extern const unsigned ssi_rseq_size __asm__("__rseq_size")
    __attribute__((weak));
#define __rseq_size (&ssi_rseq_size == NULL ? 0 : ssi_rseq_size)

#endif  // SSI_BACKPORTS_SYS_RSEQ_H_
