// How a process of the job makes its keeper (fork_snapshot.h), in a page of memory that
// all three share. The process makes the first call and is stopped behind it; so
// what follows is done by its child alone, which shares its memory, too, and
// ends when the child of its own, the keeper, is ready.
//
// Nobody here has a stack: the three would write to the same one.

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
        lea     .Lready(%rip), %rdi             // at most for the time given
        xor     %esi, %esi                      // FUTEX_WAIT
        xor     %edx, %edx
        lea     .Llimit(%rip), %r10
        mov     $SYS_FUTEX, %eax
        syscall
.Lend:
        xor     %edi, %edi
        mov     $SYS_EXIT_GROUP, %eax
        syscall

// It lets go of all that others could notice: files, whose readers wait for their
// last writer; the terminal and the group that is sent signals; the name. A table
// of its own comes first: what is closed in it is flushed to nobody.
.Lkeeper:
        xor     %edi, %edi
        mov     $-1, %esi
        mov     $CLOSE_RANGE_UNSHARE, %edx
        mov     $SYS_CLOSE_RANGE, %eax
        syscall
        mov     %eax, .Lready(%rip)             // an error, as long as it is one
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
        mov     $PR_SET_PTRACER, %edi           // where Yama lets parents only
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
