// Descriptors of a guest's kernel that are the runtime's. What the program has
// under these numbers is home's. Read by the freestanding gate, too.
#ifndef SSI_SUPERVISOR_OWN_NUMBERS_H_
#define SSI_SUPERVISOR_OWN_NUMBERS_H_

namespace ssi::supervisor {

constexpr int kFirstOwnNumber = 1000;
// For one injected call each. No call at the gate reaches them.
constexpr int kNumberToMap = 1022;
constexpr int kNumberOfPage = 1023;

constexpr bool IsOwnNumber(int number) {
  return kFirstOwnNumber <= number && number <= kNumberOfPage;
}

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_OWN_NUMBERS_H_
