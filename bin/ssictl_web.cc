#include "ssictl_web.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/this_machine.h"
#include "command_line.h"
#include "node/control/control_client.h"
#include "node/membership/self.h"
#include "node/up/pool_setup.h"
#include "node/web/metrics.h"
#include "node/web/picture.h"
#include "ssictl_ask.h"
#include "tasks/accounting/writer.h"
#include "tasks/submitted/job_record.h"
#include "tasks/submitted/overview.h"

namespace ssi {

namespace {

// Prints to stderr, so that stdout stays machine-readable.
void Hint(const std::string& text) {
  (void)std::fprintf(stderr, "%s\n", text.c_str());
}

// `link` has the form "http://127.0.0.1:PORT/...".
std::string PortOf(const std::string& link) {
  auto colon = link.rfind(':');
  return link.substr(colon + 1, link.find('/', colon) - colon - 1);
}

// The browser gets its own session, so it outlives ssictl and its terminal.
Status StartBrowser(const std::string& file) {
  SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_RDWR));
  const int fd = null.get();
  auto browser =
      Spawn({"xdg-open", file}, {.streams = {fd, fd, fd}, .own_session = true});
  return browser ? Status()
                 : std::unexpected(browser.error().WithContext(
                       "the browser (package xdg-utils)"));
}

// The link is secret and command lines are visible to all users, so the browser
// gets the link through a private file.
Status OpenInBrowser(const std::string& link) {
  if (std::getenv("DISPLAY") == nullptr &&
      std::getenv("WAYLAND_DISPLAY") == nullptr) {
    return Fail(ErrorCode::kUnsupported,
                "there is no desktop session here: open the link yourself");
  }
  const std::string path = RuntimeDir() + "/page.html";
  SSI_TRY(MakePrivateDir(RuntimeDir()));
  SSI_TRY(WriteFileAtomically(
      path,
      fmt::format("<!doctype html><title>ssi</title>"
                  "<meta http-equiv=\"refresh\" content=\"0;url={0}\">"
                  "<a href=\"{0}\">The cluster</a>\n",
                  link),
      0600));
  return StartBrowser(path);
}

int PrintPageLink(const wire::WebResponse& web, bool open) {
  if (int status = PrintLine(web.link()); status != 0) {
    return status;
  }
  const std::string port = PortOf(web.link());
  Hint(
      fmt::format("Open it in a browser on this machine: it works once, within "
                  "an hour.\nFrom another machine, first run there: ssh -L "
                  "{0}:127.0.0.1:{0} {1}",
                  port, HostName()));
  if (open) {
    if (auto opened = OpenInBrowser(web.link()); !opened) {
      return Complain(opened.error().message);
    }
  }
  return 0;
}

int PrintMetricsSecret(const wire::WebResponse& web) {
  Hint(fmt::format(
      "{} requires this secret (\"Authorization: Bearer SECRET\"), which does "
      "not change. For a fixed port, use ssid --web-port {}",
      web.link(), PortOf(web.link())));
  return PrintLine(web.secret());
}

bool HasOnlySubmittedJobs() {
  return !proto::ConnectToDaemon(ControlSocketPaths()) &&
         !queue::JobRecord::All().empty();
}

wire::TaskCheckpoints SurveyTaskCheckpoints() {
  wire::TaskCheckpoints found;
  const auto add = [&found](const accounting::Task& task) {
    if (task.takes_checkpoints()) {
      const double since = accounting::UnsavedSince(task);
      found.set_oldest(found.has_oldest() ? std::min(found.oldest(), since)
                                          : since);
      found.set_failing(found.failing() +
                        (task.save_failure().empty() ? 0 : 1));
    }
  };
  for (const auto& batch :
       queue::ListTasks({.state = "running"})
           .value_or(std::vector<accounting::PackedBatch>())) {
    batch.ForEach(add);
  }
  return found;
}

// Prints the same output as /metrics, without the HTTP server.
int PrintMetrics() {
  wire::Picture picture;
  for (const auto& question : web::RequestsFor(web::Scope::kNode)) {
    auto answer = AskDaemon(ControlSocketPaths(), question);
    if (!answer && HasOnlySubmittedJobs()) {
      break;
    }
    if (!answer) {
      return Complain(answer.error().message);
    }
    web::TakeAnswer(*std::move(answer), picture);
  }
  picture.set_time(InSeconds(SystemClock().Real()));
  return PrintText("ssictl", web::MetricsText(picture, SurveyTaskCheckpoints(),
                                              web::MetricsFormat::kText))
             ? 0
             : 1;
}

}  // namespace

void AddWeb(CLI::App& app, int& status) {
  auto port = std::make_shared<std::uint32_t>(0);
  auto open = std::make_shared<bool>(false);
  auto metrics = std::make_shared<bool>(false);
  auto* web = app.add_subcommand(
      "web", "Print a link to a live web page of the cluster");
  web->add_option("--port", *port,
                  "Port of 127.0.0.1 to serve it at (default any)")
      ->type_name("PORT")
      ->check(CLI::Range(1, 65535));
  auto* opens = web->add_flag("--open", *open, "Open it in the browser");
  web->add_flag("--metrics", *metrics, "Print the secret for /metrics instead")
      ->excludes(opens);
  web->callback([port, open, metrics, &status] {
    // Jobs of ssibatch need no ssid, but their page does.
    if (HasOnlySubmittedJobs()) {
      up::Report report(false, STDERR_FILENO);
      if (const Status started = up::EnsurePoolHome({}, report); !started) {
        status = Complain(started.error().message);
        return;
      }
    }
    wire::Request request;
    request.mutable_web()->set_port(*port);
    request.mutable_web()->set_metrics(*metrics);
    status = Ask(request, [&](const wire::Response& response) {
      return *metrics ? PrintMetricsSecret(response.web())
                      : PrintPageLink(response.web(), *open);
    });
  });
  auto* print = app.add_subcommand(
      "metrics", "Print this node's metrics in Prometheus format");
  const auto* of_tasks = print->add_flag("--of-tasks")->group("");  // for ssid
  print->callback([of_tasks, &status] {
    status = of_tasks->count() > 0
                 ? PrintLine(web::ShortJson(SurveyTaskCheckpoints()))
                 : PrintMetrics();
  });
}

}  // namespace ssi
