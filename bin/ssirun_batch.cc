#include "ssirun_batch.h"

#include "ssirun_checkpoints.h"
#include "ssirun_warnings.h"

namespace ssi {

void AddBatchOptions(CLI::App& app, BatchFlags& flags) {
  flags.own = {
      app.add_option("-S,--jobs", flags.options.most,
                     "Run each line of FILE (- for standard input) as a job, N "
                     "at a time")
          ->type_name("N")
          ->check(CLI::Range(std::size_t{1}, std::size_t{100'000})),
      app.add_flag("-q,--queue", flags.options.fill,
                   "Run each line of FILE as a job, one for each CPU in the "
                   "cluster at a time"),
      app.add_option("--failed", flags.options.failed,
                     "Write failed and unstarted lines here (default: the task "
                     "file's name plus .failed)")
          ->type_name("FILE"),
      app.add_flag("!--no-group", flags.options.group,
                   "Print output as it comes, not when each job ends"),
      app.add_flag("--progress", flags.options.progress,
                   "Show progress even if standard error is not a terminal"),
      app.add_flag("--resume", flags.options.resume,
                   "Run only the lines that are not recorded as done"),
      app.add_option("--retries", flags.options.retries,
                     "Run a failed line or CMD up to N more times")
          ->type_name("N")
          ->check(CLI::Range(0U, 1'000'000U)),
      app.add_option("--halt", flags.options.halt,
                     "Start no more lines once N have failed")
          ->type_name("N")
          ->check(CLI::PositiveNumber),
      app.add_option("--timeout", flags.timeout,
                     "Terminate a line or CMD after this time, like 90s or 2h")
          ->type_name("TIME")
          ->check(CheckPeriod),
      app.add_option("--joblog", flags.options.joblog,
                     "Log each result in FILE, in the format of GNU parallel")
          ->type_name("FILE")};
}

std::optional<std::string> ResolveBatchOptions(
    BatchFlags& flags, const std::vector<std::string>& words) {
  batch::Options& options = flags.options;
  options.timeout = ParsePeriod(flags.timeout).value_or(Nanos(0));
  if (flags.has_file()) {
    if (words.size() != 1) {
      return "-S and -q take one file, whose lines are run";
    }
    options.file = words[0];
    return std::nullopt;
  }
  if (!options.failed.empty() || !options.group || options.progress) {
    return "--failed, --no-group and --progress are for -S and -q";
  }
  if (options.halt > 0) {
    return "--halt is for -S and -q";
  }
  if (options.resume && !options.direct) {
    return "--resume is for -S, -q and --direct; --restart DIR resumes a job "
           "from a checkpoint";
  }
  options.command = words;
  return std::nullopt;
}

std::vector<std::string> OptionsOfJobs(const CLI::App& app,
                                       const BatchFlags& flags) {
  const auto ineffective = IneffectiveOptions(app);  // reported once
  std::vector<std::string> words;
  for (const auto* option : app.get_options()) {
    if (option->get_positional() || flags.own.contains(option) ||
        ineffective.contains(option->get_name())) {
      continue;
    }
    const std::string name = "--" + option->get_lnames().at(0);
    for (const auto& value : option->results()) {
      const bool is_flag = option->get_items_expected_max() == 0 &&
                           (name != "--wide" || value == "true");
      words.push_back(is_flag ? name : name + "=" + value);
    }
  }
  return words;
}

}  // namespace ssi
