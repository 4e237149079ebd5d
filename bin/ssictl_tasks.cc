#include "ssictl_tasks.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "command_line.h"
#include "node/control/printing.h"
#include "ssictl_ask.h"
#include "tasks/accounting/report.h"
#include "tasks/accounting/states.h"
#include "tasks/queue/client.h"
#include "tasks/queue/overview.h"
#include "tasks/queue/serve.h"

namespace ssi {

namespace {

using TaskIds = std::vector<std::string>;

struct ListOptions {
  queue::TaskFilter filter;
  bool json = false;
  bool verdict = false;
};

int PrintTasks(const ListOptions& options) {
  std::ranges::for_each(IgnoredState(), Complain);
  const auto listed = queue::ListTasks(options.filter);
  if (!listed) {
    return Complain(listed.error().message);
  }
  if (options.verdict && listed->batches_size() == 1) {
    const accounting::Batch& job = listed->batches(0);
    return PrintLine(!queue::IsSettled(job)          ? "running"
                     : queue::ExitStatusOf(job) == 0 ? "success"
                                                     : "failed");
  }
  return PrintText("ssictl",
                   options.json ? AsJson(*listed)
                                : accounting::TasksTable(
                                      *listed, InSeconds(SystemClock().Real())))
             ? 0
             : 1;
}

int CancelLine(const std::string& id) {
  const auto listed = queue::ListTasks({.id = id});
  if (!listed) {
    return Complain(listed.error().message);
  }
  const accounting::Batch& batch = listed->batches(0);
  if (queue::IsSettled(batch)) {
    return 0;
  }
  if (GetState(batch) != accounting::BatchState::kActive ||
      batch.host() != HostName()) {
    return Complain(fmt::format(
        "the ssirun of task {} {} on {}", id,
        GetState(batch) == accounting::BatchState::kActive ? "runs"
                                                           : "has stopped",
        batch.host()));
  }
  wire::Request request;
  request.mutable_signal()->set_pid(batch.tasks(0).number());
  request.mutable_signal()->set_signal(SIGTERM);
  return Ask(request, [](const wire::Response& /*response*/) { return 0; });
}

bool HasFailures(const queue::FoundJob& found) {
  return std::ranges::any_of(
      DescribeJob(found).tasks(), [](const accounting::Task& task) {
        return GetState(task) == accounting::TaskState::kFailed ||
               GetState(task) == accounting::TaskState::kCancelled;
      });
}

int SendToQueues(const std::string& verb, const std::string& mode,
                 const TaskIds& ids) {
  int status = 0;
  std::map<std::string, std::string> names_by_store;
  for (const std::string& id : ids) {
    if (verb == "cancel" && !id.empty() && !queue::IsJobId(id)) {
      status = std::max(status, CancelLine(id));
    } else if (const auto found = queue::FindJob(id); !found) {
      status = Complain(found.error().message);
    } else if (verb == "retry" && !HasFailures(*found)) {
      status = Complain(
          fmt::format("job {} has neither failed nor been cancelled", id));
    } else {
      names_by_store[found->store.path()] +=
          fmt::format(" {}", found->name.Text());
    }
  }
  for (const auto& [path, names] : names_by_store) {
    const auto sent = SendRequest(queue::Store(path),
                                  fmt::format("{} {}{}", verb, mode, names));
    if (!sent || !*sent) {
      status = Complain(sent ? "the request is recorded, but the queue has not "
                               "carried it out yet (see ssictl status)"
                             : sent.error().message);
    }
  }
  return status;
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
      ->excludes(state, match, limit, json);
  tasks->callback([options, &status] { status = PrintTasks(*options); });
}

void AddQueueProcess(CLI::App& app, int& status) {
  auto role = std::make_shared<queue::Role>(queue::Role::kHome);
  auto path = std::make_shared<std::string>();
  auto* command = app.add_subcommand("queue", "Serve a queue")->group("");
  command->add_flag_callback("--worker",
                             [role] { *role = queue::Role::kWorker; });
  command->add_flag_callback("--hand-over",
                             [role] { *role = queue::Role::kHandOver; });
  command->add_option("PATH", *path)->required();
  command->callback([role, path, &status] {
    const Status served = queue::Serve(*role, *path);
    // QueueKeeper sees the output, but not the exit status.
    status = served ? PrintLine("done") : Complain(served.error().message);
  });
}

}  // namespace

void AddTasks(CLI::App& app, int& status) {
  AddTaskList(app, status);
  AddQueueProcess(app, status);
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
  add("cancel", "Cancel submitted jobs or direct tasks")
      ->callback(
          [ids, &status] { status = SendToQueues("cancel", "-", *ids); });
  add("wait", "Wait for submitted jobs, and exit with their status")
      ->callback([ids, &status] { status = AwaitJobs(*ids); });
  auto mode = std::make_shared<std::string>("-");
  auto* retry = add("retry", "Run failed or cancelled jobs again");
  const auto add_mode = [&](const char* name, const char* help) {
    return retry->add_flag_callback(
        fmt::format("--{}", name), [mode, name] { *mode = name; }, help);
  };
  auto* resumes =
      add_mode("from-checkpoint", "Continue from the last checkpoint");
  auto* starts =
      add_mode("start-over", "Start again even if files cannot be put back")
          ->excludes(resumes);
  add_mode("as-is", "Resume although files have changed")
      ->excludes(resumes, starts);
  retry->callback(
      [ids, mode, &status] { status = SendToQueues("retry", *mode, *ids); });
}

Result<std::string> ExplainRecordedTask(const std::string& id, bool json) {
  SSI_ASSIGN(const auto listed, queue::ListTasks({.id = id, .limit = 1}));
  const accounting::Batch& batch = listed.batches(0);
  if (batch.tasks().empty()) {
    return Fail(ErrorCode::kInvalid, "{}", batch.waits_for());
  }
  return json ? AsJson(listed)
              : accounting::ExplainTask(batch, batch.tasks(0),
                                        InSeconds(SystemClock().Real()));
}

}  // namespace ssi
