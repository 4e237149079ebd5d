// Adds PTRACE_GET_SYSCALL_INFO (glibc 2.31). The kernel's header has it too,
// but conflicts with this one.
#include_next <sys/ptrace.h>

#ifndef SSI_BACKPORTS_SYS_PTRACE_H_
#define SSI_BACKPORTS_SYS_PTRACE_H_

#include <stdint.h>

#define __ptrace_syscall_info ssi_ptrace_syscall_info
struct ssi_ptrace_syscall_info {
  uint8_t op;
  uint32_t arch;
  uint64_t instruction_pointer;
  uint64_t stack_pointer;
  union {
    struct {
      uint64_t nr;
      uint64_t args[6];
    } entry;
    struct {
      int64_t rval;
      uint8_t is_error;
    } exit;
    struct {
      uint64_t nr;
      uint64_t args[6];
      uint32_t ret_data;
    } seccomp;
  };
};

#ifndef PTRACE_GET_SYSCALL_INFO
#define PTRACE_GET_SYSCALL_INFO ((enum __ptrace_request)0x420e)
#endif
#ifndef PTRACE_SYSCALL_INFO_ENTRY
#define PTRACE_SYSCALL_INFO_ENTRY 1
#endif
#ifndef PTRACE_SYSCALL_INFO_EXIT
#define PTRACE_SYSCALL_INFO_EXIT 2
#endif
#ifndef PTRACE_SYSCALL_INFO_SECCOMP
#define PTRACE_SYSCALL_INFO_SECCOMP 3
#endif

#endif  // SSI_BACKPORTS_SYS_PTRACE_H_
