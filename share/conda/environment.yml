# The build and test environment for users who cannot install system packages.
# scripts/environment creates it in build/env.
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Toolchain. Programs built against this sysroot run on glibc 2.28 and newer.
  - gcc 16.*
  - gxx 16.*
  - binutils
  - sysroot_linux-64 2.28.*
  - cmake >=4.4
  - ninja
  - make
  - pkg-config
  - ccache
  # Libraries of ssi
  - cli11
  - fmt
  - libboost-headers
  - libfuse3
  - libprotobuf
  - libseccomp >=2.5
  - ncurses
  - openssl >=3
  - spdlog >=1.14  # the solver would pair older ones with an incompatible fmt
  - xxhash
  - zstd
  # To build CRIU
  - libcap
  - libnl
  - libuuid
  - protobuf-c
  - xz
  # To run the tests
  - catch2
  - procps-ng
  - python 3.11.*  # also a workload: newer ones fork and warn differently
  # Programs that the tests migrate or use
  - bc
  - bzip2
  - gawk
  - glpk
  - jq
  - numpy
  - sqlite >=3.40  # older ones overwrite the library that Python needs
  - strace
