#include "tasks/runs/oom_watch.h"

#include <optional>
#include <sstream>

#include "base/files.h"
#include "base/wording.h"

namespace ssi::tasks {

namespace {

std::optional<std::uint64_t> OomKillsIn(const std::string& path) {
  std::istringstream words(ReadFile(path).value_or(""));
  for (std::string name, value; words >> name >> value;) {
    if (name == "oom_kill") {
      return ParseNumber<std::uint64_t>(value);
    }
  }
  return std::nullopt;
}

std::string FindOomCounter() {
  std::istringstream groups(ReadFile("/proc/self/cgroup").value_or(""));
  for (std::string line; std::getline(groups, line);) {
    const std::string group = line.substr(line.rfind(':') + 1);
    std::string path =
        line.contains(":memory:")
            ? "/sys/fs/cgroup/memory" + group + "/memory.oom_control"
            : "/sys/fs/cgroup" + group + "/memory.events";
    if ((line.contains(":memory:") || line.starts_with("0::")) &&
        OomKillsIn(path)) {
      return path;
    }
  }
  return "/proc/vmstat";
}

}  // namespace

OomWatch::OomWatch() : counter_(FindOomCounter()), counts_{Count()} {}

std::uint64_t OomWatch::Count() const {
  return OomKillsIn(counter_).value_or(0);
}

// A large process takes seconds to exit, and its shell may clean up.
void OomWatch::Sample() {
  constexpr std::size_t kSamples = 10;
  counts_.push_back(Count());
  if (counts_.size() > kSamples) {
    counts_.pop_front();
  }
}

std::string DescribeOomKill(std::uint64_t peak, std::uint64_t reserved) {
  return fmt::format(
      "killed for lack of memory at a peak of {}, with {}; {}",
      FormatSize(peak),
      reserved == 0 ? "no --mem" : "--mem " + FormatSize(reserved),
      GetTypedCommand() == TypedCommand::kSsibatch
          ? "`ssictl retry --from-checkpoint --mem SIZE` goes on with more"
          : "reserve more with --mem, so that fewer tasks share a node, or "
            "use nodes with more memory");
}

}  // namespace ssi::tasks
