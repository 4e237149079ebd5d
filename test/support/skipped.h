// Lets a test case report itself as skipped without exiting. Implemented in
// main.cc.
#ifndef SSI_TEST_SUPPORT_SKIPPED_H_
#define SSI_TEST_SUPPORT_SKIPPED_H_

#include <string>

namespace ssi::test {

// Makes ctest report this case as skipped, unless it fails. Unlike SkipTest it
// returns, so the case can clean up or check the rest.
void MarkSkipped(const std::string& why);

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_SKIPPED_H_
