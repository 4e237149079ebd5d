// Embeds scripts/packages and scripts/get-criu as one script, because the
// binaries are often copied without any other files.
        .section .rodata
        .globl  ssi_get_criu
        .globl  ssi_get_criu_end
ssi_get_criu:
        .incbin SSI_PACKAGES
        .ascii  "\n"
        .incbin SSI_GET_CRIU
ssi_get_criu_end:
        .section .note.GNU-stack,"",@progbits
