// Embeds the fast path handler's machine code in ssid. SSI_FAST_PATH_CODE is
// the path of the binary in the build directory.
        .section .rodata
        .globl  ssi_fast_path_code
        .globl  ssi_fast_path_code_end
        .balign 16
ssi_fast_path_code:
        .incbin SSI_FAST_PATH_CODE
ssi_fast_path_code_end:
        .section .note.GNU-stack,"",@progbits
