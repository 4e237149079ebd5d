#ifndef SSI_TEST_INTEGRATION_FS_LATE_DIRECTORY_H_
#define SSI_TEST_INTEGRATION_FS_LATE_DIRECTORY_H_

#include <chrono>
#include <string>

namespace ssi::test {

// Ends the test as skipped where this user may have no FUSE file system. To be
// called first.
void SkipWithoutFuse();

// Mounts over `directory` what is in `backing`, as a file server's client may show
// it: files some time after they were made, and with other inodes. Served by a
// thread of this process until that ends. Shows files alone, and no folder's
// list.
bool MountLate(const std::string& backing, const std::string& directory,
               std::chrono::milliseconds late);

// One that nobody serves.
bool MountHanging(const std::string& directory);

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_FS_LATE_DIRECTORY_H_
