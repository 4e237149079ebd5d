// Simulates two nodes by two processes with different mounts, and runs a
// FileInquiry between them. Used by the tests in integration/fs.
#ifndef SSI_TEST_INTEGRATION_FS_TWO_NODES_H_
#define SSI_TEST_INTEGRATION_FS_TWO_NODES_H_

#include <chrono>
#include <functional>
#include <string>

#include "fs/shared/file_inquiry.h"

namespace ssi::test {

// Skips the test if this user cannot mount. Call it first.
void SkipWithoutMounts();

// Sets up a node's mounts in its own namespace. Returns false on failure.
using Mounts = std::function<bool()>;

// The node sees the same files as the test.
inline bool NoMounts() {
  return true;
}
// Bind-mounts `from` over `directory`, with additional mount(2) `flags`.
bool Bind(const std::string& from, const std::string& directory,
          unsigned long flags = 0);
bool MountMemory(const std::string& directory);

// Returns the files that `asker` needs and `asked` lacks, as lines "STATE PATH"
// sorted by path, or an error message.
std::string AskAcross(
    const Mounts& asker, const Mounts& asked,
    const std::function<FileInquiry::Needs()>& needs,
    std::chrono::milliseconds limit = std::chrono::seconds(30));

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_FS_TWO_NODES_H_
