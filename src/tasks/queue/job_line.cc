#include "tasks/queue/job_line.h"

#include <algorithm>
#include <filesystem>
#include <regex>

#include "base/files.h"
#include "base/shell_quote.h"
#include "checkpoint/files/log_notice.h"
#include "fs/shared/same_file.h"
#include "slurm/options.h"
#include "slurm/workers/command.h"
#include "tasks/job/variables.h"
#include "tasks/queue/ledger.h"

namespace ssi::queue {

namespace {

// Stands for %N until a path has been quoted.
constexpr char kHostMark = '\1';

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

std::string QuotePath(const std::string& path) {
  const auto mark = path.find(kHostMark);
  return mark == std::string::npos
             ? ShellQuote(path)
             : fmt::format("{}\"${{HOSTNAME%%.*}}\"{}",
                           ShellQuote(path.substr(0, mark)),
                           QuotePath(path.substr(mark + 1)));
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

// Like Slurm it always appends, since elements may share a log.
std::string Element::Line(const std::string& script) const {
  const Words logs = Logs({kHostMark});
  std::string line;
  for (const std::string& log : logs) {
    if (DirectoryOf(log) != job.directory()) {
      line += fmt::format("/bin/mkdir -p {}; ", QuotePath(DirectoryOf(log)));
    }
    if (!job.appends()) {
      line += fmt::format(": >{} || exit; ", QuotePath(log));
    }
  }
  line += fmt::format(R"([[ -z ${{{0}-}} ]] || echo "${0}" >>{1}; unset {0}; )",
                      checkpoint::kLogNoticeVariable, QuotePath(logs.back()));
  line += "exec " + ShellQuote(script);
  for (const std::string& argument : job.arguments()) {
    line += fmt::format(" {}", ShellQuote(argument));
  }
  if (!job.input().empty()) {
    line += fmt::format(" <{}", QuotePath(Input({kHostMark})));
  }
  return fmt::format("{} >>{} 2>{}{}", line, QuotePath(logs[0]),
                     logs.size() > 1 ? ">" : "",
                     logs.size() > 1 ? QuotePath(logs[1]) : "&1");
}

Words Element::OwnVariables() const {
  return {
      fmt::format("{}={}", tasks::kOriginalVariable,
                  job.script_path().empty() ? "(null)" : job.script_path())};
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

tasks::Options TaskOptionsOf(const Job& job) {
  tasks::Options options;
  options.start_over = job.may_start_over();
  options.runs_once = job.runs_once();
  if (job.has_every()) {
    options.checkpoints.every = std::chrono::seconds(job.every());
  }
  options.checkpoints.reconnects = job.reconnects();
  if (job.denies_io_uring()) {
    options.checkpoints.io_uring = checkpoint::DENY_TO_ALL;
  }
  options.submission.emplace().directory = job.directory();
  return options;
}

}  // namespace ssi::queue
