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
#include "command_line.h"
#include "node/check/check.h"
#include "node/control/control_client.h"
#include "node/control/printing.h"
#include "node/local_cluster.h"
#include "node/options.h"
#include "proto/key.h"
#include "ssictl_ask.h"
#include "ssictl_ends_soon.h"
#include "ssictl_get_criu.h"
#include "ssictl_jobs.h"
#include "ssictl_kill.h"
#include "ssictl_mount.h"
#include "ssictl_steering.h"
#include "ssictl_up.h"
#include "ssictl_web.h"
#include "up/ask_pass.h"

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
      app.add_subcommand("local", "A cluster of several nodes on this machine");
  local->require_subcommand(1);
  auto* up = local->add_subcommand("up", "Start it");
  auto options = std::make_shared<ssi::LocalOptions>();
  up->add_option("-n,--nodes", options->nodes, "Number of nodes")
      ->type_name("N")
      ->capture_default_str();
  up->add_option("--shared", options->shared,
                 "Folder that all nodes see; may be repeated")
      ->type_name("FOLDER");
  up->add_option("--grace", options->grace_seconds,
                 "Seconds that a process away may be out of reach")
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
                 "Memory of each node, like 2G (default its part of the "
                 "machine's)")
      ->type_name("SIZE")
      ->check([](const std::string& text) {
        return ssi::ParseSize(text) ? "" : text + " is no size (like 2G)";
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
               "Leave processes where they are, unless somebody moves them");
  up->add_flag("--weak-sandbox", options->weak_sandbox,
               "As of ssid: where there are neither namespaces nor Landlock");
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
  local->add_subcommand("down", "End it")->callback([&status] {
    auto down = ssi::LocalDown();
    status = down ? 0 : Complain(down.error());
  });
  local->add_subcommand("status", "Show its daemons")->callback([&status] {
    auto nodes = ssi::LocalStatus();
    status = nodes ? PrintLocal(*nodes) : Complain(nodes.error());
  });
}

void AddNodes(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* nodes = app.add_subcommand("nodes", "The nodes of the cluster");
  nodes->add_flag("--json", *json, "As JSON");
  nodes->callback([json, &status] {
    Request request;
    request.mutable_nodes();
    status = Ask(request, [&json](const Response& response) {
      return PrintText(*json ? ssi::AsJson(response.nodes())
                             : ssi::NodesTable(response.nodes()));
    });
  });
}

void AddProcessList(CLI::App& app, int& status) {
  struct Wanted {
    bool json = false;
    bool all = false;
    bool more = false;
  };
  auto wanted = std::make_shared<Wanted>();
  auto* ps = app.add_subcommand(
      "ps", "The processes of this node's jobs, and its guests");
  ps->add_flag("--json", wanted->json, "As JSON");
  ps->add_flag("-a,--all", wanted->all, "Those of all nodes");
  ps->add_flag("-v,--verbose", wanted->more,
               "A paragraph for each: CPU time by node, times frozen, calls by "
               "class, what came home and why");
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
      return printed != 0 ? printed : ssi::ReportUnreachable(processes.unheard());
    });
  });
}

void AddWhy(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* why = app.add_subcommand(
      "why", "What happened to a process, and whether it can move");
  auto process = std::make_shared<ssi::NamedProcess>();
  ssi::AddProcess(*why, *process)->required();
  why->add_flag("--json", *json, "As JSON");
  why->callback([json, process, &status] {
    Request request = ssi::RequestAbout(*process);
    request.mutable_why()->set_pid(process->pid);
    status = Ask(request, [&](const Response& response) {
      return PrintText(*json ? ssi::AsJson(response.why())
                             : ssi::WhyText(response.why()));
    });
  });
}

// Adds `ssictl check`, which probes this machine's features.
void AddChecks(CLI::App& app, int& status) {
  auto json = std::make_shared<bool>(false);
  auto* check = app.add_subcommand(
      "check", "Try what this machine must be able to do, and say what to do");
  auto at_length = std::make_shared<bool>(false);
  check->add_flag("--json", *json, "As JSON");
  check->add_flag("--long", *at_length,
                  "Also try what takes seconds, and keep what is found");
  check->callback([json, at_length, &status] {
    if (auto kept = *at_length ? ssi::RunLongChecks() : ssi::Status(); !kept) {
      (void)std::fprintf(stderr, "ssictl: --long: %s\n",
                         kept.error().message.c_str());
    }
    auto results = ssi::RunChecks();
    (void)PrintText(*json ? ssi::AsJson(ssi::MakeCheckReport(results))
                          : ssi::FormatChecks(results));
    status = ssi::CheckExitStatus(results);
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
  auto* events = app.add_subcommand(
      "events", "When nodes came, left and were lost; the same on all nodes");
  events->add_flag("-f,--follow", *follow, "Go on with what happens");
  events->add_flag("--json", *json, "As JSON; with --follow one line an event");
  events->callback(
      [json, follow, &status] { status = Events(*follow, *json); });
  auto address = std::make_shared<std::string>();
  auto* join = app.add_subcommand(
      "join", "Let the ssid of this node join a cluster, by any member");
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

}  // namespace

int main(int argc, char** argv) {
  ssi::HoldClosedStreams();
  // An inherited SIG_IGN would discard the exit statuses of children.
  (void)::signal(SIGCHLD, SIG_DFL);
  if (auto answered = ssi::up::AnswerForSsh(argc, argv)) {
    return *answered;
  }
  CLI::App app("ssictl: look at an ssi cluster and steer it.", "ssictl");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("ssictl ") + SSI_VERSION);
  int status = 0;
  auto key = std::make_shared<std::string>();
  auto* init = app.add_subcommand("init", "Make the key of a new cluster");
  init->add_option("--key", *key,
                   "Where (default $SSI_KEY or ~/.config/ssi/key)")
      ->type_name("FILE");
  init->callback([key, &status] { status = Init(*key); });
  AddNodes(app, status);
  AddProcessList(app, status);
  AddChecks(app, status);
  ssi::AddGetCriu(app, status);
  AddWhy(app, status);
  AddCluster(app, status);
  ssi::AddUp(app, status);
  ssi::AddJobs(app, status);
  ssi::AddSteering(app, status);
  ssi::AddKill(app, status);
  ssi::AddEndsSoon(app, status);
  ssi::AddWeb(app, status);
  ssi::AddMount(app, status);
  AddLocal(app, status);
  if (const char* word = UnknownSubcommand(app, argc, argv)) {
    (void)std::fprintf(stderr, "ssictl: no subcommand %s (see ssictl --help)\n",
                       word);
    return ssi::kUsageStatus;
  }
  auto ends = ssi::ParseCommandLine(app, [&app, argc, argv] {
    auto words = ssi::WithSignalOption({argv + 1, argv + argc});
    std::ranges::reverse(words);  // CLI11 wants reverse order
    app.parse(std::move(words));
  });
  return ends.value_or(status);
}
