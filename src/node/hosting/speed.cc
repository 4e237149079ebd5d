#include "node/hosting/speed.h"

#include <time.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <sstream>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/files.h"
#include "base/paths.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Rounds per second on the reference CPU: 3 GHz at 10 cycles per round.
constexpr double kStandardRate = 300e6;
constexpr unsigned kRounds = 1'500'000;  // 5 ms
constexpr int kSlices = 10;
constexpr Nanos kLongest = 200ms;

// A dependency chain of one multiplication and one L1 cache load per round.
std::uint64_t Compute(std::uint64_t value) {
  static constexpr std::size_t kEntries = 2048;
  static const auto kTable = [] {
    std::array<std::uint64_t, kEntries> table{};
    std::uint64_t next = 1;
    for (auto& entry : table) {
      next = next * 6364136223846793005U + 1442695040888963407U;
      entry = next;
    }
    return table;
  }();
  for (unsigned i = 0; i < kRounds; ++i) {
    value = value * 6364136223846793005U + kTable[value >> 53];
  }
  return value;
}

// Uses the fastest slice, since interference only makes a slice slower.
double Measure() {
  SystemClock clock;
  Nanos begun = clock.Monotonic();
  Nanos best = Nanos::max();
  volatile std::uint64_t value = 1;
  for (int i = 0; i < kSlices && clock.Monotonic() - begun < kLongest; ++i) {
    Nanos before = CpuTimeOfThisThread();
    value = Compute(value);
    best = std::min(best, CpuTimeOfThisThread() - before);
  }
  double speed = kRounds / InSeconds(best) / kStandardRate;
  constexpr double kDigits = 100;
  return std::max(1 / kDigits, std::round(speed * kDigits) / kDigits);
}

std::string CpuModel() {
  auto text = ReadFile("/proc/cpuinfo");
  auto at = text ? text->find("model name") : std::string::npos;
  if (at == std::string::npos) {
    return "unknown";
  }
  auto colon = text->find(": ", at);
  auto end = text->find('\n', at);
  return colon < end ? text->substr(colon + 2, end - colon - 2) : "unknown";
}

}  // namespace

std::string SpeedPath() {
  const auto cache = CacheDir();
  const bool is_usable =
      cache && cache->starts_with('/') && MakePrivateDir(*cache);
  return (is_usable ? *cache : RuntimeDir()) + "/speed";
}

double SpeedOfCpu(const std::string& path) {
  std::string model = CpuModel();
  if (auto kept = ReadFile(path)) {
    std::istringstream stream(*kept);  // "SPEED MODEL"
    double speed = 0;
    std::string its_model;
    if (stream >> speed && speed > 0 && stream.get() == ' ' &&
        std::getline(stream, its_model) && its_model == model) {
      return speed;
    }
  }
  double speed = Measure();
  // If this fails, the next caller measures again.
  (void)WriteFileAtomically(path, fmt::format("{:.2f} {}\n", speed, model),
                            0600);
  return speed;
}

}  // namespace ssi
