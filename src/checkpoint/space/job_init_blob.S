// Embeds the job_init executable, so that no second file has to be located at
// run time. SSI_JOB_INIT is its path in the build directory.
        .section .rodata
        .globl  ssi_job_init
        .globl  ssi_job_init_end
        .balign 16
ssi_job_init:
        .incbin SSI_JOB_INIT
ssi_job_init_end:
        .section .note.GNU-stack,"",@progbits
