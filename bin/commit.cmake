# Writes OUTPUT, a source file that names the commit of the tree SOURCE. Run on
# every build; the file changes only when the commit does.
set(commit "$Format:%h$")  # git archive fills this in (.gitattributes)
if(commit MATCHES "Format")
  execute_process(
    COMMAND git -C ${SOURCE} describe --always --abbrev=12 --dirty --exclude=*
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT commit)
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "const char ssi_commit[] = \"${commit}\";\n")
