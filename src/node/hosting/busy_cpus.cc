#include "node/hosting/busy_cpus.h"

#include <sstream>
#include <string>
#include <utility>

#include "base/files.h"

namespace ssi {

double BusyCpus::Look() {
  auto text = ReadFile("/proc/stat");
  std::istringstream lines(text ? *text : "");
  std::uint64_t idle = 0;
  std::uint64_t all = 0;
  std::size_t cpus = 0;
  std::string line;
  std::getline(lines, line);  // skip the total
  while (std::getline(lines, line) && line.starts_with("cpu")) {
    std::istringstream words(line.substr(3));
    unsigned cpu = 0;
    if (!(words >> cpu) || (!cpus_.empty() && !cpus_.contains(cpu))) {
      continue;
    }
    ++cpus;
    // user nice system idle iowait irq softirq steal
    std::uint64_t ticks = 0;
    for (int field = 0; field < 8 && words >> ticks; ++field) {
      all += ticks;
      idle += field == 3 || field == 4 ? ticks : 0;
    }
  }
  auto passed = static_cast<double>(all - std::exchange(all_, all));
  auto idled = static_cast<double>(idle - std::exchange(idle_, idle));
  // iowait can decrease.
  bool known = passed > 0 && passed < static_cast<double>(all) && idled >= 0 &&
               idled <= passed;
  return known ? static_cast<double>(cpus) * (1 - idled / passed) : 0;
}

}  // namespace ssi
