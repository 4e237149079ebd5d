#include "cluster/balance/cpu_pressure.h"

#include <string>

#include "support/child.h"

namespace ssi::test {

namespace {

// Seconds so far: "some avg10=... total=MICROSECONDS".
double WaitedForCpus() {
  const std::string field = "total=";
  std::string text = ReadAllOf("/proc/pressure/cpu");
  auto at = text.find(field);
  return at == std::string::npos
             ? 0
             : std::stod(text.substr(at + field.size())) / 1e6;
}

}  // namespace

CpuPressure::CpuPressure()
    : begin_(std::chrono::steady_clock::now()), waited_(WaitedForCpus()) {}

double CpuPressure::Part() const {
  std::chrono::duration<double> passed =
      std::chrono::steady_clock::now() - begin_;
  return (WaitedForCpus() - waited_) / passed.count();
}

}  // namespace ssi::test
