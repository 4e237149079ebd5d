# Checks the compiler and the kernel headers, and adapts to an older C library.
include(CheckCXXSourceCompiles)

# ssi_require(<variable> <source> <message>...) stops unless the source compiles
# and links. A failure is not cached.
function(ssi_require variable source)
  check_cxx_source_compiles("${source}\nint main() {}" ${variable})
  if(NOT ${variable})
    unset(${variable} CACHE)
    # The leading space keeps CMake from wrapping the message.
    message(FATAL_ERROR " " ${ARGN})
  endif()
endfunction()

ssi_require(SSI_COMPILER_CAN "#include <expected>
  static_assert(_GLIBCXX_RELEASE >= 16);
  std::expected<void, int> result;"
  "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} cannot build ssi: name "
  "GCC 16 or newer in CC and CXX, or run SSI_ENVIRONMENT=conda scripts/build")

set(SSI_KERNEL_HEADERS "" CACHE PATH
    "Directory with linux/ and asm/, to use instead of the compiler's")
if(SSI_KERNEL_HEADERS)
  include_directories(SYSTEM ${SSI_KERNEL_HEADERS})
  set(CMAKE_REQUIRED_INCLUDES ${SSI_KERNEL_HEADERS})
endif()
ssi_require(SSI_KERNEL_HEADERS_SUFFICE "#include <linux/version.h>
  static_assert(LINUX_VERSION_CODE >= KERNEL_VERSION(6, 1, 0));"
  "ssi needs the headers of Linux 6.1 or newer to build: name their directory in "
  "SSI_KERNEL_HEADERS, or run SSI_ENVIRONMENT=conda scripts/build")
unset(CMAKE_REQUIRED_INCLUDES)

check_cxx_source_compiles("#include <features.h>
  static_assert(__GLIBC_PREREQ(2, 36));
  int main() {}" SSI_GLIBC_2_36)
if(NOT SSI_GLIBC_2_36)
  include_directories(SYSTEM ${PROJECT_SOURCE_DIR}/backports/glibc)
  # Before 2.34 these are separate libraries.
  string(APPEND CMAKE_CXX_STANDARD_LIBRARIES " -lutil -lrt -ldl -lpthread")
endif()
