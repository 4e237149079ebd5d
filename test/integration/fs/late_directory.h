// FUSE file systems that imitate a network file system with stale caches or a
// dead server. Used by served_files_test.cc.
#ifndef SSI_TEST_INTEGRATION_FS_LATE_DIRECTORY_H_
#define SSI_TEST_INTEGRATION_FS_LATE_DIRECTORY_H_

#include <chrono>
#include <string>

namespace ssi::test {

// Skips the test if this user cannot mount FUSE. Call it first.
void SkipWithoutFuse();

// Mounts a view of `backing` over `directory`, in which files appear `late`
// after their creation and with different inodes. A thread serves it until the
// process exits. It supports only files, and no directory listings.
bool MountLate(const std::string& backing, const std::string& directory,
               std::chrono::milliseconds late);

// Mounts a file system that never answers.
bool MountHanging(const std::string& directory);

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_FS_LATE_DIRECTORY_H_
