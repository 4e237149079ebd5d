// The seed of every random choice in a test. It is fixed, so that a test's
// verdict depends on the commit alone. SSI_TEST_SEED overrides it: the long
// suite sets a new one for each run, and a failure prints how to repeat it.
#ifndef SSI_TEST_SUPPORT_SEED_H_
#define SSI_TEST_SUPPORT_SEED_H_

#include <cstdlib>
#include <iostream>

namespace ssi::test {

inline unsigned TestSeed() {
  constexpr unsigned kDefaultSeed = 1;
  const char* given = std::getenv("SSI_TEST_SEED");
  const unsigned seed =
      given == nullptr
          ? kDefaultSeed
          : static_cast<unsigned>(std::strtoul(given, nullptr, 10));
  std::cout << "SSI_TEST_SEED=" << seed << "\n" << std::flush;
  return seed;
}

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_SEED_H_
