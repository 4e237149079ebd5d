# The glibc 2.28 sysroot of environment.yml depends on the headers of Linux 4.18,
# which lack most interfaces that ssi uses. The two versions cannot share an
# environment, so scripts/environment installs these in build/kernel-headers.
channels:
  - conda-forge
  - nodefaults
dependencies:
  - kernel-headers_linux-64 >=6.1
