#include "ssictl_workers.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>
#include <thread>

#include "base/paths.h"
#include "base/shell_quote.h"
#include "checkpoint/criu/find_criu.h"
#include "command_line.h"
#include "node/control/control_client.h"
#include "node/control/printing.h"
#include "node/membership/self.h"
#include "period.h"
#include "proto/find_daemon.h"
#include "proto/pool_text.h"
#include "ssictl_ask.h"
#include "up/daemon_options.h"
#include "up/pool_setup.h"
#include "workers/job.h"
#include "workers/pool_file.h"

namespace ssi {

namespace {

using wire::WorkersRequest;
using wire::WorkersResponse;

constexpr const char* kNoPool =
    "this machine has no pool (see ssictl workers add --help)";

struct WorkersLine {
  WorkersRequest::Action action = WorkersRequest::LIST;
  std::string name;
  bool json = false;
  bool force = false;
  unsigned max = 1;
  std::string idle = "5m";
  std::string system;
  std::string directory;
  std::string ssid;
  std::vector<std::string> job_options;
};

Result<WorkersResponse> AskPools(const WorkersRequest& wanted) {
  wire::Request request;
  *request.mutable_workers() = wanted;
  SSI_ASSIGN(const auto response,
             AskDaemon(ControlSocketPaths(), request, std::chrono::minutes(1)));
  return response.workers();
}

std::string RunsElsewhere(const workers::PoolRecord& pool) {
  return fmt::format("pool {} belongs to {}: log in there to use or remove it",
                     pool.settings().name(), pool.host());
}

Result<workers::Settings> SettingsOfPool(const WorkersLine& line,
                                         const workers::StoredPools& stored,
                                         std::vector<std::string>& notes) {
  if (!stored.errors.empty()) {
    return Fail(ErrorCode::kInvalid,
                "nothing was added, because that file may hold the same pool");
  }
  workers::Settings settings;
  settings.set_name(line.name);
  settings.set_system(line.system);
  settings.set_max(line.max);
  settings.set_idle_seconds(
      static_cast<unsigned>(std::ceil(InSeconds(*ParsePeriod(line.idle)))));
  settings.set_directory(line.directory);
  settings.mutable_options()->Add(line.job_options.begin(),
                                  line.job_options.end());
  for (const auto& word : up::DaemonArguments(line.ssid)) {
    settings.add_ssid_options(word);
  }
  SSI_TRY(up::FillPoolDefaults(settings));
  std::set<std::string> hosts;
  for (const auto& pool : stored.pools) {
    if (NamesPool(settings, pool.settings())) {
      hosts.insert(pool.host());
    }
  }
  if (hosts.contains(HostName())) {
    notes.emplace_back("the pool exists already, so no second one is added");
  } else if (!hosts.empty()) {
    return Fail(ErrorCode::kInvalid,
                "this pool exists on {}; for a second one here, choose a new "
                "--name",
                *hosts.begin());
  }
  const auto criu = checkpoint::FindCriu();
  SSI_ASSIGN(const auto warning,
             up::PreparePool(settings, criu ? criu->path : ""));
  if (!warning.empty()) {
    notes.push_back(warning);
  }
  if (!criu) {
    notes.push_back("tasks may not be saved: " + criu.error().message);
  }
  return settings;
}

// Fails if the batch system does; the daemon then goes on trying.
Status CheckRemoval(const wire::WorkerPool& pool) {
  const bool is_stuck =
      std::ranges::any_of(pool.workers(), [&pool](const auto& worker) {
        return worker.reason().starts_with(workers::kCancelFailed) ||
               (worker.job().empty() &&
                pool.reason().contains(workers::kQueryFailed));
      });
  return is_stuck ? Fail(ErrorCode::kRetry,
                         "pool {} is not removed yet, because the batch system "
                         "fails (see ssictl workers); ssid keeps trying",
                         pool.name())
                  : Status();
}

Status AwaitRemoval(const wire::WorkerPool& removed) {
  constexpr std::chrono::milliseconds kPollInterval{200};
  constexpr int kQuietPolls = 25;
  for (int polls = 0;; ++polls) {
    SSI_ASSIGN(const auto listed, AskPools({}));
    const auto pool = std::ranges::find(listed.pools(), removed.directory(),
                                        &wire::WorkerPool::directory);
    if (pool == listed.pools().end()) {
      return {};
    }
    if (polls >= kQuietPolls) {
      SSI_TRY(CheckRemoval(*pool));
    }
    if (polls == kQuietPolls) {
      for (const auto& worker : pool->workers()) {
        (void)Complain("waiting for " + proto::WorkerSummary(worker));
      }
      (void)Complain(
          "tasks that cannot be saved run to their end, unless you use "
          "--force; after Ctrl-C the removal goes on");
    }
    std::this_thread::sleep_for(kPollInterval);
  }
}

Result<WorkersResponse> RunWorkersCommand(const WorkersLine& line,
                                          std::vector<std::string>& notes) {
  up::Report report(false, STDERR_FILENO);
  SSI_ASSIGN(const auto directory, workers::PoolsDirectory());
  const auto stored = workers::LoadPools(directory);
  notes = stored.errors;
  for (const auto& pool : stored.pools) {
    if (pool.host() == HostName()) {
      SSI_TRY(up::EnsurePoolHome({}, report));
    } else {
      notes.push_back(RunsElsewhere(pool));
    }
  }
  WorkersRequest request;
  request.set_action(line.action);
  request.set_name(line.name);
  request.set_force(line.force);
  if (line.action == WorkersRequest::ADD) {
    SSI_ASSIGN(const auto settings, SettingsOfPool(line, stored, notes));
    SSI_TRY(up::EnsurePoolHome(settings, report));
    request.set_settings(settings.SerializeAsString());
  } else if (!proto::ConnectToDaemon(ControlSocketPaths())) {
    const bool only_reads = line.action == WorkersRequest::LIST ||
                            line.action == WorkersRequest::LOG;
    return only_reads && line.name.empty()
               ? Result<WorkersResponse>()
               : Fail(ErrorCode::kInvalid, "{}", kNoPool);
  }
  SSI_ASSIGN(auto response, AskPools(request));
  if (line.action == WorkersRequest::REMOVE) {
    for (const auto& pool : response.pools()) {
      SSI_TRY(AwaitRemoval(pool));
      notes.push_back(fmt::format("removed pool {} after {:.1f} CPU hours",
                                  pool.name(), pool.cpu_hours()));
    }
    response.clear_pools();
  }
  return response;
}

std::string PoolText(const wire::WorkerPool& pool) {
  std::string text = proto::PoolSummary(pool) + "\n  " +
                     (pool.system() == "pbs" ? "qsub" : "sbatch");
  for (const auto& option : pool.options()) {
    text += " " + ShellQuote(option);
  }
  text += "\n";
  for (const auto& worker : pool.workers()) {
    text += "  " + proto::WorkerSummary(worker) + "\n";
  }
  return text;
}

std::string PoolLogText(const wire::WorkerPool& pool) {
  std::string text = fmt::format("pool {}; its workers write to {}/logs\n",
                                 pool.name(), pool.directory());
  for (const auto& entry : pool.log()) {
    text += fmt::format("{}  {}\n", ClockTime(entry.time()), entry.text());
  }
  return text + "now: " + pool.reason() + "\n";
}

int RunWorkers(const WorkersLine& line) {
  std::vector<std::string> notes;
  auto response = RunWorkersCommand(line, notes);
  if (!response) {
    for (const auto& note : notes) {
      (void)Complain(note);
    }
    return Complain(response.error().message);
  }
  response->mutable_notes()->Add(notes.begin(), notes.end());
  std::string text;
  for (const auto& pool : response->pools()) {
    text +=
        line.action == WorkersRequest::LOG ? PoolLogText(pool) : PoolText(pool);
  }
  for (const auto& note : response->notes()) {
    text += note + "\n";
  }
  if (line.json) {
    text = AsJson(*response);
  }
  return text.empty() ? PrintLine(kNoPool) : PrintText("ssictl", text) ? 0 : 1;
}

std::string CheckPoolName(const std::string& name) {
  constexpr std::size_t kLongest = 40;
  return ShellQuote(name) == name && name[0] != '-' && name.size() <= kLongest
             ? ""
             : "a pool's name is a word of up to 40 letters, digits and dashes";
}

void AddPoolOptions(CLI::App& add, WorkersLine& line) {
  add.add_option("--max", line.max, "Limit on queued and running jobs")
      ->type_name("N")
      ->check(CLI::Range(1U, 1000U))
      ->capture_default_str();
  add.add_option("--name", line.name, "Name of the pool")
      ->type_name("NAME")
      ->check(CheckPoolName);
  add.add_option("--idle", line.idle,
                 "Give a worker back after this long without work")
      ->type_name("TIME")
      ->check(CheckPeriod)
      ->capture_default_str();
  add.add_option("--dir", line.directory,
                 "Directory that the compute nodes share (default "
                 "~/.local/state/ssi/workers)")
      ->type_name("DIR");
  add.add_option("--system", line.system,
                 "slurm or pbs (default: the one in PATH)")
      ->type_name("NAME")
      ->check(CLI::IsMember({"slurm", "pbs"}));
  add.add_option("--ssid", line.ssid,
                 "More options for the workers' ssid, like \"dfsa=/scratch\"")
      ->type_name("OPTIONS");
  add.add_option("JOB-OPTION", line.job_options, "For sbatch or qsub, after --")
      ->type_name("");
  add.footer(
      "Example: ssictl workers add --max 8 -- -p short -t 4:00:00 -c 32");
}

}  // namespace

void AddWorkers(CLI::App& app, int& status) {
  auto line = std::make_shared<WorkersLine>();
  auto* group = app.add_subcommand(
      "workers",
      "Get nodes from Slurm or PBS while work waits. The default command is "
      "list.");
  group->require_subcommand(0, 1);
  group->add_flag("--json", line->json, "Print JSON");
  group->callback([line, &status] { status = RunWorkers(*line); });
  const auto command = [&](const char* name, WorkersRequest::Action action,
                           const char* help) {
    auto* added = group->add_subcommand(name, help);
    added->add_flag("--json", line->json, "Print JSON");
    added->callback([line, action] { line->action = action; });
    if (action != WorkersRequest::ADD) {
      added->add_option("NAME", line->name, "A pool (default: all)")
          ->type_name("")
          ->check(CheckPoolName);
    }
    return added;
  };
  AddPoolOptions(*command("add", WorkersRequest::ADD,
                          "Add a pool of workers, or update it"),
                 *line);
  command("list", WorkersRequest::LIST, "Show the pools and their jobs");
  command("pause", WorkersRequest::PAUSE,
          "Cancel queued jobs and submit no more. Running workers stay.");
  command("resume", WorkersRequest::RESUME, "Submit jobs again, without delay");
  command("log", WorkersRequest::LOG, "Show recent decisions, with reasons");
  command("remove", WorkersRequest::REMOVE,
          "Evacuate the workers, and delete the pool")
      ->add_flag("--force", line->force, "Cancel running jobs at once");
}

}  // namespace ssi
