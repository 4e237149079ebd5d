// Measures CPU contention through /proc/pressure/cpu, so that balance_test.cc
// can tell whether it had the CPUs to itself.
#ifndef SSI_TEST_CLUSTER_BALANCE_CPU_PRESSURE_H_
#define SSI_TEST_CLUSTER_BALANCE_CPU_PRESSURE_H_

#include <chrono>

namespace ssi::test {

// The fraction of the time since construction in which a runnable task on this
// machine waited for a CPU.
class CpuPressure {
 public:
  // Two loops on two single-CPU nodes, with their daemons, stay below this.
  static constexpr double kQuiet = 0.15;

  CpuPressure();
  // Returns 0 if the kernel does not report it, so that no failure is excused.
  [[nodiscard]] double Part() const;

 private:
  std::chrono::steady_clock::time_point begin_;
  double waited_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_BALANCE_CPU_PRESSURE_H_
