// The fd range that ssi reserves in a guest's local process. If the program
// uses an fd in this range, that file is accessed at home. Used by the seccomp
// filter, FileMapper and the fast path, including its freestanding handler.
#ifndef SSI_SUPERVISOR_OWN_NUMBERS_H_
#define SSI_SUPERVISOR_OWN_NUMBERS_H_

namespace ssi::supervisor {

constexpr int kFirstOwnNumber = 1000;
// Each is open for one injected call only. Fast path calls cannot reach them.
constexpr int kNumberToMap = 1022;
constexpr int kNumberOfPage = 1023;

constexpr bool IsOwnNumber(int number) {
  return kFirstOwnNumber <= number && number <= kNumberOfPage;
}

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_OWN_NUMBERS_H_
