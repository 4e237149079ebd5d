// ssimon: a terminal monitor for the cluster.
#include <sys/ioctl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <string>

#include <CLI/CLI.hpp>

#include "base/paths.h"
#include "base/standard_streams.h"
#include "command_line.h"
#include "help_formatter.h"
#include "links.h"
#include "node/control/printing.h"
#include "node/monitor/monitor.h"
#include "node/monitor/screen.h"
#include "proto/monitor.pb.h"

namespace {

// Width if stdout is not a terminal, large enough for whole command lines.
constexpr std::size_t kWide = 300;

std::size_t Width() {
  winsize size{};
  return ::ioctl(1, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col
                                                               : kWide;
}

int PrintOnce(bool json, bool all) {
  auto model = ssi::monitor::FetchOnce(ssi::ControlSocketPaths(),
                                       std::chrono::seconds(10), all);
  if (!model) {
    (void)std::fprintf(stderr, "ssimon: %s\n", model.error().message.c_str());
    return 1;
  }
  std::string text;
  if (json) {
    ssi::wire::Overview overview;
    *overview.mutable_nodes() = model->nodes.nodes();
    *overview.mutable_processes() = model->processes.processes();
    *overview.mutable_pools() = model->nodes.pools();
    text = ssi::AsJson(overview);
  } else {
    text = ssi::monitor::RenderAll(*model, Width());
  }
  return ssi::PrintText("ssimon", text) ? 0 : 1;
}

ssi::HelpPage MonitorHelp() {
  return {.usage = "", .groups = {}, .examples = {"ssimon --all --interval 5"}};
}

}  // namespace

int ssi::RunSsimon(int argc, char** argv) {
  CLI::App app(
      "Monitor nodes and processes on a terminal, and migrate processes. Press "
      "? for the keys.",
      "ssimon");
  ssi::HelpFormatter::Install(app, MonitorHelp());
  double interval = 1;
  bool once = false;
  bool json = false;
  bool all = false;
  app.add_option("--interval", interval, "Refresh interval")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.1, 3600.0))
      ->capture_default_str();
  app.add_flag("-a,--all", all, "Show the processes of all nodes' jobs");
  app.add_flag("--once", once, "Print one snapshot as text and exit");
  app.add_flag("--json", json, "Print one snapshot as JSON and exit");
  app.set_version_flag("--version", ssi::VersionLine("ssimon"));
  if (auto ends = ssi::ParseCommandLine(
          app, [&app, argc, argv] { app.parse(argc, argv); })) {
    return *ends;
  }
  if (once || json) {
    if (app.count("--interval") > 0) {
      ssi::WarnOfNoEffect("ssimon", "--interval",
                          "with --once or --json, which print one snapshot");
    }
    return PrintOnce(json, all);
  }
  return ssi::monitor::Watch(
      ssi::ControlSocketPaths(),
      ssi::Nanos(static_cast<std::int64_t>(interval * 1e9)), all);
}
