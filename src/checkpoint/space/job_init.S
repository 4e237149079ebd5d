// The init (pid 1) of a job's pid namespace. It only sleeps. It starts with
// SIGCHLD ignored, so the kernel reaps the orphans that it inherits. Its
// parent-death signal kills it when its creator exits, and the kernel then
// kills all processes in the namespace.
        .globl  _start
_start:
        mov     $34, %eax       // pause(2)
        syscall
        jmp     _start
        .section .note.GNU-stack,"",@progbits
