#include "ssictl_tasks.h"

#include <algorithm>
#include <memory>

#include "base/clock.h"
#include "base/state_dirs.h"
#include "command_line.h"
#include "node/control/printing.h"
#include "slurm/sbatch_options.h"
#include "ssictl_ask.h"
#include "ssictl_cancel.h"
#include "tasks/accounting/report.h"
#include "tasks/accounting/states.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_changes.h"
#include "tasks/submitted/job_control.h"
#include "tasks/submitted/overview.h"
#include "tasks/submitted/runner/run_job.h"

namespace ssi {

namespace {

using TaskIds = std::vector<std::string>;

struct ListOptions {
  queue::TaskFilter filter;
  bool json = false;
  bool verdict = false;
};

// Passes on what AsJson() would make of a `Batches`, a few tasks at a time.
void WriteJson(const std::vector<accounting::PackedBatch>& batches,
               const std::function<void(const std::string&)>& write) {
  constexpr int kTasksAtOnce = 1000;
  constexpr std::string_view kTasks = "\n   \"tasks\": [";
  constexpr std::string_view kEndOfTasks = "\n   ]\n  }\n ]\n}\n";
  accounting::Batches all;
  for (const accounting::PackedBatch& batch : batches) {
    *all.add_batches() = batch.summary();
  }
  const std::string frame = AsJson(all);
  std::size_t written = 0;
  for (const accounting::PackedBatch& batch : batches) {
    const std::size_t gap = frame.find(kTasks, written) + kTasks.size();
    write(frame.substr(written, gap - written));
    written = gap;
    accounting::Batches some;
    auto& tasks = *some.add_batches()->mutable_tasks();
    std::size_t left = batch.size();
    batch.ForEach([&](const accounting::Task& task) {
      *tasks.Add() = task;
      if (--left == 0 || tasks.size() == kTasksAtOnce) {
        const std::string text = AsJson(some);
        const std::size_t begin = text.find(kTasks) + kTasks.size();
        write(text.substr(begin, text.size() - kEndOfTasks.size() - begin) +
              (left == 0 ? "\n   " : ","));
        tasks.Clear();
      }
    });
  }
  write(frame.substr(written));
}

int PrintTasks(const ListOptions& options) {
  constexpr std::size_t kBufferSize = std::size_t{64} << 10;
  std::ranges::for_each(IgnoredState(), Complain);
  const auto listed = queue::ListTasks(options.filter);
  if (!listed) {
    return Complain(listed.error().message);
  }
  if (options.verdict && listed->size() == 1) {
    const accounting::PackedBatch& job = listed->front();
    return PrintLine(!queue::IsSettled(job)          ? "running"
                     : queue::ExitStatusOf(job) == 0 ? "success"
                                                     : "failed");
  }
  std::string buffer;
  bool is_printed = true;
  const auto write = [&](const std::string& text) {
    buffer += text;
    if (buffer.size() > kBufferSize) {
      is_printed = is_printed && PrintText("ssictl", buffer);
      buffer.clear();
    }
  };
  if (options.json) {
    WriteJson(*listed, write);
  } else {
    const bool lists_each =
        !options.filter.id.empty() || !options.filter.state.empty();
    WriteTasksTable(
        *listed, InSeconds(SystemClock().Real()),
        lists_each ? accounting::Folding::kNone : accounting::Folding::kWaiting,
        write);
  }
  return is_printed && PrintText("ssictl", buffer) ? 0 : 1;
}

int ChangeJob(const std::string& id,
              const std::function<Status(const queue::FoundJob&)>& change) {
  const auto found = queue::FindJob(id);
  const Status changed =
      found ? change(*found) : std::unexpected(found.error());
  return changed ? 0 : Complain(changed.error().message);
}

// This may let other jobs start.
int CancelAll(const TaskIds& ids) {
  int status = 0;
  for (const std::string& id : ids) {
    status = std::max(status, id.empty() || queue::IsJobId(id)
                                  ? ChangeJob(id, queue::CancelJob)
                                  : CancelWorkOfSsirun(id));
  }
  queue::EnsureFeeder();
  return status;
}

using JobChanger = std::function<Result<std::string>(const queue::FoundJob&)>;

// `change` returns what to print.
int ChangeAll(const TaskIds& ids, const JobChanger& change) {
  int status = ids.empty() ? Complain("name a job (see ssictl tasks)") : 0;
  for (const std::string& id : ids) {
    status = std::max(
        status,
        ChangeJob(id, [&change](const queue::FoundJob& found) -> Status {
          SSI_ASSIGN(const std::string text, change(found));
          (void)PrintLine(text);
          return {};
        }));
  }
  queue::EnsureFeeder();
  return status;
}

struct RetryMode {
  const char* name;
  const char* help;
};
constexpr auto kRetryModes = std::to_array<RetryMode>(
    {{"from-checkpoint", "Continue from the last checkpoint"},
     {"start-over", "Start again even if files cannot be put back"},
     {"as-is", "Resume although files have changed"}});

// CLI11 takes only the options before the first ID.
Result<slurm::Options> ReadChangesOf(const CLI::App& command) {
  slurm::Words words = command.remaining();
  std::string table;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_expected() > 0) {
      for (const std::string& value : option->results()) {
        words.insert(words.begin(), option->get_name() + "=" + value);
      }
    } else if (option != command.get_help_ptr()) {
      table += " " + option->get_lnames().front();
      words.insert(words.begin(), option->count(), option->get_name());
    }
  }
  SSI_ASSIGN(slurm::Options changes, slurm::ReadChanges(words, table));
  if (changes.Has("help")) {
    throw CLI::CallForHelp();
  }
  return changes;
}

int RetryAll(const slurm::Options& given) {
  queue::RetryOptions options{.changes = given};
  for (const RetryMode& mode : kRetryModes) {
    if (options.changes.by_name.erase(mode.name) > 0 &&
        !std::exchange(options.mode, mode.name).empty()) {
      return Complain(
          "give only one of --from-checkpoint, --start-over and --as-is");
    }
  }
  return ChangeAll(given.operands, [&options](const queue::FoundJob& found) {
    return RetryJob(found, options);
  });
}

int UpdateAll(const slurm::Options& changes) {
  return ChangeAll(changes.operands, [&changes](const queue::FoundJob& found) {
    return UpdateJob(found, changes);
  });
}

// For a command that takes the options of ssibatch, by its parser.
CLI::App* AddChanger(CLI::App& app, const char* name, const char* summary,
                     int (*run)(const slurm::Options&), int& status) {
  auto* command = app.add_subcommand(name, summary)->prefix_command();
  command->add_option("-t,--time")
      ->description("A new total run time, as for sbatch")
      ->type_name("TIME");
  command->add_option("--mem")
      ->description("A new amount of memory, like 4G")
      ->type_name("SIZE");
  command->footer(
      fmt::format("Name the jobs as in ssictl tasks, and add any option of "
                  "ssibatch: `ssictl "
                  "{} 4711 --time 30-0 --partition long`.",
                  name));
  command->callback([command, run, &status] {
    const auto changes = ReadChangesOf(*command);
    status = changes ? run(*changes) : Complain(changes.error().message);
  });
  return command;
}

int AwaitJobs(const TaskIds& ids) {
  std::vector<queue::FoundJob> jobs;
  for (const std::string& id : ids) {
    auto found = queue::FindJob(id);
    if (!found) {
      return Complain(found.error().message);
    }
    jobs.push_back(*std::move(found));
  }
  int highest = 0;
  for (const queue::FoundJob& found : jobs) {
    if (const int status = queue::ExitStatusOf(AwaitJob(found)); status != 0) {
      Complain(fmt::format("job {0} has not succeeded (see ssictl why {0})",
                           found.name.Text()));
      highest = std::max(highest, status);
    }
  }
  return highest;
}

void AddTaskList(CLI::App& app, int& status) {
  auto options = std::make_shared<ListOptions>();
  auto* tasks = app.add_subcommand(
      "tasks", "List the tasks of batches and submitted jobs");
  auto* id =
      tasks->add_option("ID", options->filter.id, "Only this job or task")
          ->type_name("");
  auto* state =
      tasks
          ->add_option("--state", options->filter.state,
                       "Only tasks in this state, such as running or failed")
          ->type_name("STATE")
          ->check(CLI::IsMember({"waiting", "running", "saved", "done",
                                 "failed", "cancelled", "stopped"})
                      .description(""));
  auto* active = tasks->add_flag("-a,--active", options->filter.only_unfinished,
                                 "Only tasks that have not ended");
  auto* match =
      tasks
          ->add_option(
              "--match", options->filter.text,
              "Only tasks with this in their id, state, node, name or cause")
          ->type_name("WORD");
  auto* limit =
      tasks
          ->add_option("--limit", options->filter.limit,
                       "At most so many; running and failed ones are preferred")
          ->type_name("N");
  auto* json = tasks->add_flag("--json", options->json, "Print JSON");
  tasks
      ->add_flag("--verdict", options->verdict,
                 "Print running, success or failed, as Snakemake expects")
      ->needs(id)
      ->excludes(state, active, match, limit, json);
  tasks->callback([options, &status] { status = PrintTasks(*options); });
}

void AddFeeder(CLI::App& app) {
  auto* command =
      app.add_subcommand("queue", "Submit the jobs that await that")->group("");
  command->callback([] { queue::RunFeeder(); });
}

void AddRunner(CLI::App& app, int& status) {
  auto generation = std::make_shared<int>();
  auto directories = std::make_shared<std::vector<std::string>>();
  auto* command =
      app.add_subcommand("run-job", "Run a job of ssibatch in its allocation")
          ->group("");
  command->add_option("GENERATION", *generation)->required();
  command->add_option("DIRECTORY", *directories)->required();
  command->callback([generation, directories, &status] {
    status = queue::RunJob(*generation, *directories);
  });
}

}  // namespace

void AddTasks(CLI::App& app, int& status) {
  AddTaskList(app, status);
  AddFeeder(app);
  AddRunner(app, status);
  auto ids = std::make_shared<TaskIds>();
  const auto add = [&](const char* name, const char* summary) {
    auto* command = app.add_subcommand(name, summary);
    command
        ->add_option("ID", *ids,
                     "As in ssictl tasks; JOB_INDEX for an element of an array")
        ->type_name("")
        ->required();
    return command;
  };
  add("cancel", "Cancel submitted jobs, tasks, or jobs of ssirun")
      ->callback([ids, &status] { status = CancelAll(*ids); });
  add("wait", "Wait for submitted jobs, and exit with their status")
      ->callback([ids, &status] { status = AwaitJobs(*ids); });
  auto* retry = AddChanger(app, "retry", "Run failed or cancelled jobs again",
                           RetryAll, status);
  for (const RetryMode& mode : kRetryModes) {
    retry->add_flag(fmt::format("--{}", mode.name))->description(mode.help);
  }
  AddChanger(app, "update", "Change the options of jobs that wait or run",
             UpdateAll, status);
}

Result<std::string> ExplainRecordedTask(const std::string& id, bool json) {
  const auto found =
      queue::IsJobId(id) ? queue::FindJob(id) : Fail(ErrorCode::kGone, "");
  const bool is_array = found && !found->name.index && !json &&
                        !found->record.job().array().empty();
  SSI_ASSIGN(auto listed,
             queue::ListTasks({.id = id, .limit = is_array ? SIZE_MAX : 1}));
  accounting::PackedBatch& batch = listed.front();
  if (is_array && batch.size() > 1) {
    return accounting::ExplainArray(batch, DiskUsageOf(*found),
                                    InSeconds(SystemClock().Real()));
  }
  if (found) {
    batch.KeepIf([&found](accounting::Task& task) {
      task.set_disk_bytes(DiskUsageOf(*found));
      return true;
    });
  }
  if (batch.size() == 0) {
    return Fail(ErrorCode::kInvalid, "{}", batch.summary().waits_for());
  }
  std::string text;
  if (json) {
    WriteJson(listed, [&text](const std::string& more) { text += more; });
  }
  return json ? text
              : accounting::ExplainTask(batch.summary(), batch.First(),
                                        InSeconds(SystemClock().Real()));
}

}  // namespace ssi
