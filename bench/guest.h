// Timing helpers for the benchmark programs. They use no ssi code, so that the
// same program is measured natively and on a remote node.
#ifndef SSI_BENCH_GUEST_H_
#define SSI_BENCH_GUEST_H_

#include <time.h>

#include <algorithm>
#include <cstdint>
#include <vector>

namespace bench {

// Uses the vdso, on a remote node too, so it costs no system call.
inline double Now() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return static_cast<double>(now.tv_sec) +
         static_cast<double>(now.tv_nsec) * 1e-9;
}

inline double Median(std::vector<double> values) {
  if (values.empty()) {
    return 0;
  }
  auto middle = values.begin() + static_cast<long>(values.size() / 2);
  std::nth_element(values.begin(), middle, values.end());
  return *middle;
}

}  // namespace bench

#endif  // SSI_BENCH_GUEST_H_
