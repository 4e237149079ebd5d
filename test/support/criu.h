// Locates CRIU, through `ssictl get-criu --where`, for the checkpoint and
// whole-job migration tests.
#ifndef SSI_TEST_SUPPORT_CRIU_H_
#define SSI_TEST_SUPPORT_CRIU_H_

#include <string>

#include "support/child.h"

namespace ssi::test {

// Returns the path of the criu that scripts/get-criu has built, or skips the
// test.
inline std::string CriuOrSkip() {
  Spawn spawn;
  spawn.command = {std::string(SSI_BIN_DIR) + "/ssictl", "get-criu", "--where"};
  Output found = RunToEnd(spawn);
  if (found.out.empty()) {
    SkipTest(found.err);
  }
  return found.out.substr(0, found.out.find('\n'));
}

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_CRIU_H_
