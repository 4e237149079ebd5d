// Trampoline for the syscall fallback of clock_gettime in home's vDSO, in a
// process that has used CPU time elsewhere (cpu_clocks.h). It executes the
// syscall and adds the table's offset for that clock. It replaces `mov $228,
// %eax; syscall`, so it preserves every register that `syscall` does.
//
//   edi   the clock              rsi   struct timespec *
//   rdx   its entry in the table, or the empty last entry
//
// The table is keyed by the ids of clock_getcpuclockid(3), which contain the
// pid or tid, so a forked child finds no entry in its copy. A thread finishes
// this code before it migrates (leave_vdso.h). Only a thread that is in a
// signal handler can resume it on another node, where the table is empty.

#define SYS_GETPID 39
#define SYS_GETTID 186
#define SYS_CLOCK_GETTIME 228

#define ENTRY_SIZE 16
#define NANOSECONDS 4
#define SECONDS 8

        .section .rodata
        .globl  ssi_cpu_clocks
        .globl  ssi_cpu_clocks_back
        .balign 16
ssi_cpu_clocks:
        lea     -128(%rsp), %rsp                // the function's red zone
        push    %rdx
        mov     %edi, %eax
        cmp     $2, %edi                        // CLOCK_PROCESS_CPUTIME_ID
        je      .Lprocess
        cmp     $-6, %edi                       // its id for pid 0
        je      .Lprocess
        cmp     $3, %edi                        // CLOCK_THREAD_CPUTIME_ID
        je      .Lthread
        cmp     $-2, %edi
        jne     .Lfind
.Lthread:
        mov     $SYS_GETTID, %eax
        syscall
        not     %eax
        lea     6(, %rax, 8), %eax
        jmp     .Lfind
.Lprocess:
        mov     $SYS_GETPID, %eax
        syscall
        not     %eax
        lea     2(, %rax, 8), %eax
.Lfind:
        lea     .Ltable - ENTRY_SIZE(%rip), %rdx
.Lnext:
        add     $ENTRY_SIZE, %rdx
        cmpl    $0, (%rdx)
        je      .Lask
        cmp     %eax, (%rdx)
        jne     .Lnext
.Lask:
        mov     $SYS_CLOCK_GETTIME, %eax
        syscall
        test    %eax, %eax
        jne     .Lend
        mov     NANOSECONDS(%rdx), %ecx
        mov     SECONDS(%rdx), %r11
        add     8(%rsi), %rcx
        cmp     $1000000000, %rcx
        jb      .Lstore
        sub     $1000000000, %rcx
        inc     %r11
.Lstore:
        mov     %rcx, 8(%rsi)
        add     %r11, (%rsi)
.Lend:
        pop     %rdx
        lea     128(%rsp), %rsp
        .byte   0xe9                            // jmp past the `syscall`
ssi_cpu_clocks_back:
        .long   0
        .skip   2 * 3 + 5                       // argument moves, jmp to the top
        .org    ssi_cpu_clocks + 192
.Ltable:

        .section .note.GNU-stack,"",@progbits
