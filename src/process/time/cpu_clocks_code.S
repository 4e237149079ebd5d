// What home's vdso does for a clock that it does not read itself, in a process
// that has used CPU time elsewhere (cpu_clocks.h): the system call, and then what
// the table has for that clock. It stands in place of `mov $228, %eax; syscall`,
// so it keeps every register that `syscall` keeps.
//
//   edi   the clock              rsi   struct timespec *
//   rdx   its entry in the table, or the last one, which is empty
//
// The table is asked for the clock by the name that clock_getcpuclockid(3)
// gives it, with the number of the process or thread in it: so a child, which
// has a copy of all this, finds nothing. A thread that is to move finishes this
// first (leave_vdso.h); only one whose signal handler runs meanwhile can come
// back here elsewhere, where the table is empty.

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
        cmp     $-6, %edi                       // its other name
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
        .byte   0xe9                            // jmp to behind the `syscall`
ssi_cpu_clocks_back:
        .long   0
        .org    ssi_cpu_clocks + 192
.Ltable:

        .section .note.GNU-stack,"",@progbits
