# ssi_empty_library(<file> <option>...) links a shared object without contents,
# which needs no C library for its architecture.
function(ssi_empty_library file)
  add_custom_command(OUTPUT ${file}
    COMMAND ${CMAKE_C_COMPILER} -shared -nostdlib -s ${ARGN} -x c /dev/null -o ${file}
    VERBATIM)
endfunction()

set(for_32_bits ${CMAKE_CURRENT_BINARY_DIR}/empty32.so)
set(empty_libc ${CMAKE_CURRENT_BINARY_DIR}/empty_libc.so)
ssi_empty_library(${for_32_bits} -m32)
ssi_empty_library(${empty_libc} -Wl,-soname,libc.so.6)
add_custom_target(wide_empty_libraries DEPENDS ${for_32_bits} ${empty_libc})

# Loaded into users' programs. It is linked against an empty libc, so that it
# needs no symbol versions and loads with any glibc.
add_library(wide_preload MODULE
  preload/interposers.cc preload/launchers.cc preload/python.cc preload/settings.cc)
target_link_libraries(wide_preload PRIVATE ssi_flags)
target_compile_options(wide_preload PRIVATE -O2 -fno-exceptions -fno-rtti
  -fvisibility=hidden -fno-threadsafe-statics
  # These need libstdc++. A plain -U loses to the -Wp,-D of distributions.
  -Wp,-U_GLIBCXX_ASSERTIONS)
target_link_options(wide_preload PRIVATE -nostdlib -s
  LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/preload/exports.map
  LINKER:-z,now,--no-as-needed,${empty_libc},--as-needed)
set_target_properties(wide_preload PROPERTIES
  PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR} SKIP_BUILD_RPATH ON)
add_dependencies(wide_preload wide_empty_libraries)
# cmake/toolchain.cmake adds parts of an older glibc to every link.
set(CMAKE_CXX_STANDARD_LIBRARIES "")

ssi_library(wide COLD
  SOURCES environment.cc library.cc library_blob.S width.cc
  DEPS ssi::base ssi::balancer ssi::proto ssi::workers PkgConfig::libxxhash)
set(for_64_bits ${CMAKE_CURRENT_BINARY_DIR}/wide_preload.so)
set_source_files_properties(library_blob.S PROPERTIES
  COMPILE_DEFINITIONS "SSI_WIDE_64=\"${for_64_bits}\";SSI_WIDE_32=\"${for_32_bits}\""
  OBJECT_DEPENDS "${for_64_bits};${for_32_bits}")
add_dependencies(ssi_wide wide_preload)
