#include "ssirun_wide.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "base/cpus.h"
#include "base/files.h"
#include "base/paths.h"
#include "job/wide/environment.h"
#include "job/wide/library.h"
#include "job/wide/width.h"
#include "proto/control_link.h"

namespace ssi {

namespace {

// Returns the N of --wide=N, or "".
std::string GivenWidth(const CLI::App& app) {
  const std::string& value = app.get_option("--wide")->results().back();
  return value == "true" ? "" : value;
}

Result<wire::Response> AskForNodes() {
  Result<wire::Response> answer =
      Fail(ErrorCode::kSystem, "ssid does not answer");
  Loop loop;
  proto::ControlLink link(loop, ControlSocketPaths());
  wire::Request request;
  request.mutable_nodes();
  link.Ask(request, [&](Result<wire::Response> response) {
    answer = std::move(response);
    loop.stop();
  });
  loop.run_for(std::chrono::seconds(30));
  return answer;
}

Result<unsigned> ChooseWidth(const CLI::App& app, const JobOptions& job) {
  if (const auto given = ParseNumber<unsigned>(GivenWidth(app))) {
    return *given;
  }
  const auto answer = AskForNodes();
  if (!answer && answer.error().code == ErrorCode::kGone) {
    // The supervisor warns that CMD runs locally.
    return std::max(1U, static_cast<unsigned>(AllowedCpus().size()) / job.cpus);
  }
  if (!answer) {
    return Fail(ErrorCode::kSystem,
                "--wide cannot count the cluster's CPUs: {}; choose the number "
                "of tasks with --wide=N",
                answer.error().message);
  }
  const wide::Width width = wide::WidthOf(answer->nodes(), job.cpus, job.near);
  for (const auto& warning : width.warnings) {
    (void)std::fprintf(stderr, "ssirun: --wide: %s\n", warning.c_str());
  }
  return width.tasks;
}

void SetOwnEnvironment(const Environment& environment) {
  if (environment == OwnEnvironment()) {
    return;
  }
  static Environment kept;  // putenv does not copy
  ::clearenv();
  kept = environment;
  for (std::string& variable : kept) {
    ::putenv(variable.data());
  }
}

}  // namespace

void AddWideOption(CLI::App& app) {
  auto* option = app.add_flag("--wide")->description(
      "Let make, ninja, parallel, nproc and the pools of Python and R start a "
      "task for each CPU in the cluster, or N with --wide=N");
  for (const char* other : {"--home", "--explain", "--adopt"}) {
    option->excludes(other);
    app.get_option("--cpus")->excludes(other);
  }
}

std::optional<std::string> ResolveWideOptions(const CLI::App& app,
                                              const BatchFlags& flags,
                                              JobOptions& job) {
  job.cpus = std::max(flags.cpus, 1U);
  job.wide = app.count("--wide") > 0;
  if (!job.wide) {
    return std::nullopt;
  }
  const std::string given = GivenWidth(app);
  const unsigned width = ParseNumber<unsigned>(given).value_or(0);
  if (!given.empty() && (width == 0 || width > wide::kMaxWidth)) {
    return fmt::format("--wide: {} is not a number from 1 to {}", given,
                       wide::kMaxWidth);
  }
  if (flags.has_file()) {
    return "--wide is for one CMD that starts tasks; -q already fills the "
           "cluster with the lines of a file";
  }
  if (flags.options.direct || job.moves_whole) {
    return fmt::format(
        "--wide spreads the processes of CMD, but {} keeps them "
        "on one node: leave one of them out",
        job.moves_whole ? "--engine criu" : "--direct");
  }
  if (!job.on.empty()) {
    return "--wide does not go with --on: name the nodes for the tasks with "
           "--near";
  }
  if (job.checkpoints.restart && !given.empty()) {
    return "a restarted job keeps its number of tasks: give --wide without one";
  }
  if (given.empty() && !job.command.empty() &&
      ParseNumber<unsigned>(job.command[0])) {
    return "write the number of tasks as --wide=" + job.command[0];
  }
  return std::nullopt;
}

Status ApplyWideOptions(const CLI::App& app, const BatchFlags& flags,
                        const JobOptions& job) {
  // Each line and each attempt has an ssirun of its own.
  const bool runs_command = !flags.is_batch() && !flags.has_attempts();
  Environment environment = OwnEnvironment();
  if (job.wide || flags.cpus > 0 || flags.is_batch()) {
    wide::RemoveDefaults(environment);
  }
  if (runs_command && job.wide) {
    SSI_ASSIGN(const std::string library, wide::InstallLibrary());
    if (job.checkpoints.restart) {
      return {};  // its processes have their environment
    }
    SSI_ASSIGN(const unsigned width, ChooseWidth(app, job));
    wide::Widen(environment, width, job.cpus, library);
    if (job.verbose) {
      (void)std::fprintf(
          stderr, "ssirun: --wide: %u task%s at a time, with %u CPU%s each\n",
          width, width == 1 ? "" : "s", job.cpus, job.cpus == 1 ? "" : "s");
    }
  } else if (runs_command && flags.cpus > 0) {
    wide::SizeThreadPools(environment, job.cpus);
  }
  SetOwnEnvironment(environment);
  return {};
}

}  // namespace ssi
