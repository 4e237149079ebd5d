// The program job_init as bytes of ours, so that there is no second file to be
// found. SSI_JOB_INIT is its path in the build folder.
        .section .rodata
        .globl  ssi_job_init
        .globl  ssi_job_init_end
        .balign 16
ssi_job_init:
        .incbin SSI_JOB_INIT
ssi_job_init_end:
        .section .note.GNU-stack,"",@progbits
