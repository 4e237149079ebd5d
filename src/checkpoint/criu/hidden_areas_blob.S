// Embeds the LD_PRELOAD library for CRIU, so that no second file has to be
// located at run time. SSI_HIDDEN_AREAS is its path in the build directory.
        .section .rodata
        .globl  ssi_hidden_areas
        .globl  ssi_hidden_areas_end
        .balign 16
ssi_hidden_areas:
        .incbin SSI_HIDDEN_AREAS
ssi_hidden_areas_end:
        .section .note.GNU-stack,"",@progbits
