// ssid: the daemon of one node.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <string_view>

#include <CLI/CLI.hpp>

#include "base/cpus.h"
#include "base/files.h"
#include "base/standard_streams.h"
#include "base/this_machine.h"
#include "command_line.h"
#include "config_file.h"
#include "fs/mount/file_host.h"
#include "fs/shared/canonical_paths.h"
#include "help_formatter.h"
#include "job/relay/job_host.h"
#include "node/daemon.h"
#include "node/membership/gossip_wire.h"
#include "node/membership/self.h"
#include "node/options.h"
#include "node/up/host_list.h"
#include "node/up/start_ssid.h"
#include "node/up/worker_options.h"
#include "old_kernel.h"
#include "proto/address.h"
#include "remote/guest_supervisor.h"
#include "tasks/commands/commands.h"
#include "tasks/host/task_host.h"

namespace {

// CLI11 validators. Each returns an empty string if `text` is valid.
std::string CheckSize(const std::string& text) {
  return ssi::ParseSize(text) ? "" : text + " is not a size (like 4G)";
}
std::string CheckName(const std::string& text) {
  return ssi::IsNodeName(text)
             ? ""
             : fmt::format(
                   "\"{}\" is no name of a node: 1 to {} characters, "
                   "without blanks",
                   text, ssi::kMaxNodeName);
}
std::string CheckHours(const std::string& text) {
  auto hours = ssi::ParseHours(text);
  return hours ? "" : hours.error().message;
}
std::string CheckOwner(const std::string& text) {
  auto rule = ssi::ParseOwnerRule(text);
  return rule ? "" : rule.error().message;
}
std::string CheckDirectory(const std::string& text) {
  return text.starts_with('/') ? "" : text + " does not begin with /";
}
std::string CheckNodes(const std::string& text) {
  auto nodes = ssi::up::ParseHosts(text);
  return nodes ? "" : nodes.error().message;
}
// Checks only the syntax: the host name may become resolvable later.
std::string CheckAddress(const std::string& text) {
  auto where = ssi::proto::ParseHostPort(text);
  if (!where) {
    return where.error().message;
  }
  return where->host.empty() || where->port == 0
             ? text + " names no node to connect to"
             : "";
}

// Unparsed options for the node's resources and the limits on guests.
struct Resources {
  std::string cpus;
  std::string home_cpus;
  std::string memory_size;
  std::string memory;
  std::string guest_memory;
  std::string hours;
  std::string owner = "leave";
  std::string ends_with;
  double time_limit = 0;
  double idle = 300;
};

void AddResources(CLI::App& app, Resources& resources,
                  ssi::DaemonOptions& options) {
  app.add_option("--cpus", resources.cpus,
                 "CPUs of this node, like 0,2-3 (default all)")
      ->type_name("LIST")
      ->check(ssi::CheckCpus);
  app.add_option("--home-cpus", resources.home_cpus,
                 "CPUs for jobs started here (default: as --cpus)")
      ->type_name("LIST")
      ->check(ssi::CheckCpus);
  app.add_option("--memory-size", resources.memory_size,
                 "Treat the node as having only this much of the machine's "
                 "memory, like 8G")
      ->type_name("SIZE")
      ->check(CheckSize);
  app.add_option("--speed", options.speed,
                 "Relative CPU speed, where 1 is typical (default: measured)")
      ->type_name("NUMBER")
      ->check(CLI::Range(0.01, 1000.0));
  app.add_option("--memory", resources.memory,
                 "Memory limit for each guest, like 4G")
      ->type_name("SIZE")
      ->check(CheckSize);
  app.add_option("--guest-memory", resources.guest_memory,
                 "Memory limit for all guests together, like 16G")
      ->type_name("SIZE")
      ->check(CheckSize);
  app.add_option("--max-guests", options.max_guests,
                 "Accept at most N guests; 0: no limit")
      ->type_name("N")
      ->capture_default_str();
  app.add_option("--hours", resources.hours,
                 "Accept guests only during these hours, like 18-8")
      ->type_name("FROM-TO")
      ->check(CheckHours);
  app.add_option("--owner", resources.owner,
                 "What guests do when programs outside ssi need this node: "
                 "leave, freeze or share")
      ->type_name("RULE")
      ->check(CheckOwner)
      ->capture_default_str();
  app.add_option("--ends-with", resources.ends_with,
                 "Nodes of the same allocation, like n[01-12]; guests from "
                 "them are not sent home on SIGUSR1")
      ->type_name("NODES")
      ->check(CheckNodes);
}

void AddAllocation(CLI::App& app, Resources& resources,
                   ssi::DaemonOptions& options) {
  app.add_option(
         "--time-limit", resources.time_limit,
         "Time until this node's allocation ends, if Slurm does not tell")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.0, 1e9));
  auto* worker =
      app.add_option("--worker", options.allocation.pool,
                     "Run as a worker of the pool in DIR; see ssictl workers")
          ->type_name("DIR");
  app.add_option("--idle", resources.idle,
                 "Make a worker exit soon after this long without work")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.0, 1e9))
      ->capture_default_str()
      ->needs(worker);
}

// Adds the options that allow other nodes more than running sandboxed guests.
void AddTrust(CLI::App& app, ssi::DaemonOptions& options, bool& refuses_jobs) {
  app.add_flag("--weak-sandbox", options.weak_sandbox,
               "Accept guests even without namespaces or Landlock; only the "
               "seccomp filter then protects your account");
  app.add_flag("--accept-jobs", options.accept_jobs,
               "Accept direct tasks and whole jobs, and export files to ssictl "
               "mount; these have all your permissions on this node");
  app.add_flag("--no-accept-jobs", refuses_jobs,
               "Override --accept-jobs, which ssictl up passes");
}

void AddDirectories(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_option("--dfsa", options.shared,
                 "Access files in DIR directly, on nodes that share it under "
                 "the same path; may be repeated")
      ->type_name("DIR")
      ->check(CheckDirectory)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_option(
         "--dfsa-static", options.static_directories,
         "Like --dfsa, for a tree that nobody changes; also works on NFS")
      ->type_name("DIR")
      ->check(CheckDirectory)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

void AddLoginNode(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_flag_function(
      "--login-node",
      [&options](std::int64_t count) { options.login_node = count > 0; },
      "Send whatever computes to other nodes, or let it wait for one; accept "
      "no guests");
  app.add_flag_callback(
      "--no-login-node", [&options] { options.login_node = false; },
      "Override --login-node, which a pool of ssictl workers implies");
}

// Adds the monitoring options (docs/migration/watching.md).
void AddWatching(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_option("--web-port", options.web_port,
                 "Serve the web page and /metrics on this port of 127.0.0.1")
      ->type_name("PORT")
      ->check(CLI::Range(1, 65535));
  app.add_option(
         "--log-moves", options.log_moves,
         "Append a line of JSON to FILE for each migration of this node's jobs")
      ->type_name("FILE");
}

// Parses `resources` into `options`. All values have been validated.
void Take(const Resources& resources, ssi::DaemonOptions& options) {
  auto size = [](const std::string& text) {
    return text.empty() ? 0 : *ssi::ParseSize(text);
  };
  if (!resources.cpus.empty()) {
    options.cpus = *ssi::ParseCpuList(resources.cpus);
  }
  options.home_cpus = resources.home_cpus.empty()
                          ? options.cpus
                          : *ssi::ParseCpuList(resources.home_cpus);
  options.memory_size = size(resources.memory_size);
  options.memory = size(resources.memory);
  options.guest_memory = size(resources.guest_memory);
  if (!resources.hours.empty()) {
    options.hours = *ssi::ParseHours(resources.hours);
  }
  options.owner = *ssi::ParseOwnerRule(resources.owner);
  const auto nodes = *ssi::up::ParseHosts(resources.ends_with);
  for (const auto& node : nodes) {
    options.ends_with.push_back(node.name);
    options.ends_with.push_back(node.name.substr(0, node.name.find('.')));
  }
  options.static_directories =
      ssi::CanonicalPaths(std::move(options.static_directories));
  options.shared = ssi::CanonicalPaths(std::move(options.shared));
  options.shared.insert(options.shared.end(),
                        options.static_directories.begin(),
                        options.static_directories.end());
}

// Sets what --worker implies, unless the user has chosen otherwise.
void TakeWorkerDefaults(const CLI::App& app, ssi::DaemonOptions& options) {
  std::string& pool = options.allocation.pool;
  std::error_code ignored;
  pool = (std::filesystem::absolute(pool, ignored) / "")
             .lexically_normal()
             .parent_path();
  const auto around = ssi::up::CurrentBatchEnvironment();
  const auto share = ssi::up::WorkerShare(around);
  const auto imply = [&app](const char* name, auto& option, const auto& value) {
    if (app.count(name) == 0) {
      option = value;
    }
  };
  const std::string& job = options.allocation.job;
  imply("--name", options.name, ssi::up::WorkerName(around, job));
  imply("--key", options.key_path, pool + "/key");
  imply("--listen", options.listen, "0.0.0.0:0");
  imply("--owner", options.owner, ssi::OwnerRule::kShare);
  imply("--cpus", options.cpus,
        ssi::up::WorkerCpus(ssi::AllowedCpus(), share.cpus,
                            std::strtoull(job.c_str(), nullptr, 10)));
  imply("--home-cpus", options.home_cpus, options.cpus);
  if (share.memory < ssi::MemoryTotal(options)) {  // no cgroup enforces it
    imply("--memory-size", options.memory_size, share.memory);
  }
  options.accept_jobs = true;
  options.foreground = true;
}

void TakeAllocation(const CLI::App& app, const Resources& resources,
                    ssi::DaemonOptions& options) {
  options.allocation.idle = ssi::InNanos(resources.idle);
  ssi::up::ReadBatchJob(ssi::up::CurrentBatchEnvironment(), ssi::SystemClock(),
                        ssi::InNanos(resources.time_limit), options.allocation);
  if (options.allocation.is_worker()) {
    TakeWorkerDefaults(app, options);
  }
}

void WarnOfIneffectiveOptions(const CLI::App& app,
                              const ssi::DaemonOptions& options) {
  const auto allowed = ssi::AllowedCpus();
  if (!options.cpus.empty() &&
      std::ranges::find_first_of(options.cpus, allowed) == options.cpus.end()) {
    ssi::WarnOfNoEffect("ssid", "--cpus",
                        "on where guests run: the CPUs available are " +
                            ssi::FormatCpuList(allowed));
  }
  if (options.adopt && !options.balance) {
    ssi::WarnOfNoEffect("ssid", "--adopt", "with --no-balance");
  }
  if (options.login_node == true && !options.balance) {
    ssi::WarnOfNoEffect("ssid", "--login-node",
                        "on this node's jobs with --no-balance");
  }
  for (const char* limit :
       {"--max-guests", "--memory", "--guest-memory", "--hours"}) {
    if (!options.accept_guests && app.count(limit) > 0) {
      ssi::WarnOfNoEffect("ssid", limit,
                          "with --no-guests, until `ssictl noblock`");
    }
  }
}

// ssid re-executes itself in one of these roles, passing a socket. Returns
// nullopt for any other command line.
std::optional<int> RunRole(int argc, char** argv) {
  if (auto status = ssi::tasks::RunTaskCommand({argv, argv + argc})) {
    return status;
  }
  const std::map<std::string_view, int (*)(int)> roles = {
      {"guest-supervisor", ssi::RunGuestSupervisor},
      {"job-host", ssi::RunJobHost},
      {"file-host", ssi::mfs::RunFileHost},
      {"task-host", ssi::tasks::RunTaskHost}};
  const auto role = roles.find(argc == 3 ? argv[1] : "");
  if (role == roles.end()) {
    return std::nullopt;
  }
  auto fd = ssi::ParseNumber<int>(argv[2]);
  if (!fd) {
    return 2;
  }
  return role->second(*fd);
}

ssi::HelpPage Help() {
  return {
      .usage = "",
      .groups = {{"Common options",
                  {"--join", "--listen", "--name", "--config", "--owner"}},
                 {"Network", {"--advertise", "--discover", "--key", "--grace"}},
                 {"Resources",
                  {"--cpus", "--home-cpus", "--memory-size", "--speed"}},
                 {"Batch systems",
                  {"--ends-with", "--time-limit", "--worker", "--idle"}},
                 {"Guests",
                  {"--no-guests", "--max-guests", "--memory", "--guest-memory",
                   "--hours", "--accept-jobs", "--no-accept-jobs",
                   "--weak-sandbox"}},
                 {"Jobs started on this node",
                  {"--login-node", "--no-login-node", "--no-balance", "--adopt",
                   "--dfsa", "--dfsa-static"}},
                 {"Monitoring", {"--web-port", "--log-moves"}}},
      .examples = {"ssid --join login1:7421 --hours 18-8"}};
}

void AddMembership(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_option("--name", options.name, "Name of this node")
      ->type_name("NAME")
      ->check(CheckName)
      ->capture_default_str();
  app.add_option("--listen", options.listen,
                 "HOST:PORT to listen on; port 0: any")
      ->type_name("ADDRESS")
      ->capture_default_str();
  app.add_option(
         "--advertise", options.advertise,
         "HOST:PORT for other nodes to connect to, behind NAT or a proxy")
      ->type_name("ADDRESS")
      ->check(CheckAddress);
  app.add_option("--join", options.join,
                 "HOST:PORT of a member to join; may be repeated")
      ->type_name("ADDRESS")
      ->check(CheckAddress)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_flag(
      "--discover", options.discover,
      "Find other nodes of this cluster on the same link by multicast");
}

}  // namespace

int main(int argc, char** argv) {
  ssi::HoldClosedStreams();
  if (ssi::RejectOldKernel("ssid", argc, argv)) {
    return 1;
  }
  if (auto status = RunRole(argc, argv)) {
    return *status;
  }
  CLI::App app(
      "The node daemon. Each node of a cluster runs one, with the same key "
      "(ssictl init). It balances your jobs, and runs guests: processes that "
      "have migrated from other nodes. `ssictl up` starts it for you.",
      "ssid");
  ssi::HelpFormatter::Install(app, Help());
  ssi::DaemonOptions options;
  options.name = ssi::HostName();
  Resources resources;
  double grace = 60;
  bool no_guests = false;
  bool no_balance = false;
  // The last occurrence wins, so that a caller can append overrides.
  app.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  app.set_config("--config", "", "Read options from FILE (key = value)")
      ->type_name("FILE");
  const auto config = std::make_shared<ssi::ConfigFile>(app);
  app.config_formatter(config);
  app.allow_config_extras(false);  // do not ignore a misspelled limit
  AddMembership(app, options);
  app.add_option("--key", options.key_path,
                 "Cluster key (default $SSI_KEY or ~/.config/ssi/key); -: from "
                 "standard input")
      ->type_name("FILE");
  app.add_flag("--foreground", options.foreground,
               "Stay in the foreground and log to stderr");
  AddResources(app, resources, options);
  AddAllocation(app, resources, options);
  app.add_flag("--no-guests", no_guests, "Accept no guests");
  bool refuses_jobs = false;
  AddTrust(app, options, refuses_jobs);
  AddDirectories(app, options);
  AddLoginNode(app, options);
  app.add_flag("--no-balance", no_balance,
               "Migrate this node's jobs only on request");
  app.add_flag("--adopt", options.adopt,
               "Also balance your programs that ssirun did not start, once "
               "they have computed for 10 s");
  app.add_option("--grace", grace,
                 "Kill a migrated process after it has been unreachable for "
                 "this long; 5 to 86400")
      ->capture_default_str()
      ->check(CLI::Range(5.0, 86400.0))
      ->type_name("SECONDS");
  AddWatching(app, options);
  app.add_option("--ready-fd", options.ready_fd,
                 "Write \"PID ADDRESS\" to this descriptor when ready")
      ->type_name("FD");
  bool only_check = false;
  app.add_flag("--check-options", only_check,
               "Check the options and the --config file, then exit");
  app.set_version_flag("--version", ssi::VersionLine("ssid"));
  auto ends = ssi::ParseCommandLine(app, [&] {
    config->ParseAndLocate({argv + 1, argv + argc},
                           [&] { app.parse(argc, argv); });
  });
  if (ends) {
    return *ends;
  }
  Take(resources, options);
  TakeAllocation(app, resources, options);
  options.grace = std::chrono::seconds(static_cast<long>(grace));
  options.accept_guests = !no_guests;
  options.balance = !no_balance;
  options.accept_jobs = options.accept_jobs && !refuses_jobs;
  WarnOfIneffectiveOptions(app, options);
  if (only_check) {
    return std::puts(ssi::up::kOptionsAreValid) < 0 ? 1 : 0;
  }
  return ssi::RunDaemon(std::move(options));
}
