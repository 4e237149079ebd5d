#include "ssictl_workers.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>
#include <thread>

#include "base/paths.h"
#include "base/shell_quote.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "checkpoint/criu/find_criu.h"
#include "command_line.h"
#include "node/control/control_client.h"
#include "node/control/printing.h"
#include "node/membership/self.h"
#include "node/up/daemon_options.h"
#include "node/up/pool_setup.h"
#include "period.h"
#include "proto/find_daemon.h"
#include "proto/pool_text.h"
#include "slurm/workers/job.h"
#include "slurm/workers/pool_file.h"
#include "ssictl_ask.h"
#include "tasks/site/check_job.h"
#include "tasks/site/findings.h"
#include "tasks/site/node_probes.h"
#include "tasks/site/scratch_advice.h"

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
  std::string checkpoints;  // for check
  std::string question;     // for probe
  std::vector<std::string> job_options;
};

Result<WorkersResponse> AskPools(const WorkersRequest& wanted) {
  wire::Request request;
  *request.mutable_workers() = wanted;
  SSI_ASSIGN(const auto response,
             AskDaemon(ControlSocketPaths(), request, std::chrono::minutes(1)));
  return response.workers();
}

Result<workers::Settings> GivenSettings(const WorkersLine& line) {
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
  return settings;
}

Status Prepare(workers::Settings& settings, std::vector<std::string>& notes) {
  const auto criu = checkpoint::FindCriu();
  SSI_ASSIGN(const auto warning,
             up::PreparePool(settings, criu ? criu->path : ""));
  if (!warning.empty()) {
    notes.push_back(warning);
  }
  if (!criu) {
    notes.push_back("tasks may not be saved: " + criu.error().message);
  }
  return {};
}

// Without --dir, an existing pool stays where it is.
void KeepDirectory(const workers::Settings& existing, workers::Settings& added,
                   std::vector<std::string>& notes) {
  if (existing.directory() != added.directory()) {
    notes.push_back(fmt::format(
        "pool {} stays in {}; to move it, remove it and add it again",
        existing.name(), existing.directory()));
    added.set_directory(existing.directory());
  }
}

Result<workers::Settings> SettingsOfPool(const WorkersLine& line,
                                         const workers::StoredPools& stored,
                                         std::vector<std::string>& notes) {
  if (!stored.errors.empty()) {
    return Fail(ErrorCode::kInvalid,
                "nothing was added, because that file may hold the same pool");
  }
  SSI_ASSIGN(auto settings, GivenSettings(line));
  std::set<std::string> hosts;
  for (const auto& pool : stored.pools) {
    if (NamesPool(settings, pool.settings())) {
      hosts.insert(pool.host());
      if (line.directory.empty() && pool.host() == HostName()) {
        KeepDirectory(pool.settings(), settings, notes);
      }
    }
  }
  if (hosts.contains(HostName())) {
    notes.emplace_back("the pool exists already, so no second one is added");
  } else if (!hosts.empty()) {
    return Fail(ErrorCode::kInvalid,
                "this pool exists on {}; for a second one here, choose a new "
                "--name",
                *hosts.begin());
  } else if (ChosenStateDir().empty() && line.directory.empty() &&
             !site::FindUserScratch().empty()) {
    notes.push_back(
        "home directories are small, and on some compute nodes read-only; to "
        "keep new pools and checkpoints on scratch: " +
        site::StateDirCommand());
  }
  SSI_TRY(Prepare(settings, notes));
  return settings;
}

// Fails if the batch system does; the daemon then goes on trying.
Status CheckRemoval(const wire::WorkerPool& pool) {
  return pool.is_stuck()
             ? Fail(ErrorCode::kRetry,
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

// Takes over the pools whose owner is gone, and starts ssid if any are this
// host's.
Status ResumePools(workers::StoredPools& stored, up::Report& report,
                   std::vector<std::string>& notes) {
  for (auto& pool : stored.pools) {
    const Status is_ours =
        pool.host() == HostName()
            ? Status()
            : up::TakePoolOver(stored.directories[pool.tag()], pool, report);
    if (is_ours) {
      SSI_TRY(up::EnsurePoolHome({}, report));
    } else {
      notes.push_back(is_ours.error().message);
    }
  }
  return {};
}

Result<WorkersResponse> RunWorkersCommand(const WorkersLine& line,
                                          std::vector<std::string>& notes) {
  up::Report report(false, STDERR_FILENO);
  auto stored = workers::LoadPools(AllStateDirs());
  notes = stored.errors;
  SSI_TRY(ResumePools(stored, report, notes));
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

Result<site::Findings> CheckSite(const WorkersLine& line) {
  up::Report report(false, STDERR_FILENO);
  std::vector<std::string> notes;
  SSI_ASSIGN(auto settings, GivenSettings(line));
  SSI_TRY(Prepare(settings, notes));
  for (const auto& note : notes) {
    report.Line(note);
  }
  SSI_ASSIGN(const auto checkpoints, line.checkpoints.empty()
                                         ? DefaultCheckpoints()
                                         : line.checkpoints);
  return site::RunCheckJob(settings, checkpoints, report);
}

int RunSiteCheck(const WorkersLine& line) {
  const auto findings = CheckSite(line);
  if (!findings) {
    return Complain(findings.error().message);
  }
  return PrintText("ssictl",
                   line.json ? AsJson(*findings) : FormatFindings(*findings)) &&
                 !HasFailed(*findings)
             ? 0
             : 1;
}

int RunNodeProbes(const WorkersLine& line) {
  const Status probed = site::ProbeNode(line.question);
  return probed ? 0 : Complain(probed.error().message);
}

std::string CheckPoolName(const std::string& name) {
  constexpr std::size_t kLongest = 40;
  return ShellQuote(name) == name && name[0] != '-' && name.size() <= kLongest
             ? ""
             : "a pool's name is a word of up to 40 letters, digits and dashes";
}

void AddJobOptions(CLI::App& command, WorkersLine& line) {
  command
      .add_option("--dir", line.directory,
                  "Directory that the compute nodes share (default: workers in "
                  "$SSI_STATE_DIR or ~/.local/state/ssi)")
      ->type_name("DIR");
  command
      .add_option("--system", line.system,
                  "slurm or pbs (default: the one in PATH)")
      ->type_name("NAME")
      ->check(CLI::IsMember({"slurm", "pbs"}));
  command
      .add_option("JOB-OPTION", line.job_options,
                  "For sbatch or qsub, after --")
      ->type_name("");
}

void AddCheckCommand(CLI::App& group, WorkersLine& line) {
  auto* check = group.add_subcommand(
      "check", "Submit one short job, and report what works on its node");
  check->add_flag("--json", line.json, "Print JSON");
  check
      ->add_option("--checkpoint", line.checkpoints,
                   "Directory for checkpoints (default: that of ssirun)")
      ->type_name("DIR");
  AddJobOptions(*check, line);
  check->footer("Example: ssictl workers check -- -p short -t 4:00:00 -c 32");
  // What that job runs.
  group.add_subcommand("probe")
      ->group("")
      ->add_option("FILE", line.question)
      ->required();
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
  AddJobOptions(add, line);
  add.add_option("--ssid", line.ssid,
                 "More options for the workers' ssid, like \"dfsa=/scratch\"")
      ->type_name("OPTIONS");
  add.footer(
      "Example: ssictl workers add --max 8 -- -t 4:00:00 -c 32 --mem-per-cpu "
      "2G");
}

}  // namespace

std::string PoolsOfOtherHosts() {
  std::string text;
  const auto stored = workers::LoadPools(AllStateDirs());
  for (const auto& pool : stored.pools) {
    if (pool.host() != HostName()) {
      text += fmt::format(
          "pool {} belongs to {}; `ssictl workers` takes it over if its ssid "
          "is gone\n",
          pool.settings().name(), pool.host());
    }
  }
  return text;
}

void AddWorkers(CLI::App& app, int& status) {
  auto line = std::make_shared<WorkersLine>();
  auto* group = app.add_subcommand(
      "workers",
      "Get nodes from Slurm or PBS while work waits. The default command is "
      "list.");
  group->require_subcommand(0, 1);
  group->add_flag("--json", line->json, "Print JSON");
  group->callback([group, line, &status] {
    status = group->got_subcommand("check")   ? RunSiteCheck(*line)
             : group->got_subcommand("probe") ? RunNodeProbes(*line)
                                              : RunWorkers(*line);
  });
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
  AddCheckCommand(*group, *line);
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
