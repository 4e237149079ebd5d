// Two processes that see different file systems under the same names, as two
// nodes do.
#ifndef SSI_TEST_INTEGRATION_FS_TWO_NODES_H_
#define SSI_TEST_INTEGRATION_FS_TWO_NODES_H_

#include <chrono>
#include <functional>
#include <string>

#include "fs/file_inquiry.h"

namespace ssi::test {

// Ends the test as skipped where users may not mount. To be called first.
void SkipWithoutMounts();

// What makes a node of a process that has mounts of its own. False: could not.
using Mounts = std::function<bool()>;

// It sees what this process does.
inline bool NoMounts() {
  return true;
}
// Mounts `from` over `directory`; `flags` of mount(2) besides.
bool Bind(const std::string& from, const std::string& directory,
          unsigned long flags = 0);
bool MountMemory(const std::string& directory);

// What the node `asked` lacks of what `asker` needs: a line "STATE PATH" each,
// in the order of the paths, or what went wrong.
std::string AskAcross(
    const Mounts& asker, const Mounts& asked,
    const std::function<FileInquiry::Needs()>& needs,
    std::chrono::milliseconds limit = std::chrono::seconds(30));

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_FS_TWO_NODES_H_
