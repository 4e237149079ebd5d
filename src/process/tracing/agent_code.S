// The agent's code (see agent_window.h). The offsets are those of WindowHead
// and AgentCall.
//
//   rbx   the window              r12d  the latest job taken
//   r13   the current syscall     r14d  the number of syscalls left
//
// The kernel preserves all of these across `syscall` (it clobbers only rcx and
// r11). There is no stack: rsp is 0. A signal handler never runs here, because
// the tracer intercepts every signal and delivers none.

#define POSTED 0
#define DONE   4
#define ARMED  8
#define COUNT  16
#define ALARM_AT 24
#define CALLS  64
#define CALL_SIZE 64
#define DATA   16384
#define COMPONENTS (DATA + 144)
#define OPERANDS   (DATA + 192)
#define RUNS_INSTRUCTION -2

#define SYS_FUTEX 202
#define FUTEX_WAIT 0
#define FUTEX_WAKE 1

        .section .rodata
        .globl  ssi_agent_code
        .globl  ssi_agent_code_end
        .globl  ssi_agent_in_call
        .balign 16
ssi_agent_code:
        mov     DONE(%rbx), %r12d
.Lwait:
        mov     POSTED(%rbx), %eax
        cmp     %r12d, %eax
        jne     .Lrun
        lea     POSTED(%rbx), %rdi
        xor     %esi, %esi                      // FUTEX_WAIT
        mov     %r12d, %edx
        xor     %r10d, %r10d                    // no time limit
        mov     $SYS_FUTEX, %eax
        syscall
        jmp     .Lwait
.Lrun:
        mov     %eax, %r12d
        mov     COUNT(%rbx), %r14d
        lea     CALLS(%rbx), %r13
.Lnext:                                         // at least one syscall
        mov     0(%r13), %rax
        cmp     $RUNS_INSTRUCTION, %rax
        je      .Linstruction
        mov     8(%r13), %rdi
        mov     16(%r13), %rsi
        mov     24(%r13), %rdx
        mov     32(%r13), %r10
        mov     40(%r13), %r8
        mov     48(%r13), %r9
        syscall
// The return address of a requested syscall. From here until the jump to
// .Lwait, a single-syscall job has executed it, so the ip alone tells the
// tracer whether it is still to be executed (SkipCall).
ssi_agent_in_call:
        mov     %rax, 56(%r13)
        add     $CALL_SIZE, %r13
        dec     %r14d
        jnz     .Lnext
        mov     %r12d, DONE(%rbx)
        xor     %eax, %eax
        xchg    %eax, ARMED(%rbx)               // a full barrier as well
        cmp     $1, %eax
        je      .Lwake_loop
        cmp     $2, %eax
        jne     .Lwait
        mov     ALARM_AT(%rbx), %rdi
        lock incl (%rdi)
        jmp     .Lwake
.Lwake_loop:
        lea     DONE(%rbx), %rdi
.Lwake:
        mov     $FUTEX_WAKE, %esi
        mov     $0x7fffffff, %edx               // a word may be changing waiters
        mov     $SYS_FUTEX, %eax
        syscall
        jmp     .Lwait

// A job that executes one instruction of the program. The data area starts with
// the program's flags and registers (RemoteAccess::State) and the address of
// the instruction, which is followed by `ret`. Meanwhile the agent owns only
// rsp. For a vector instruction, COMPONENTS is the mask for the XSAVE area at
// OPERANDS.
.Linstruction:
        mov     COMPONENTS(%rbx), %eax
        xor     %edx, %edx
        test    %eax, %eax
        jz      .Lload
        xrstor  OPERANDS(%rbx)
.Lload:
        lea     DATA(%rbx), %rsp
        lea     .Lbehind(%rip), %rax
        mov     %rax, 136(%rsp)
        popfq
        .irp    r, rax, rcx, rdx, rbx, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15
        pop     %\r
        .endr
        ret
.Lbehind:
        lea     -16(%rsp), %rsp
        .irp    r, r15, r14, r13, r12, r11, r10, r9, r8, rdi, rsi, rbp, rbx, rdx, rcx, rax
        push    %\r
        .endr
        pushfq
        lea     -DATA(%rsp), %rbx
        xor     %esp, %esp
        mov     COMPONENTS(%rbx), %eax
        xor     %edx, %edx
        test    %eax, %eax
        jz      .Lsaved
        xsave   OPERANDS(%rbx)
.Lsaved:
        mov     POSTED(%rbx), %r12d
        lea     CALLS(%rbx), %r13
        mov     $1, %r14d
        jmp     ssi_agent_in_call
ssi_agent_code_end:

        .section .note.GNU-stack,"",@progbits
