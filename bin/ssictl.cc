// ssictl: inspects and controls a cluster.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <string>

#include <CLI/CLI.hpp>

#include "base/files.h"
#include "base/paths.h"
#include "base/standard_streams.h"
#include "base/state_dirs.h"
#include "base/version.h"
#include "checkpoint/criu/find_criu.h"
#include "command_line.h"
#include "help_formatter.h"
#include "links.h"
#include "node/check/check.h"
#include "node/control/control_client.h"
#include "node/control/printing.h"
#include "node/control/status_summary.h"
#include "node/local_cluster.h"
#include "node/options.h"
#include "node/up/ask_pass.h"
#include "old_kernel.h"
#include "process/procfs/processes.h"
#include "proto/find_daemon.h"
#include "proto/key.h"
#include "ssictl_ask.h"
#include "ssictl_clean.h"
#include "ssictl_cpus.h"
#include "ssictl_debug.h"
#include "ssictl_ends_soon.h"
#include "ssictl_get_criu.h"
#include "ssictl_in_job.h"
#include "ssictl_jobs.h"
#include "ssictl_kill.h"
#include "ssictl_logs.h"
#include "ssictl_mount.h"
#include "ssictl_steering.h"
#include "ssictl_tasks.h"
#include "ssictl_up.h"
#include "ssictl_web.h"
#include "ssictl_workers.h"
#include "tasks/submitted/overview.h"

namespace {

using ssi::wire::Request;
using ssi::wire::Response;

using ssi::Ask;

int Complain(const ssi::Error& error) {
  return ssi::Complain(error.message);
}

int PrintText(const std::string& text) {
  return ssi::PrintText("ssictl", text) ? 0 : 1;
}

int Init(const std::string& path) {
  std::string where = path;
  if (path.empty()) {
    auto usual = ssi::DefaultKeyPath();
    if (!usual) {
      return Complain(usual.error());
    }
    where = *usual;
    // The key file is private regardless of the directory's permissions.
    auto directory = where.substr(0, where.rfind('/'));
    if (directory != where && !directory.empty()) {
      if (auto made = ssi::MakeMissingDirectories(directory); !made) {
        return Complain(made.error());
      }
    }
  }
  if (auto key = ssi::proto::Key::Generate(where); !key) {
    return Complain(key.error());
  }
  return PrintText(fmt::format(
      "{}: the key of a new cluster. Copy it to every node (mode 0600) and "
      "start ssid there.\n",
      where));
}

int PrintLocal(const std::vector<ssi::LocalNode>& nodes) {
  std::string text;
  for (const auto& node : nodes) {
    text += node.pid > 0 ? fmt::format("{}  up    pid {}  {}\n", node.name,
                                       node.pid, node.address)
                         : fmt::format("{}  down\n", node.name);
  }
  return PrintText(text);
}

void AddLocal(CLI::App& app, int& status) {
  auto* local =
      app.add_subcommand("local", "Manage a trial cluster on this machine");
  local->require_subcommand(1);
  auto* up = local->add_subcommand("up", "Start the local cluster");
  auto options = std::make_shared<ssi::LocalOptions>();
  up->add_option("-n,--nodes", options->nodes, "Number of nodes")
      ->type_name("N")
      ->capture_default_str();
  up->add_option("--shared", options->shared,
                 "Directory that all nodes share; may be repeated")
      ->type_name("DIR");
  up->add_option(
        "--grace", options->grace_seconds,
        "Kill a migrated process after it has been unreachable for this long")
      ->type_name("SECONDS")
      ->capture_default_str();
  auto cpus = std::make_shared<std::string>();
  up->add_option("--cpus", *cpus,
                 "CPUs that the nodes share, in this order, like 0,2-3 "
                 "(default all)")
      ->type_name("LIST")
      ->check(ssi::CheckCpus);
  auto memory = std::make_shared<std::string>();
  up->add_option("--memory", *memory,
                 "Memory of each node, like 2G (default: an equal share)")
      ->type_name("SIZE")
      ->check([](const std::string& text) {
        return ssi::ParseSize(text) ? "" : text + " is not a size (like 2G)";
      });
  up->add_option("--owner", options->owner,
                 "What guests do when other programs need their node: leave, "
                 "freeze or share")
      ->type_name("RULE")
      ->check([](const std::string& text) {
        auto rule = ssi::ParseOwnerRule(text);
        return rule ? "" : rule.error().message;
      })
      ->capture_default_str();
  up->add_flag("!--no-balance", options->balance,
               "Migrate processes only on request");
  up->add_flag("--login-node", options->login_node, "Make n1 a login node");
  up->add_flag("--weak-sandbox", options->weak_sandbox,
               "Accept guests even without namespaces or Landlock");
  up->add_option("--ssid-program", options->ssid,
                 "The ssid of all nodes, such as that of another build")
      ->group("");
  up->add_option("--ssid-option", options->more,
                 "One more word for the ssid of nodes 2 and up")
      ->group("");
  up->callback([options, cpus, memory, &status] {
    options->cpus = ssi::ParseCpuList(*cpus).value_or(options->cpus);
    options->memory = ssi::ParseSize(*memory).value_or(0);
    auto nodes = ssi::LocalUp(*options);
    status = nodes ? PrintLocal(*nodes) : Complain(nodes.error());
  });
  local->add_subcommand("down", "Stop the local cluster")->callback([&status] {
    auto down = ssi::LocalDown();
    status = down ? 0 : Complain(down.error());
  });
  local->add_subcommand("status", "List its daemons")->callback([&status] {
    auto nodes = ssi::LocalStatus();
    status = nodes ? PrintLocal(*nodes) : Complain(nodes.error());
  });
}

void AddNodes(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* nodes = app.add_subcommand("nodes", "List the nodes and their load");
  nodes->add_flag("--json", *json, "Print JSON");
  nodes->callback([json, &status] {
    Request request;
    request.mutable_nodes();
    status = Ask(request, [&json](const Response& response) {
      return PrintText(*json ? ssi::AsJson(response.nodes())
                             : ssi::NodesTable(response.nodes()));
    });
  });
}

int PrintStatus() {
  std::ranges::for_each(ssi::IgnoredState(), ssi::Complain);
  ssi::StatusFacts facts;
  facts.release = SSI_VERSION;
  const auto work = ssi::queue::DescribeWork();
  facts.has_submitted_jobs = work.has_submitted_jobs;
  facts.has_slurm = work.has_slurm;
  Request request;
  request.mutable_nodes();
  if (ssi::proto::ConnectToDaemon(ssi::ControlSocketPaths())) {
    const auto nodes = ssi::AskDaemon(ssi::ControlSocketPaths(), request);
    request.mutable_jobs();
    const auto jobs =
        nodes ? ssi::AskDaemon(ssi::ControlSocketPaths(), request) : nodes;
    if (!jobs) {
      return Complain(jobs.error());
    }
    facts.nodes = nodes->nodes();
    facts.jobs = jobs->jobs();
    const auto criu = ssi::checkpoint::FindCriu();
    facts.why_no_criu = criu ? "" : criu.error().message;
  }
  return std::max(
      PrintText(work.text + ssi::StatusSummary(facts) +
                ssi::PoolsOfOtherHosts()),
      facts.nodes.nodes().empty() && !work.has_submitted_jobs ? 1 : 0);
}

void AddProcessList(CLI::App& app, int& status) {
  struct Wanted {
    bool json = false;
    bool all = false;
    bool more = false;
  };
  auto wanted = std::make_shared<Wanted>();
  auto* ps = app.add_subcommand(
      "ps", "List the processes of this node's jobs, and its guests");
  ps->add_flag("--json", wanted->json, "Print JSON");
  ps->add_flag("-a,--all", wanted->all, "Include all nodes");
  ps->add_flag("-v,--verbose", wanted->more,
               "Add CPU time by node, downtime and system call counts");
  ps->callback([wanted, &status] {
    Request request;
    request.mutable_processes()->set_stats(wanted->json || wanted->more);
    request.mutable_processes()->set_all(wanted->all);
    status = Ask(request, [&wanted](const Response& response) {
      const auto& processes = response.processes();
      const auto names =
          wanted->all ? ssi::Names::kOfAllNodes : ssi::Names::kOfThisNode;
      int printed =
          PrintText(wanted->json   ? ssi::AsJson(processes)
                    : wanted->more ? ssi::ProcessesText(processes, names)
                                   : ssi::ProcessesTable(processes, names));
      return printed != 0 ? printed
                          : ssi::ReportUnreachable(processes.unheard());
    });
  });
}

// Whether the pid, which ssid knows under another number, is not an ssirun but
// from the pid namespace of the caller's job.
bool IsOwnPid(const ssi::NamedProcess& process) {
  return process.node.empty() && ssi::ProcessIdentity(process.pid).Lives() &&
         !ssi::IsOurs(process.pid);
}

ssi::Result<std::string> ExplainProcess(const ssi::NamedProcess& process,
                                        bool json, bool verbose) {
  Request request = ssi::RequestAbout(process);
  request.mutable_why()->set_pid(process.pid);
  const auto response = ssi::AskDaemon(ssi::ControlSocketPaths(), request,
                                       std::chrono::seconds(10));
  if (!response) {
    const auto recorded = ssi::ExplainRecordedTask(ssi::NameOf(process), json);
    return recorded ? recorded : std::unexpected(response.error());
  }
  const auto& why = response->why();
  const auto shown = why.process().pid();
  const std::string alias =
      shown == process.pid || why.process().has_direct()
          ? ""
          : fmt::format("({} is the {} of process {})\n", process.pid,
                        IsOwnPid(process) ? "job's own pid" : "ssirun", shown);
  return json ? ssi::AsJson(why)
              : ssi::WhyText(why) + alias +
                    (verbose ? ssi::BalancerText(why) : "");
}

void AddWhy(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* why = app.add_subcommand(
      "why", "Explain where a process runs, and whether it can migrate");
  auto process = std::make_shared<ssi::NamedProcess>();
  auto job = std::make_shared<std::string>();
  ssi::AddProcessOrJob(*why, *process, *job)->required();
  why->add_flag("--json", *json, "Print JSON");
  auto verbose = std::make_shared<bool>(false);
  why->add_flag("-v,--verbose", *verbose,
                "Add the balancer's estimates, recent decisions and costs");
  why->callback([json, verbose, process, job, &status] {
    const auto text = job->empty() ? ExplainProcess(*process, *json, *verbose)
                                   : ssi::ExplainRecordedTask(*job, *json);
    status = text ? PrintText(*text) : Complain(text.error());
  });
}

// Adds `ssictl check`, which probes this machine's features.
void AddChecks(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* check = app.add_subcommand(
      "check", "Test this machine's support for ssi, and suggest remedies");
  auto at_length = std::make_shared<bool>(false);
  check->add_flag("--json", *json, "Print JSON");
  check->add_flag("--long", *at_length,
                  "Also run the slow tests, and cache their results");
  check->callback([json, at_length, &status] {
    if (auto kept = *at_length ? ssi::RunLongChecks() : ssi::Status(); !kept) {
      (void)std::fprintf(stderr, "ssictl: --long: %s\n",
                         kept.error().message.c_str());
    }
    auto results = ssi::RunChecks();
    const int printed =
        PrintText(*json ? ssi::AsJson(ssi::MakeCheckReport(results))
                        : ssi::FormatChecks(results));
    status = std::max(printed, ssi::CheckExitStatus(results));
  });
}

int Events(bool follow, bool json) {
  Request request;
  request.mutable_events()->set_follow(follow);
  auto print = [&](const Response& response) {
    if (json && follow) {
      std::string lines;
      for (const auto& event : response.events().events()) {
        lines += ssi::AsJsonLine(event);
      }
      return PrintText(lines);
    }
    return PrintText(json ? ssi::AsJson(response.events())
                          : ssi::EventsText(response.events()));
  };
  if (!follow) {
    return Ask(request, print);
  }
  int status = 0;
  auto end = ssi::FollowDaemon(ssi::ControlSocketPaths(), request,
                               [&](const Response& response) {
                                 status = print(response);
                                 return status == 0;
                               });
  return end ? status : Complain(end.error());
}

void AddCluster(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto follow = std::make_shared<bool>(false);
  auto* events =
      app.add_subcommand("events", "Show when nodes joined, left or failed");
  events->add_flag("-f,--follow", *follow, "Keep printing new events");
  events->add_flag("--json", *json,
                   "Print JSON; with --follow, one line for each event");
  events->callback(
      [json, follow, &status] { status = Events(*follow, *json); });
  auto address = std::make_shared<std::string>();
  auto* join = app.add_subcommand("join", "Join this node to a cluster");
  join->add_option("ADDRESS", *address, "HOST:PORT where a member listens")
      ->required();
  join->callback([address, &status] {
    Request request;
    request.mutable_join()->set_address(*address);
    status = Ask(request, [&](const Response&) {
      return PrintText(fmt::format("joined the cluster of {}\n", *address));
    });
  });
}

// Returns the first argument that should be a subcommand but is not, or null.
// CLI11 would only report that a subcommand is required.
const char* UnknownSubcommand(CLI::App& app, int argc, char** argv) {
  CLI::App* at = &app;
  for (int i = 1; i < argc && argv[i][0] != '-'; ++i) {
    if (at->get_subcommands([](const CLI::App*) { return true; }).empty()) {
      return nullptr;  // the rest are the subcommand's arguments
    }
    auto named = at->get_subcommands(
        [&](const CLI::App* sub) { return sub->check_name(argv[i]); });
    if (named.empty()) {
      return argv[i];
    }
    at = named[0];
  }
  return nullptr;
}

ssi::HelpPage Help() {
  return {
      .usage = "",
      .groups = {{"Common commands",
                  {"status", "tasks", "logs", "why", "cancel", "wait", "retry",
                   "update", "exec"}},
                 {"Set up a cluster",
                  {"workers", "up", "down", "check", "local", "init", "join",
                   "leave"}},
                 {"Control processes",
                  {"ps", "migrate", "home", "where", "lock", "unlock", "kill",
                   "debug"}},
                 {"Checkpoints",
                  {"jobs", "checkpoint", "clean", "ends-soon", "get-criu"}},
                 {"Monitor", {"nodes", "cpus", "events", "web", "metrics"}},
                 {"Files of other nodes", {"mount", "unmount"}},
                 {"Control this node",
                  {"bring", "expel", "block", "noblock", "stay", "nostay",
                   "lstay", "nolstay", "quiet", "noquiet", "adopt",
                   "noadopt"}}},
      .examples = {"ssictl workers add --max 8 -- -p short -t 4:00:00 -c 32",
                   "ssictl up node[01-04]", "ssictl migrate 4711 node02",
                   "ssictl up --help"}};
}

}  // namespace

int main(int argc, char** argv) {
  ssi::HoldClosedStreams();
  const std::string_view name = program_invocation_short_name;
  for (const char* link :
       {"ssi-compat", "mosrun", "mosctl", "migrate", "mon", "mps"}) {
    if (name == link) {
      return ssi::RunCompat(argc, argv);
    }
  }
  // An inherited SIG_IGN would discard the exit statuses of children.
  (void)::signal(SIGCHLD, SIG_DFL);
  if (name == "sbatch") {
    return ssi::RunSbatch({argv + 1, argv + argc});
  }
  if (auto answered = ssi::up::AnswerForSsh(argc, argv)) {
    return *answered;
  }
  // `check` lists what is missing, and `node` passes on the message of ssid.
  const std::string_view command = argc > 1 ? argv[1] : "";
  if (command != "check" && command != "node" &&
      ssi::RejectOldKernel(name == "ssimon" ? "ssimon" : "ssictl", argc,
                           argv)) {
    return 1;
  }
  if (name == "ssimon") {
    return ssi::RunSsimon(argc, argv);
  }
  if (name == "ssibatch") {
    return ssi::RunSsibatch({argv + 1, argv + argc});
  }
  CLI::App app(
      "Start, inspect and control an ssi cluster, the commands of ssirun and "
      "the jobs of ssibatch.",
      "ssictl");
  ssi::HelpFormatter::Install(app, Help());
  app.require_subcommand(1);
  app.set_version_flag("--version", ssi::VersionLine("ssictl"));
  int status = 0;
  auto key = std::make_shared<std::string>();
  auto* init = app.add_subcommand("init", "Create the key for a new cluster");
  init->add_option("--key", *key,
                   "Key file (default $SSI_KEY or ~/.config/ssi/key)")
      ->type_name("FILE");
  init->callback([key, &status] { status = Init(*key); });
  app.add_subcommand("status", "Summarise what runs, and what to do next")
      ->callback([&status] { status = PrintStatus(); });
  AddNodes(app, status);
  ssi::AddCpus(app, status);
  AddProcessList(app, status);
  AddChecks(app, status);
  ssi::AddGetCriu(app, status);
  AddWhy(app, status);
  AddCluster(app, status);
  ssi::AddUp(app, status);
  ssi::AddWorkers(app, status);
  ssi::AddJobs(app, status);
  ssi::AddSteering(app, status);
  ssi::AddKill(app, status);
  ssi::AddLogs(app, status);
  ssi::AddTasks(app, status);
  ssi::AddDebug(app, status);
  ssi::AddClean(app, status);
  ssi::AddEndsSoon(app, status);
  ssi::AddWeb(app, status);
  ssi::AddMount(app, status);
  AddLocal(app, status);
  if (const char* word = UnknownSubcommand(app, argc, argv)) {
    (void)std::fprintf(stderr, "ssictl: no subcommand %s (see ssictl --help)\n",
                       word);
    return ssi::kUsageStatus;
  }
  auto words = ssi::WithSignalOption({argv + 1, argv + argc});
  if (const auto forwarded = ssi::ForwardToJobs(words)) {
    return *forwarded;
  }
  auto ends = ssi::ParseCommandLine(app, [&app, &words] {
    std::ranges::reverse(words);  // CLI11 wants reverse order
    app.parse(std::move(words));
  });
  return ends.value_or(status);
}
