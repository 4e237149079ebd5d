// ssid: the daemon of one node.
#include <unistd.h>

#include <cstdio>
#include <iterator>
#include <memory>
#include <sstream>
#include <string_view>

#include <CLI/CLI.hpp>

#include "base/files.h"
#include "base/standard_streams.h"
#include "base/text_lines.h"
#include "command_line.h"
#include "fs/canonical_paths.h"
#include "mfs/file_host.h"
#include "node/daemon.h"
#include "node/membership/gossip_wire.h"
#include "node/membership/self.h"
#include "node/options.h"
#include "proto/address.h"
#include "relay/job_host.h"
#include "remote/guest_supervisor.h"
#include "up/host_list.h"

namespace {

// CLI11 validators. Each returns an empty string if `text` is valid.
std::string CheckSize(const std::string& text) {
  return ssi::ParseSize(text) ? "" : text + " is no size (like 4G)";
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

// Parses the --config file after normalizing its encoding with CleanText.
class CleanConfig final : public CLI::ConfigTOML {
 public:
  std::vector<CLI::ConfigItem> from_config(std::istream& input) const override {
    std::string bytes{std::istreambuf_iterator<char>(input), {}};
    auto text = ssi::CleanText(bytes);
    if (!text) {
      throw CLI::ConfigError("the file of --config: " + text.error().message);
    }
    std::istringstream lines(*text);
    return CLI::ConfigTOML::from_config(lines);
  }
};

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
};

void AddResources(CLI::App& app, Resources& resources,
                  ssi::DaemonOptions& options) {
  app.add_option("--cpus", resources.cpus,
                 "CPUs of this node, like 0,2-3 (default all)")
      ->type_name("LIST")
      ->check(ssi::CheckCpus);
  app.add_option("--home-cpus", resources.home_cpus,
                 "CPUs for programs whose home it is (default those of --cpus)")
      ->type_name("LIST")
      ->check(ssi::CheckCpus);
  app.add_option("--memory-size", resources.memory_size,
                 "Memory of this node, like 8G, if it is a part of a machine: "
                 "what its own jobs and guests use of it counts")
      ->type_name("SIZE")
      ->check(CheckSize);
  app.add_option("--speed", options.speed,
                 "Speed of a CPU, 1 being a standard one (default measured)")
      ->type_name("NUMBER")
      ->check(CLI::Range(0.01, 1000.0));
  app.add_option("--memory", resources.memory,
                 "Memory that a guest may need at most, like 4G")
      ->type_name("SIZE")
      ->check(CheckSize);
  app.add_option("--guest-memory", resources.guest_memory,
                 "Memory that all guests together may have, like 16G")
      ->type_name("SIZE")
      ->check(CheckSize);
  app.add_option("--max-guests", options.max_guests,
                 "Take at most N guests (0: no limit)")
      ->type_name("N")
      ->capture_default_str();
  app.add_option("--hours", resources.hours,
                 "Hours of the day in which guests may be here, like 18-8")
      ->type_name("FROM-TO")
      ->check(CheckHours);
  app.add_option("--owner", resources.owner,
                 "What guests do when programs that are not of ssi need this "
                 "node: leave, freeze (stand still) or share it")
      ->type_name("RULE")
      ->check(CheckOwner)
      ->capture_default_str();
  app.add_option("--ends-with", resources.ends_with,
                 "Nodes that end together with this one, like n[01-12]: when "
                 "that is near (SIGUSR1), their guests need not go home")
      ->type_name("NODES")
      ->check(CheckNodes);
}

// Adds the options that allow other nodes more than running sandboxed guests.
void AddTrust(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_flag("--weak-sandbox", options.weak_sandbox,
               "Take guests also where there are neither namespaces nor "
               "Landlock: only their filter keeps them from your account then");
  app.add_flag("--accept-jobs", options.accept_jobs,
               "Take whole jobs, too (ssirun --engine criu), and show this "
               "node's files to the others (ssictl mount): unlike guests, they "
               "may do what you may here");
}

void AddDirectories(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_option(
         "--dfsa", options.shared,
         "Folder that all nodes see under this name: programs use files "
         "there where they compute; may be repeated")
      ->type_name("FOLDER")
      ->check(CheckDirectory)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_option("--dfsa-static", options.static_directories,
                 "The same of a folder that nobody changes while programs run: "
                 "names there are looked up where they compute, also on NFS")
      ->type_name("FOLDER")
      ->check(CheckDirectory)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

// Adds the monitoring options (docs/watching.md).
void AddWatching(CLI::App& app, ssi::DaemonOptions& options) {
  app.add_option("--web-port", options.web_port,
                 "Serve the page of ssictl web, and /metrics, at this port of "
                 "127.0.0.1 from the start")
      ->type_name("PORT")
      ->check(CLI::Range(1, 65535));
  app.add_option(
         "--log-moves", options.log_moves,
         "Add a line of JSON to FILE for each move of a process of this "
         "node's jobs: what, when, why, by which numbers")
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
  options.static_directories = ssi::CanonicalPaths(std::move(options.static_directories));
  options.shared = ssi::CanonicalPaths(std::move(options.shared));
  options.shared.insert(options.shared.end(), options.static_directories.begin(),
                        options.static_directories.end());
}

// ssid re-executes itself, passing a socket, to run a guest supervisor, a job
// host or a file host. Returns nullopt for any other command line.
std::optional<int> RunRole(int argc, char** argv) {
  const std::string_view role = argc == 3 ? argv[1] : "";
  if (role != "guest-supervisor" && role != "job-host" && role != "file-host") {
    return std::nullopt;
  }
  auto fd = ssi::ParseNumber<int>(argv[2]);
  if (!fd) {
    return 2;
  }
  return role == "job-host"    ? ssi::RunJobHost(*fd)
         : role == "file-host" ? ssi::mfs::RunFileHost(*fd)
                               : ssi::RunGuestSupervisor(*fd);
}

}  // namespace

int main(int argc, char** argv) {
  ssi::HoldClosedStreams();
  if (auto status = RunRole(argc, argv)) {
    return *status;
  }
  CLI::App app(
      "ssid: the daemon of one node of an ssi cluster. Every node of a cluster "
      "runs one, with the same key (ssictl init makes it). It accepts guests, "
      "and serves ssirun and ssictl of the same user on this machine.",
      "ssid");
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
  app.config_formatter(std::make_shared<CleanConfig>());
  app.allow_config_extras(false);  // do not ignore a misspelled limit
  app.add_option("--name", options.name, "Name of this node")
      ->type_name("NAME")
      ->check(CheckName)
      ->capture_default_str();
  app.add_option("--listen", options.listen,
                 "HOST:PORT to listen on; port 0: any")
      ->type_name("ADDRESS")
      ->capture_default_str();
  app.add_option("--advertise", options.advertise,
                 "HOST:PORT where the other nodes reach this one, if it is not "
                 "where it listens (behind NAT or a proxy)")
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
  app.add_option("--key", options.key_path,
                 "Cluster key (default $SSI_KEY or ~/.config/ssi/key); -: from "
                 "standard input")
      ->type_name("FILE");
  app.add_flag("--foreground", options.foreground,
               "Stay in the foreground and log to stderr");
  AddResources(app, resources, options);
  app.add_flag("--no-guests", no_guests, "Take no guests");
  AddTrust(app, options);
  AddDirectories(app, options);
  app.add_flag("--no-balance", no_balance,
               "Leave the processes of this node's jobs where they are, unless "
               "somebody moves them");
  app.add_flag("--adopt", options.adopt,
               "Balance all your programs that have computed for 10 s, also "
               "those that ssirun did not start");
  app.add_option("--grace", grace,
                 "Seconds that a process away may be out of reach before it is "
                 "ended; 5 to 86400")
      ->capture_default_str()
      ->check(CLI::Range(5.0, 86400.0))
      ->type_name("SECONDS");
  AddWatching(app, options);
  app.add_option("--ready-fd", options.ready_fd,
                 "Write \"PID ADDRESS\" to this descriptor when ready")
      ->type_name("FD");
  app.set_version_flag("--version", std::string("ssid ") + SSI_VERSION);
  auto ends =
      ssi::ParseCommandLine(app, [&app, argc, argv] { app.parse(argc, argv); });
  if (ends) {
    return *ends;
  }
  Take(resources, options);
  options.grace = std::chrono::seconds(static_cast<long>(grace));
  options.accept_guests = !no_guests;
  options.balance = !no_balance;
  return ssi::RunDaemon(std::move(options));
}
