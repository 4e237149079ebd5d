#include "tasks/job/submissions.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/files.h"
#include "base/strings.h"
#include "base/unique_fd.h"
#include "tasks/job/variables.h"

namespace ssi::tasks {

namespace {

constexpr const char* kSubmissionsFile = "/submissions";

}  // namespace

void NoteSubmission(const Environment& job) {
  const std::string record = ValueIn(job, kRecordVariable);
  if (record.empty()) {
    return;
  }
  const std::string line =
      fmt::format("{:.3f}\n", InSeconds(SystemClock().Real()));
  // It must survive the loss of this node.
  if (const auto file = Open(record + kSubmissionsFile,
                             O_WRONLY | O_CREAT | O_APPEND | O_DSYNC, 0600)) {
    (void)WriteAll(file->get(), line.data(), line.size());
  }
}

std::size_t CountSubmissions(const std::string& record, double since) {
  return static_cast<std::size_t>(std::ranges::count_if(
      SplitAt(ReadFile(record + kSubmissionsFile).value_or(""), '\n'),
      [since](const std::string& line) {
        return std::strtod(line.c_str(), nullptr) > since;
      }));
}

void ForgetSubmissions(const std::string& record) {
  ::unlink((record + kSubmissionsFile).c_str());
}

}  // namespace ssi::tasks
