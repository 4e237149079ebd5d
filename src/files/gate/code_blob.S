// The gate's code as bytes of ssid's own. SSI_GATE_CODE is its path in the
// build folder.
        .section .rodata
        .globl  ssi_gate_code
        .globl  ssi_gate_code_end
        .balign 16
ssi_gate_code:
        .incbin SSI_GATE_CODE
ssi_gate_code_end:
        .section .note.GNU-stack,"",@progbits
