// Entry and exit code of the fast path handler, and its two primitives with
// side effects. The tracer can recover the program's registers at every
// instruction (unwind.cc).
#include "fs/fast_path/shared_page.h"

        .section .text.head,"ax"
head:                                   // fast_path::CodeHead
        .long   1
        .long   FastPathEntry - head
        .long   framed - head
        .long   unframed - head
        .long   called - head
        .long   stored - head

        .balign 16
        .globl  FastPathEntry
FastPathEntry:
        cmpl    $0, head(%rip)
        je      unframed
        .set    at, -SSI_FRAME_BELOW
        .irp    r, rax, rdi, rsi, rdx, r10, r8, r9, rbx, rbp, r12, r13, r14, r15, rcx
        mov     %\r, at(%rsp)
        .set    at, at + 8
        .endr
        movq    $-4096, SSI_FRAME_MADE - SSI_FRAME_BELOW(%rsp)  // kNotMade
        lea     -SSI_FRAME_BELOW(%rsp), %rsp
framed:
        mov     %rsp, %rdi
        not     %rdi
        mov     %rdi, SSI_FRAME_SELF(%rsp)
        mov     %rsp, %rdi
        lea     head + SSI_FAST_PATH_CODE_SIZE(%rip), %rsi
        call    FastPathMain                // returns rax and the resume ip
        movq    $0, SSI_FRAME_SELF(%rsp)
        mov     %rdx, %rcx
        mov     $0x246, %r11d           // flags, as `syscall` leaves them
        .set    at, 8
        .irp    r, rdi, rsi, rdx, r10, r8, r9
        mov     at(%rsp), %\r
        .set    at, at + 8
        .endr
        lea     SSI_FRAME_BELOW(%rsp), %rsp
unframed:
        jmp     *%rcx

// long FastPathCall(a, b, c, d, e, long* result, long number). The sixth
// argument is 0. The seccomp filter relies on this being in the first page.
        .globl  FastPathCall
        .hidden FastPathCall
FastPathCall:
        mov     8(%rsp), %rax
        mov     %rcx, %r10
        push    %rbx
        mov     %r9, %rbx
        xor     %r9d, %r9d
        syscall
called:
        mov     %rax, (%rbx)
        pop     %rbx
        ret

// long FastPathStore(long* where, long value, long gives, long* result)
        .globl  FastPathStore
        .hidden FastPathStore
FastPathStore:
        mov     %rdx, %rax
        push    %rbx
        mov     %rcx, %rbx
        mov     %rsi, (%rdi)
stored:
        jmp     called

        .section .note.GNU-stack,"",@progbits
