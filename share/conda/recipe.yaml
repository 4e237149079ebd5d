# The conda package: rattler-build build --recipe share/conda/recipe.yaml
# It has no CRIU, which conda-forge lacks; docs/install.md says how to add it.
context:
  version: 0.10.0

package:
  name: ssi
  version: ${{ version }}

source:
  path: ../..

build:
  number: 0
  skip: not (linux and x86_64)
  script:
    - >-
      cmake --preset release -B ../build -DCMAKE_INSTALL_PREFIX=$PREFIX
      -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_PREFIX_PATH=$PREFIX
      -DBUILD_TESTING=OFF -DSSI_STATIC=OFF
      -DSSI_KERNEL_HEADERS=$PREFIX/x86_64-conda-linux-gnu/sysroot/usr/include
    - cmake --build ../build --parallel $CPU_COUNT --target installed
    - cmake --install ../build --strip

requirements:
  build:
    - gcc_linux-64 16.*
    - gxx_linux-64 16.*
    - sysroot_linux-64 2.28.*
    - cmake >=4.4
    - ninja
    - pkg-config
  host:
    - cli11
    - fmt
    - kernel-headers_linux-64 >=6.1
    - libabseil
    - libboost-headers
    - libfuse3
    - libprotobuf
    - libseccomp >=2.5
    - ncurses
    - openssl >=3
    - spdlog >=1.14
    - xxhash
    - zlib
    - zstd
  ignore_run_exports:
    by_name: [fmt, spdlog]  # only their headers are used

tests:
  - script:
      - ssirun --version | grep -F " ${{ version }}"
      - export SSI_RUNTIME_DIR=$(mktemp -d)
      - trap 'ssictl local down' EXIT
      - ssictl local up -n 2
      - test "$(ssirun --on n2 ssictl where)" = n2

about:
  summary: Live migration of Linux processes across a cluster, without root
  license: Apache-2.0
  license_file: LICENSE
