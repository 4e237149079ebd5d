#include "process/procfs/sched_time.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include <fmt/format.h>

#include "process/procfs/proc_files.h"

namespace ssi {

std::optional<Nanos> BusyTimeOf(int tasks, pid_t thread) {
  std::array<char, 32> path{};
  *fmt::format_to_n(path.data(), path.size() - 1, "{}/schedstat", thread).out =
      '\0';
  int file = ::openat(tasks, path.data(), O_RDONLY | O_CLOEXEC);
  if (file < 0) {
    return std::nullopt;
  }
  std::array<char, 96> text{};
  ssize_t n = ::read(file, text.data(), text.size() - 1);
  ::close(file);
  if (n <= 0) {
    return std::nullopt;
  }
  char* rest = nullptr;
  auto ran = std::strtoll(text.data(), &rest, 10);
  return Nanos(ran + std::strtoll(rest, nullptr, 10));
}

Nanos BusyTimeOf(HostPid process) {
  Nanos sum{};
  (void)ForEachNumericEntry(
      ProcPath(process, "task"), [&sum](int tasks, pid_t thread) {
        sum += BusyTimeOf(tasks, thread).value_or(Nanos(0));
      });
  return sum;
}

}  // namespace ssi
