#include "process/time/added_cpu_time.h"

#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <array>
#include <cstring>

namespace ssi {

void AddToRusage(std::span<std::byte> bytes, const CpuTime& more) {
  std::array<timeval, 2> used{};
  if (bytes.size() < sizeof used) {
    return;
  }
  std::memcpy(used.data(), bytes.data(), sizeof used);
  for (auto [value, added] :
       {std::pair(&used[0], more.user), std::pair(&used[1], more.system)}) {
    auto micros = std::chrono::duration_cast<std::chrono::microseconds>(added);
    value->tv_usec += micros.count() % 1'000'000;
    value->tv_sec += micros.count() / 1'000'000 + value->tv_usec / 1'000'000;
    value->tv_usec %= 1'000'000;
  }
  std::memcpy(bytes.data(), used.data(), sizeof used);
}

void AddToTicks(std::span<std::byte> bytes, const CpuTime& more) {
  std::array<clock_t, 2> used{};
  if (bytes.size() < sizeof used) {
    return;
  }
  std::memcpy(used.data(), bytes.data(), sizeof used);
  const auto tick = 1'000'000'000 / ::sysconf(_SC_CLK_TCK);
  used[0] += more.user.count() / tick;
  used[1] += more.system.count() / tick;
  std::memcpy(bytes.data(), used.data(), sizeof used);
}

void AddToTimespec(std::span<std::byte> bytes, Nanos more) {
  timespec value{};
  if (bytes.size() < sizeof value) {
    return;
  }
  std::memcpy(&value, bytes.data(), sizeof value);
  value.tv_nsec += more.count() % 1'000'000'000;
  value.tv_sec += more.count() / 1'000'000'000 + value.tv_nsec / 1'000'000'000;
  value.tv_nsec %= 1'000'000'000;
  std::memcpy(bytes.data(), &value, sizeof value);
}

}  // namespace ssi
