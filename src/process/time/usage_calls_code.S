// Trampolines that replace `mov $NUMBER, %eax; syscall` in the C library's
// getrusage and times (usage_calls.h). They preserve every register that
// `syscall` does.
//
// The offsets apply only while the vDSO's table of CPU clocks is filled, which
// is at home, and not in a forked child. If the table has changed by the end,
// the process has migrated in between, and the syscall is repeated.

#define SYS_GETPID 39
#define SYS_GETRUSAGE 98
#define SYS_TIMES 100

// Jumps to label 2 unless the offsets apply. Leaves the result on the stack.
.macro  begin number
        lea     -128(%rsp), %rsp                // the function's red zone
        push    %rdx
1:      mov     .Ltable(%rip), %rcx
        mov     (%rcx), %rdx
        mov     $\number, %eax
        syscall
        push    %rax
        test    %rax, %rax
        js      2f
        test    %edx, %edx
        jz      2f
        mov     $SYS_GETPID, %eax
        syscall
        cmp     .Lpid(%rip), %eax
        jne     2f
.endm

.macro  end back
2:      pop     %rax
        mov     .Ltable(%rip), %rcx
        cmp     (%rcx), %rdx
        jne     1b
        pop     %rdx
        lea     128(%rsp), %rsp
        notrack jmp *\back(%rip)
.endm

.macro  add_timeval at
        mov     .Ltimevals + \at(%rip), %rax
        mov     .Ltimevals + \at + 8(%rip), %rcx
        add     \at + 8(%rsi), %rcx
        cmp     $1000000, %rcx
        jb      3f
        sub     $1000000, %rcx
        inc     %rax
3:      add     %rax, \at(%rsi)
        mov     %rcx, \at + 8(%rsi)
.endm

        .section .rodata
        .globl  ssi_usage_getrusage
        .globl  ssi_usage_times
        .globl  ssi_usage_data
        .balign 16
ssi_usage_getrusage:
        begin   SYS_GETRUSAGE
        test    %edi, %edi                      // RUSAGE_SELF
        jnz     2f
        add_timeval 0
        add_timeval 16
        end     .Lback_in_getrusage

ssi_usage_times:
        begin   SYS_TIMES
        test    %rdi, %rdi
        jz      2f
        mov     .Lticks(%rip), %rax
        add     %rax, (%rdi)
        mov     .Lticks + 8(%rip), %rax
        add     %rax, 8(%rdi)
        end     .Lback_in_times

// struct UsageData.
        .balign 8
ssi_usage_data:
.Lback_in_getrusage:    .quad   0
.Lback_in_times:        .quad   0
.Ltable:                .quad   0
.Lpid:                  .quad   0
.Ltimevals:             .quad   0, 0, 0, 0
.Lticks:                .quad   0, 0

        .section .note.GNU-stack,"",@progbits
