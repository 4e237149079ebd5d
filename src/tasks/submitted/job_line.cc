#include "tasks/submitted/job_line.h"

#include <algorithm>
#include <filesystem>
#include <regex>

#include "base/files.h"
#include "slurm/options.h"
#include "slurm/workers/command.h"
#include "tasks/submitted/ledger.h"

namespace ssi::queue {

namespace {

std::string FileNameFor(const std::string& pattern, const Element& element,
                        const std::string& host) {
  constexpr std::uint32_t kNoIndex = 4294967294;
  const Job& job = element.job;
  const std::uint32_t index = element.name().index.value_or(kNoIndex);
  return slurm::ExpandPattern(pattern, {{'%', "%"},
                                        {'A', std::to_string(job.id())},
                                        {'a', std::to_string(index)},
                                        {'b', std::to_string(index % 10)},
                                        {'j', std::to_string(element.job_id())},
                                        {'J', std::to_string(element.job_id())},
                                        {'n', "0"},
                                        {'t', "0"},
                                        {'r', "0"},
                                        {'N', host},
                                        {'s', "batch"},
                                        {'u', job.user()},
                                        {'x', job.name()}});
}

std::string PathFor(const std::string& pattern, const Element& element,
                    const std::string& host) {
  return pattern == "none" ? "/dev/null"
                           : std::filesystem::path(element.job.directory()) /
                                 FileNameFor(pattern, element, host);
}

// Whether no other job or element has the same name for its log.
bool IsUnique(const std::string& pattern, const Job& job) {
  const auto has = [&pattern](const char* letter) {
    return std::regex_search(
        pattern, std::regex(fmt::format("(^|[^%])%[0-9]*[{}]", letter)));
  };
  return !pattern.contains('\\') &&
         (has("jJ") || (has("A") && (job.array().empty() || has("a"))));
}

}  // namespace

Words Element::OwnLogs() const {
  Words logs = Logs("");
  if (logs.size() > 1 && !IsUnique(job.error(), job)) {
    logs.pop_back();
  }
  if (!job.output().empty() && !IsUnique(job.output(), job)) {
    logs.erase(logs.begin());
  }
  return logs;
}

JobName Element::name() const {
  return NameOf(job, array, position);
}

Words Element::Logs(const std::string& host) const {
  if (!opened_logs.empty()) {
    return opened_logs;
  }
  const char* usual = job.array().empty() ? "slurm-%j.out" : "slurm-%A_%a.out";
  Words logs = {
      PathFor(job.output().empty() ? usual : job.output(), *this, host)};
  if (auto error = PathFor(job.error(), *this, host);
      !job.error().empty() && error != logs[0]) {
    logs.push_back(std::move(error));
  }
  return logs;
}

Words Element::ArrayVariables() const {
  if (job.array().empty()) {
    return {};
  }
  return {fmt::format("SLURM_ARRAY_JOB_ID={}", job.id()),
          fmt::format("SLURM_ARRAY_TASK_ID={}", array.indexes[position]),
          fmt::format("SLURM_ARRAY_TASK_MIN={}", array.indexes.front()),
          fmt::format("SLURM_ARRAY_TASK_MAX={}", array.indexes.back()),
          fmt::format("SLURM_ARRAY_TASK_STEP={}", array.step),
          fmt::format("SLURM_ARRAY_TASK_COUNT={}", array.indexes.size())};
}

std::string Element::Input(const std::string& host) const {
  return PathFor(job.input().empty() ? "none" : job.input(), *this, host);
}

}  // namespace ssi::queue
