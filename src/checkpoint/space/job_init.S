// The init of a job's space: pid 1 there. It does nothing. Orphans become its
// children, and it was started with SIGCHLD ignored, so that the kernel reaps
// them. Its parent-death signal ends it with its maker, and the kernel then ends
// all in its pid namespace.
        .globl  _start
_start:
        mov     $34, %eax       // pause(2)
        syscall
        jmp     _start
        .section .note.GNU-stack,"",@progbits
