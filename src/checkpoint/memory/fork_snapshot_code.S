// Injected code that double-forks a snapshot (fork_snapshot.h). It runs in a
// page that all three processes share. The original process is stopped after
// the first system call, so only its CLONE_VM child runs the rest. That child
// forks the snapshot and exits once the snapshot is ready.
//
// The code uses no stack: the three processes would write to the same one.

#define SYS_RT_SIGPROCMASK 14
#define SYS_PAUSE 34
#define SYS_CLONE 56
#define SYS_SETSID 112
#define SYS_PRCTL 157
#define SYS_FUTEX 202
#define SYS_EXIT_GROUP 231
#define SYS_CLOSE_RANGE 436

#define CLONE_FILES 0x400
#define CLOSE_RANGE_UNSHARE 2
#define FUTEX_WAIT 0
#define FUTEX_WAKE 1
#define SIG_SETMASK 2
#define PR_SET_NAME 15
#define PR_SET_PTRACER 0x59616d61

        .section .rodata
        .globl  ssi_snapshot_code
        .globl  ssi_snapshot_report
        .globl  ssi_snapshot_code_end
        .balign 16
ssi_snapshot_code:
        syscall                                 // clone(2)

        mov     $CLONE_FILES, %edi
        xor     %esi, %esi
        xor     %edx, %edx
        xor     %r10d, %r10d
        xor     %r8d, %r8d
        mov     $SYS_CLONE, %eax
        syscall
        test    %eax, %eax
        jz      .Lkeeper
        mov     %eax, .Lpid(%rip)
        js      .Lend
        lea     .Lready(%rip), %rdi             // wait, with a timeout
        xor     %esi, %esi                      // FUTEX_WAIT
        xor     %edx, %edx
        lea     .Llimit(%rip), %r10
        mov     $SYS_FUTEX, %eax
        syscall
.Lend:
        xor     %edi, %edi
        mov     $SYS_EXIT_GROUP, %eax
        syscall

// The snapshot drops everything that others could notice: its fds, since
// readers wait for the last writer; its terminal and process group, which
// receive signals; and its name. The fd table is unshared first, so that
// closing flushes nothing.
.Lkeeper:
        xor     %edi, %edi
        mov     $-1, %esi
        mov     $CLOSE_RANGE_UNSHARE, %edx
        mov     $SYS_CLOSE_RANGE, %eax
        syscall
        mov     %eax, .Lready(%rip)             // 0 or -errno
        test    %eax, %eax
        jnz     .Ltell
        mov     $SYS_SETSID, %eax
        syscall
        mov     $SIG_SETMASK, %edi
        lea     .Lall(%rip), %rsi
        xor     %edx, %edx
        mov     $8, %r10d
        mov     $SYS_RT_SIGPROCMASK, %eax
        syscall
        mov     $PR_SET_NAME, %edi
        lea     .Lname(%rip), %rsi
        mov     $SYS_PRCTL, %eax
        syscall
        mov     $PR_SET_PTRACER, %edi           // Yama may allow only ancestors
        mov     .Lreader(%rip), %esi
        mov     $SYS_PRCTL, %eax
        syscall
        movl    $1, .Lready(%rip)
.Ltell:
        lea     .Lready(%rip), %rdi
        mov     $FUTEX_WAKE, %esi
        mov     $1, %edx
        mov     $SYS_FUTEX, %eax
        syscall
.Lsleep:
        mov     $SYS_PAUSE, %eax
        syscall
        jmp     .Lsleep

        .balign 8
.Lall:
        .quad   -1
.Llimit:
        .quad   5, 0                            // seconds
.Lname:
        .asciz  "ssi-keeper"
        .balign 8
ssi_snapshot_report:                              // Report in fork_snapshot.cc
.Lreader:
        .long   0
.Lpid:
        .long   0
.Lready:
        .long   0
ssi_snapshot_code_end:

        .section .note.GNU-stack,"",@progbits
