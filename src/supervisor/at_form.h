// Expresses an older path call through the *at call that subsumes it, as
// stat(2) through fstatat(2), so that src/fs handles only the latter. The
// rows are in calls/files.h. The freestanding fast path handler includes this
// file too.
#ifndef SSI_SUPERVISOR_AT_FORM_H_
#define SSI_SUPERVISOR_AT_FORM_H_

#include <stdint.h>

namespace ssi::supervisor {

struct AtForm {
  static constexpr int kCount = 15;
  static constexpr int kArgs = 5;

  // Fills in the arguments of the *at call, and returns its number.
  uint64_t Convert(const uint64_t* older, uint64_t* at) const volatile {
    for (const int64_t from : args) {
      *at++ = from >= 1 && from <= kArgs ? older[from - 1]
                                         : static_cast<uint64_t>(from);
    }
    return at_nr;
  }

  uint16_t nr;
  uint16_t at_nr;
  int16_t args[kArgs];  // 1 to 5: that argument of `nr`; otherwise a constant
};

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_AT_FORM_H_
