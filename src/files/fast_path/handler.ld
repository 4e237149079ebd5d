/* The gate as bytes that run at any address; its page lies behind them. */
SECTIONS {
  . = 0;
  .text : { *(.text.head) *(.text*) *(.rodata*) }
  .data : { *(.data*) *(.bss*) }
  ASSERT(SIZEOF(.data) == 0, "the gate has no variables")
  ASSERT(. <= 16384, "the gate is larger than SSI_GATE_CODE_SIZE")
  /DISCARD/ : { *(.note*) *(.comment) *(.eh_frame*) }
}
