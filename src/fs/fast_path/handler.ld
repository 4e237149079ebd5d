/* Links the handler as position-independent bytes, followed by its page. */
SECTIONS {
  . = 0;
  .text : { *(.text.head) *(.text*) *(.rodata*) }
  .data : { *(.data*) *(.bss*) }
  ASSERT(SIZEOF(.data) == 0, "the handler has no variables")
  ASSERT(. <= 16384, "the handler is larger than SSI_FAST_PATH_CODE_SIZE")
  /DISCARD/ : { *(.note*) *(.comment) *(.eh_frame*) }
}
