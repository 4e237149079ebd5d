#include "ssictl_up.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "base/files.h"
#include "command_line.h"
#include "node/up/allocation.h"
#include "node/up/batch_job.h"
#include "node/up/daemon_options.h"
#include "node/up/node_command.h"
#include "node/up/node_script.h"
#include "node/up/programs.h"
#include "ssictl_ask.h"
#include "tasks/submitted/client.h"

namespace ssi {

namespace {

// The hosts and host files given on the command line.
struct NamedHosts {
  std::vector<std::string> words{};
  std::vector<std::string> files{};

  void AddTo(CLI::App& command, const std::string& help) {
    command.add_option("HOST", words, help)->type_name("");
    command
        .add_option("--hosts", files,
                    "File with one host on each line, or a host file of MPI, "
                    "PBS, SGE or GNU parallel")
        ->allow_extra_args(false)
        ->type_name("FILE");
  }

  [[nodiscard]] Result<std::vector<up::Host>> Read() const {
    std::vector<up::Host> hosts;
    for (const auto& word : words) {
      SSI_ASSIGN(auto more, up::ParseHosts(word));
      up::AddHosts(more, hosts);
    }
    for (const auto& file : files) {
      SSI_ASSIGN(std::string bytes,
                 ReadFile(file == "-" ? "/dev/stdin" : file));
      auto more = up::ParseHostFile(bytes);
      if (!more) {
        return std::unexpected(more.error().WithContext(file));
      }
      if (more->empty()) {
        return Fail(ErrorCode::kInvalid, "{} names no host", file);
      }
      up::AddHosts(*more, hosts);
    }
    return hosts;
  }
};

// True if ssh can prompt the user: this process is in the foreground of a
// controlling terminal.
bool CanAsk() {
  UniqueFd terminal(::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY));
  return terminal.valid() && ::tcgetpgrp(terminal.get()) == ::getpgrp();
}

// Runs `command` with the hosts in `named`.
template <typename Command>
int WithHosts(const NamedHosts& named, const Command& command) {
  auto hosts = named.Read();
  if (!hosts) {
    (void)Complain(hosts.error().message);
    return kUsageStatus;
  }
  // If a host stops reading, ssh reports the reason.
  (void)::signal(SIGPIPE, SIG_IGN);
  up::Report report(::isatty(STDERR_FILENO) != 0);
  Result<bool> all = command(*std::move(hosts), report);
  return !all ? Complain(all.error().message) : *all ? 0 : 1;
}

void AddClusterUp(CLI::App& app, int& status) {
  auto* command = app.add_subcommand(
      "up",
      "Start a cluster over ssh, or in a batch allocation. The programs are "
      "copied where they are missing. Run it again to restart failed nodes, or "
      "to upgrade.");
  auto named = std::make_shared<NamedHosts>();
  named->AddTo(*command,
               "Hosts as for ssh, also USER@HOST:PORT and n[01-12] (default: "
               "the previous ones, or only this machine)");
  auto options = std::make_shared<up::UpOptions>();
  command
      ->add_option("--port", options->port,
                   "TCP and UDP port of each ssid (default: any free port)")
      ->type_name("N")
      ->check(CLI::Range(1, 65535));
  auto more = std::make_shared<std::string>();
  command
      ->add_option(
          "--ssid", *more,
          "More options for the ssid of these hosts, like \"dfsa=/scratch "
          "owner=share\"")
      ->type_name("OPTIONS");
  const auto add_role = [command, options](const char* flag, const char* help) {
    return command->add_flag_callback(
        flag, [options, flag] { options->login_option = flag; }, help);
  };
  auto* login =
      add_role("--login-node", "Send whatever computes away from this machine");
  add_role("--no-login-node",
           "Let this machine compute, even with a pool of workers")
      ->excludes(login);
  auto patience = std::make_shared<long>(options->patience.count());
  command
      ->add_option("--timeout", *patience,
                   "Give up on a silent host after this long")
      ->type_name("SECONDS")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  command->callback([named, options, more, patience, &status] {
    options->ssid = up::DaemonArguments(*more);
    options->patience = std::chrono::seconds(*patience);
    options->can_ask = CanAsk();
    status = WithHosts(*named, [&](auto hosts, up::Report& report) {
      options->hosts = std::move(hosts);
      if (const auto role = up::LoginOptionOf(options->ssid); !role.empty()) {
        report.Failure(
            "warning: --ssid passes " + role +
            " only to the other hosts; for this machine, use `ssictl up " +
            role + "`");
      }
      queue::CatchUp();
      return up::BringUpHere(*options, report);
    });
  });
}

void AddClusterDown(CLI::App& app, int& status) {
  auto* command = app.add_subcommand(
      "down",
      "Stop the nodes that `ssictl up` started. Guests return home first.");
  auto named = std::make_shared<NamedHosts>();
  named->AddTo(*command,
               "Stop only these hosts (default: all, and this machine)");
  auto options = std::make_shared<up::DownOptions>();
  command
      ->add_option("--limit", options->limit_seconds,
                   "Stop waiting for processes to return home after this long")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.001, 1e6))
      ->capture_default_str();
  command->add_flag("--purge", options->purge,
                    "Also delete the copied programs");
  command->callback([named, options, &status] {
    options->can_ask = CanAsk();
    status = WithHosts(*named, [&](auto hosts, up::Report& report) {
      options->hosts = std::move(hosts);
      return up::BringDownHere(*options, report);
    });
  });
}

// Adds the hidden subcommands that the script in node/up/node_script.h runs on
// a host.
void AddNode(CLI::App& app, int& status) {
  auto* node = app.add_subcommand("node", "For ssictl up")->group("");
  node->require_subcommand(1);
  node->add_subcommand("version", "Of the programs, for that")
      ->callback([&status] { status = PrintLine(up::ProgramsVersion()); });

  auto directories = std::make_shared<std::pair<std::string, std::string>>();
  auto* unpack = node->add_subcommand("unpack", "Put the programs in place");
  unpack->add_option("FROM", directories->first, "Directory")->required();
  unpack->add_option("TO", directories->second, "Directory")->required();
  unpack->callback([directories, &status] {
    auto done = up::UnpackPrograms(directories->first, directories->second);
    status = done ? 0 : Complain(done.error().message);
  });

  auto start = std::make_shared<up::NodeStart>();
  auto* begin = node->add_subcommand("start", "Start ssid");
  begin->add_flag("--foreground", start->foreground, "Become it");
  begin->add_option("--home", start->home, "Node that is to see it");
  begin->add_option("--home-started", start->home_started, "Its incarnation");
  begin->add_option("--known", start->is_known, "Whether that node started it");
  begin->add_option("--saved", start->saved, "Number of saved OPTIONS");
  begin->add_option("--limit", start->limit_seconds, "Seconds for that");
  begin->add_option("OPTIONS", start->ssid, "For ssid");
  begin->callback([start, &status] { status = up::RunNodeStart(*start); });

  auto limit = std::make_shared<double>(0);
  auto* end = node->add_subcommand("end", "End ssid");
  end->add_option("--limit", *limit, "Seconds for its guests");
  end->callback([limit, &status] { status = up::RunNodeEnd(*limit); });
}

}  // namespace

void AddUp(CLI::App& app, int& status) {
  AddClusterUp(app, status);
  AddClusterDown(app, status);
  AddNode(app, status);
}

}  // namespace ssi
