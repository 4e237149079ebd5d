// Embeds the preloaded library, and an empty one for 32-bit programs, so that
// every way of installing ssi-job includes them.
        .section .rodata
        .globl  ssi_wide_64, ssi_wide_64_end, ssi_wide_32, ssi_wide_32_end
ssi_wide_64:
        .incbin SSI_WIDE_64
ssi_wide_64_end:
ssi_wide_32:
        .incbin SSI_WIDE_32
ssi_wide_32_end:
        .section .note.GNU-stack,"",@progbits
