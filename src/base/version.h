// The number of this release, which CMakeLists.txt reads too. Nodes, jobs and
// checkpoints report it, and `ssictl up` compares it. CHANGELOG.md has a
// section for each number.
#ifndef SSI_BASE_VERSION_H_
#define SSI_BASE_VERSION_H_

#ifndef SSI_VERSION  // tests build programs of other releases
#define SSI_VERSION "0.10.0"
#endif

#endif  // SSI_BASE_VERSION_H_
