// The gate's code as bytes of ssid's own. SSI_FAST_PATH_CODE is its path in the
// build folder.
        .section .rodata
        .globl  ssi_fast_path_code
        .globl  ssi_fast_path_code_end
        .balign 16
ssi_fast_path_code:
        .incbin SSI_FAST_PATH_CODE
ssi_fast_path_code_end:
        .section .note.GNU-stack,"",@progbits
