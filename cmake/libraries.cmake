# Finds the libraries that ssi uses, and decides how they are linked.

# With static linking, one build runs on every distribution, and startup skips
# the dynamic loader.
option(SSI_STATIC "Link the programs statically" ON)
if(SSI_SANITIZE)
  set(SSI_STATIC OFF)   # a sanitizer's runtime is a shared library
endif()
if(SSI_STATIC)
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a .so)
  set(Protobuf_USE_STATIC_LIBS ON)
  set(OPENSSL_USE_STATIC_LIBS ON)
else()
  add_link_options(LINKER:--as-needed)   # protobuf lists 80 parts of Abseil
endif()

find_package(Threads REQUIRED)
# Asio, which is compiled once, in src/base. Packages with only Boost's headers lack
# the file that find_package() needs.
find_path(Boost_INCLUDE_DIR boost/asio/any_io_executor.hpp PATH_SUFFIXES include
          HINTS ${Boost_ROOT} ${BOOST_ROOT} ENV BOOST_ROOT REQUIRED)
add_library(Boost::headers INTERFACE IMPORTED)
target_include_directories(Boost::headers INTERFACE ${Boost_INCLUDE_DIR})
# From version 22 on protobuf needs Abseil, and only its own package file says so.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf REQUIRED)
endif()
find_package(spdlog REQUIRED)        # headers only, like fmt
find_package(fmt REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(CLI11 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(libseccomp REQUIRED IMPORTED_TARGET libseccomp)
pkg_check_modules(fuse3 REQUIRED IMPORTED_TARGET fuse3)
pkg_check_modules(libxxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(libzstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(ncursesw REQUIRED ncursesw tinfo)

if(SSI_STATIC)
  foreach(library IN LISTS Protobuf_LIBRARY OPENSSL_CRYPTO_LIBRARY
          libseccomp_LINK_LIBRARIES fuse3_LINK_LIBRARIES libzstd_LINK_LIBRARIES)
    if(library MATCHES "[.]so$")
      message(FATAL_ERROR " There is no static version of ${library}: install it, "
                          "or configure a new build directory with -DSSI_STATIC=OFF")
    endif()
  endforeach()
endif()

set(SSI_BUNDLE_LIBRARIES "" CACHE PATH
    "Install the shared libraries that the programs use from this directory")
