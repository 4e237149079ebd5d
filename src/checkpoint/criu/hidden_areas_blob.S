// The module for criu as bytes of ours, so that there is no second file to be
// found. SSI_HIDDEN_AREAS is its path in the build folder.
        .section .rodata
        .globl  ssi_hidden_areas
        .globl  ssi_hidden_areas_end
        .balign 16
ssi_hidden_areas:
        .incbin SSI_HIDDEN_AREAS
ssi_hidden_areas_end:
        .section .note.GNU-stack,"",@progbits
