#include "ssictl_clean.h"

#include <filesystem>
#include <memory>

#include "base/files.h"
#include "ssictl_ask.h"
#include "tasks/batch/ended_run.h"
#include "tasks/run_directory.h"

namespace ssi {

namespace {

int Clean(const std::string& directory) {
  const auto names = tasks::NamesIn(directory);
  if (!names) {
    return Complain(names.error().message);
  }
  std::size_t count = 0;
  std::uint64_t freed = 0;
  for (const std::string& name : *names) {
    const tasks::RunDirectory run(directory + "/" + name);
    const auto failed = tasks::NamesIn(run.Failed());
    if (!name.starts_with("ssi-tasks-") || !failed || failed->empty()) {
      continue;
    }
    count += failed->size();
    freed += tasks::DiskUsageOf(run.Failed());
    std::error_code error;
    std::filesystem::remove_all(run.Failed(), error);
    if (error) {
      return Complain(
          fmt::format("cannot remove {}: {}", run.Failed(), error.message()));
    }
    if (batch::IsEndedRun(run.path())) {
      freed += tasks::DiskUsageOf(run.Programs());
      batch::RemoveEndedRun(run.path());
    }
  }
  return PrintLine(
      count == 0
          ? directory + " has no checkpoint of a failed task"
          : fmt::format("removed the checkpoints of {} failed task{} ({})",
                        count, count == 1 ? "" : "s", FormatSize(freed)));
}

}  // namespace

void AddClean(CLI::App& app, int& status) {
  auto directory = std::make_shared<std::string>();
  auto* clean = app.add_subcommand(
      "clean", "Remove the checkpoints that failed direct tasks have left");
  clean->add_option("DIR", *directory, "The directory of ssirun --checkpoint")
      ->required()
      ->check(CLI::ExistingDirectory);
  clean->callback([directory, &status] { status = Clean(*directory); });
}

}  // namespace ssi
