#include "process/procfs/cgroup_limits.h"

#include <algorithm>
#include <functional>
#include <sstream>

#include "base/files.h"

namespace ssi {

namespace {

// Returns the first number in a file; nullopt for "max", -1 or a missing file.
std::optional<std::uint64_t> FirstNumber(const std::string& path) {
  auto text = ReadFile(path);
  return text ? ParseNumber<std::uint64_t>(
                    text->substr(0, text->find_first_of(" \n")))
              : std::nullopt;
}

// A field of a memory.stat.
std::uint64_t StatIn(const std::string& path, std::string_view wanted) {
  auto text = ReadFile(path);
  std::istringstream stream(text ? *text : "");
  std::uint64_t value = 0;
  for (std::string name; stream >> name >> value;) {
    if (name == wanted) {
      return value;
    }
  }
  return 0;
}

template <typename T>
void Tighten(std::optional<T>& limit, T value) {
  limit = limit ? std::min(*limit, value) : value;
}

// Reclaimable page cache counts as free.
void TightenMemory(CgroupLimits& limits, std::optional<std::uint64_t> most,
                   std::optional<std::uint64_t> used, std::uint64_t cached) {
  // cgroup v1 represents "no limit" by a huge number.
  constexpr std::uint64_t kNone = std::uint64_t{1} << 60;
  if (!most || *most >= kNone) {
    return;
  }
  std::uint64_t held = used.value_or(0) - std::min(cached, used.value_or(0));
  Tighten(limits.memory, *most);
  Tighten(limits.memory_free, *most - std::min(held, *most));
}

void ReadVersion2(const std::string& directory, CgroupLimits& limits) {
  auto text = ReadFile(directory + "/cpu.max");
  std::istringstream stream(text ? *text : "");  // "QUOTA PERIOD"
  double quota = 0;
  double period = 0;
  if (stream >> quota >> period && period > 0) {  // not "max"
    Tighten(limits.cpus, quota / period);
  }
  TightenMemory(limits, FirstNumber(directory + "/memory.max"),
                FirstNumber(directory + "/memory.current"),
                StatIn(directory + "/memory.stat", "inactive_file"));
}

void ReadCpuVersion1(const std::string& directory, CgroupLimits& limits) {
  auto quota = FirstNumber(directory + "/cpu.cfs_quota_us");
  auto period = FirstNumber(directory + "/cpu.cfs_period_us");
  if (quota && period && *period > 0) {
    Tighten(limits.cpus,
            static_cast<double>(*quota) / static_cast<double>(*period));
  }
}

void ReadMemoryVersion1(const std::string& directory, CgroupLimits& limits) {
  TightenMemory(limits, FirstNumber(directory + "/memory.limit_in_bytes"),
                FirstNumber(directory + "/memory.usage_in_bytes"),
                StatIn(directory + "/memory.stat", "total_inactive_file"));
}

// Calls `read` for `path` below `root`, and for each of its ancestors.
void EachLevel(const std::string& root, std::string path,
               const std::function<void(const std::string&)>& read) {
  // In a cgroup namespace, the paths of outside cgroups contain "..".
  if (path.find("..") != std::string::npos) {
    path = "/";
  }
  for (;;) {
    read(root + path);
    auto slash = path.rfind('/');
    if (path.size() <= 1 || slash == std::string::npos) {
      return;
    }
    path.resize(std::max<std::size_t>(1, slash));
  }
}

bool HasController(const std::string& controllers, const std::string& one) {
  return ("," + controllers + ",").find("," + one + ",") != std::string::npos;
}

}  // namespace

CgroupLimits ReadCgroupLimits(const std::string& groups,
                              const std::string& root) {
  CgroupLimits limits;
  std::istringstream lines(groups);  // "NUMBER:CONTROLLERS:PATH"
  for (std::string line; std::getline(lines, line);) {
    auto first = line.find(':');
    auto second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) {
      continue;
    }
    std::string controllers = line.substr(first + 1, second - first - 1);
    std::string path = line.substr(second + 1);
    if (controllers.empty()) {
      EachLevel(root, path, [&](const auto& at) { ReadVersion2(at, limits); });
    } else if (HasController(controllers, "cpu")) {
      EachLevel(root + "/cpu", path,
                [&](const auto& at) { ReadCpuVersion1(at, limits); });
    } else if (HasController(controllers, "memory")) {
      EachLevel(root + "/memory", path,
                [&](const auto& at) { ReadMemoryVersion1(at, limits); });
    }
  }
  return limits;
}

CgroupLimits OwnCgroupLimits() {
  auto groups = ReadFile("/proc/self/cgroup");
  return groups ? ReadCgroupLimits(*groups) : CgroupLimits();
}

double ParsePressure(const std::string& text) {
  constexpr std::string_view kField = "some avg10=";
  constexpr double kPercent = 100;
  auto at = text.find(kField);
  return at == std::string::npos
             ? 0
             : std::strtod(text.c_str() + at + kField.size(), nullptr) /
                   kPercent;
}

double PressureOf(const std::string& resource) {
  auto machine = ReadFile("/proc/pressure/" + resource);
  double pressure = machine ? ParsePressure(*machine) : 0;
  auto groups = ReadFile("/proc/self/cgroup");
  auto own = groups ? groups->find("0::") : std::string::npos;
  if (own != std::string::npos) {
    std::string path = groups->substr(own + 3);
    path.resize(std::min(path.find('\n'), path.size()));
    auto group =
        ReadFile("/sys/fs/cgroup" + path + "/" + resource + ".pressure");
    pressure = std::max(pressure, group ? ParsePressure(*group) : 0);
  }
  return pressure;
}

}  // namespace ssi
