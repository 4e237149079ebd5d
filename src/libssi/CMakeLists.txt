# The C library that users link into their programs. It depends on no other part
# of ssi. ssi::ssi is the static library, ssi::shared the shared one.
add_library(ssi_c OBJECT ssi.c)
target_include_directories(ssi_c PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_definitions(ssi_c PRIVATE _GNU_SOURCE)
set_target_properties(ssi_c PROPERTIES
  C_STANDARD 23 C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON)

foreach(kind STATIC SHARED)
  string(TOLOWER ssi_${kind} target)
  add_library(${target} ${kind} $<TARGET_OBJECTS:ssi_c>)
  target_include_directories(${target} INTERFACE
    $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}>
    $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  set_target_properties(${target} PROPERTIES
    LINKER_LANGUAGE C OUTPUT_NAME ssi VERSION ${PROJECT_VERSION} SOVERSION 0)
endforeach()
set_target_properties(ssi_static PROPERTIES EXPORT_NAME ssi)
set_target_properties(ssi_shared PROPERTIES EXPORT_NAME shared)
add_library(ssi::ssi ALIAS ssi_static)
add_library(ssi::shared ALIAS ssi_shared)

if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()

target_link_libraries(ssi_c PRIVATE ssi_flags ssi_sanitize)
target_link_options(ssi_shared PRIVATE
  $<TARGET_PROPERTY:ssi_sanitize,INTERFACE_LINK_OPTIONS>)

# For find_package(ssi).
set(cmake_folder ${CMAKE_INSTALL_LIBDIR}/cmake/ssi)
install(TARGETS ssi_static ssi_shared EXPORT ssi
        DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(EXPORT ssi NAMESPACE ssi:: FILE ssi-config.cmake
        DESTINATION ${cmake_folder})
include(CMakePackageConfigHelpers)
write_basic_package_version_file(ssi-config-version.cmake
                                 COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ssi-config-version.cmake
        DESTINATION ${cmake_folder})

# Use a relative prefix: the install directory may be overridden or moved.
file(RELATIVE_PATH SSI_PREFIX
     ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
string(REGEX REPLACE "/$" "" SSI_PREFIX "${SSI_PREFIX}")
configure_file(ssi.pc.in ssi.pc @ONLY)
install(FILES ssi.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ssi.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
