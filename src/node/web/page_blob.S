// Embeds the files of the web UI, so that none has to be found at run time.
// Defines a table of name, begin and end pointers (see assets.cc).
        .macro  page_file name
        .pushsection .rodata
1:      .asciz  "\name"
2:      .incbin "\name"
3:
        .popsection
        .quad   1b, 2b, 3b
        .endm

        .section .data.rel.ro, "aw", @progbits
        .globl  ssi_page_files
        .globl  ssi_page_files_end
        .balign 8
ssi_page_files:
        page_file "index.html"
        page_file "icon.svg"
        page_file "style.css"
        page_file "api.js"
        page_file "cards.js"
        page_file "chart.js"
        page_file "dom.js"
        page_file "drag.js"
        page_file "format.js"
        page_file "main.js"
        page_file "menus.js"
        page_file "model.js"
        page_file "news.js"
        page_file "table.js"
        page_file "tasks.js"
ssi_page_files_end:
        .section .note.GNU-stack,"",@progbits
