#include "tasks/site/node_probes.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <list>

#include "base/file_system_types.h"
#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "node/check/check_table.h"
#include "proto/connect.h"
#include "slurm/workers/batch_system.h"
#include "tasks/job/site_scratch.h"
#include "tasks/job/task_environment.h"
#include "tasks/named_paths.h"
#include "tasks/site/findings.h"
#include "tasks/site/scratch_advice.h"

namespace ssi::site {

namespace {

// Saves and resumes a real task, on a cluster of one node. $1 has the programs,
// and $2 is a new directory for the checkpoints.
constexpr const char* kRehearsal = R"sh(
PATH=$1:$PATH
SSI_RUNTIME_DIR=$(mktemp -d /tmp/ssi-check-XXXXXX) && mkdir "$2" && cd "$2" || exit
export SSI_RUNTIME_DIR SSI_STATE_DIR="$2" XDG_STATE_HOME="$2" XDG_CONFIG_HOME="$2"
trap 'cd /; ssictl local down >/dev/null 2>&1; rm -rf "$2" "$SSI_RUNTIME_DIR"' EXIT
ssictl local up -n 1 &&
  timeout -k 10 120 ssirun --rehearse=0.3s --near n1 sh -c 'while echo >>rows; do sleep 0.2; done'
)sh";

std::string Variable(std::string_view name) {
  return ValueIn(OwnEnvironment(), name);
}

// "ext4, 12.0 GiB free"
std::string DescribeDisk(const std::string& path) {
  struct statfs disk{};
  ::statfs(path.c_str(), &disk);
  const std::string_view type = FindFileSystemType(disk).name;
  return fmt::format(
      "{}{}{} free", type, type.empty() ? "" : ", ",
      FormatSize(disk.f_bavail * static_cast<std::uint64_t>(disk.f_bsize)));
}

Finding ProbeSize() {
  constexpr std::uint64_t kLittleMib = 1000;
  utsname system{};
  ::uname(&system);
  std::string detail =
      fmt::format("{}, Linux {}", system.nodename, system.release);
  const auto number = [](const char* name) {
    return ParseNumber<std::uint64_t>(Variable(name)).value_or(0);
  };
  const std::uint64_t cpus = number("SSI_SLURM_JOB_CPUS_PER_NODE");
  const std::uint64_t mib =
      cpus == 0 ? 0
                : std::max(number("SSI_SLURM_MEM_PER_CPU"),
                           number("SSI_SLURM_MEM_PER_NODE") / cpus);
  detail +=
      cpus == 0 ? "" : fmt::format(", {} CPU{}", cpus, cpus == 1 ? "" : "s");
  detail += mib == 0 ? "" : fmt::format(" with {} each", FormatSize(mib << 20));
  return mib > 0 && mib < kLittleMib
             ? Warning("node", detail,
                       "That is little for a task and its checkpoint. Add "
                       "--mem-per-cpu to the job options.")
             : Passed("node", detail);
}

Finding ProbeHome(const Question& question) {
  Loop loop;
  std::list<proto::Connector> attempts;
  std::string reached;
  std::string failure;
  for (const std::string& address : question.addresses()) {
    attempts.emplace_back(loop, address, [&](const Result<UniqueFd>& socket) {
      if (socket) {
        reached = address;
        loop.stop();
      } else {
        failure = socket.error().message;
      }
    });
  }
  loop.run();
  if (!reached.empty()) {
    return Passed("home", "the node reaches this machine at " + reached);
  }
  return Failed(
      "home",
      "the node cannot reach this machine, perhaps because of a firewall: " +
          failure,
      "Run `ssictl workers add` and `ssirun --resume` in a batch job with one "
      "CPU, which then is home. Or ask your administrator for a TCP port of "
      "the login node that compute nodes may reach, and run `ssictl up --port "
      "N`.");
}

Finding ProbeDirectory(const char* id, const std::string& marker,
                       const std::string& advice) {
  const std::string directory = DirectoryOf(marker);
  tasks::RefreshPath(directory);
  const auto file = Open(marker, O_RDWR);
  if (file) {
    return Passed(id, fmt::format("{} is shared ({})", directory,
                                  DescribeDisk(directory)));
  }
  return Failed(
      id,
      fmt::format("the node {} {}",
                  file.error().sys_errno == ENOENT ? "does not share"
                                                   : "cannot write to",
                  directory),
      advice);
}

Finding ProbeLocks(const Question& question) {
  for (const std::string& marker :
       {question.work_marker(), question.checkpoint_marker()}) {
    const auto file = Open(marker, O_RDWR);
    if (file && (::flock(file->get(), LOCK_EX | LOCK_NB) == 0 ||
                 errno != EWOULDBLOCK)) {
      return Warning("locks",
                     fmt::format("flock in {} does not hold between machines",
                                 DirectoryOf(marker)),
                     "Pools and batches do not need it. Tasks that guard a "
                     "common file with flock do: give each its own file, or "
                     "ask your administrator about the mount options.");
    }
  }
  return Passed("locks", "flock holds between the node and this machine");
}

// In bytes a second. The data is random, since a file system may compress.
Result<double> MeasureWriteRate(const std::string& path) {
  constexpr int kMaxBlocks = 16;
  std::vector<std::byte> block(std::size_t{16} << 20);
  SSI_TRY(RandomBytes(block));
  SSI_ASSIGN(const UniqueFd file, Open(path, O_WRONLY));
  const SystemClock clock;
  const Nanos began = clock.Monotonic();
  int blocks = 0;
  for (; blocks < kMaxBlocks &&
         clock.Monotonic() - began < std::chrono::seconds(2);
       ++blocks) {
    SSI_TRY(WriteAll(file.get(), block.data(), block.size()));
    if (::fdatasync(file.get()) != 0) {
      return FailErrno(errno, "sync {}", path);
    }
  }
  return blocks * static_cast<double>(block.size()) /
         InSeconds(clock.Monotonic() - began);
}

Finding DescribeRate(const Result<double>& rate) {
  constexpr double kSlow = 50e6;
  if (!rate) {
    return Failed("rate", rate.error().message,
                  "Make room for checkpoints, or keep them elsewhere: " +
                      StateDirCommand());
  }
  const auto detail =
      fmt::format("one writer stores {} a second there",
                  FormatSize(static_cast<std::uint64_t>(*rate)));
  return *rate < kSlow ? Warning("rate", detail,
                                 "Save large tasks less often (--every), or on "
                                 "a faster file system (SSI_STATE_DIR).")
                       : Passed("rate", detail);
}

Finding ProbeSaving(const std::string& directory,
                    workers::CommandContext context) {
  constexpr const char* kWithoutSaving =
      "Until then, a task must fit into one allocation, or write its own "
      "checkpoints under `ssirun --direct --requeue`.";
  for (const char* id : {"user_namespace", "criu"}) {
    const auto row = std::ranges::find(CheckTable(), id, &CheckRow::id);
    if (const auto result = RunChecks({row, 1}).front();
        result.state != CheckResult::kOk) {
      return Failed(
          "saving", fmt::format("{}: {}", result.what, result.detail),
          fmt::format(
              "{} {}",
              row->id == "criu"
                  ? result.advice
                  : "Ask your administrator to allow unprivileged user "
                    "namespaces on compute nodes (user.max_user_namespaces); "
                    "network namespaces may stay forbidden.",
              kWithoutSaving));
    }
  }
  if (const std::string criu = Variable("SSI_CRIU"); !criu.empty()) {
    context.environment.push_back("SSI_CRIU=" + criu);
  }
  context.timeout = std::chrono::minutes(3);
  const auto output = RunCommand(
      {"sh", "-c", kRehearsal, "sh", ProgramDirectory(), directory}, context);
  return output.status == 0
             ? Passed("saving", "a task was saved and resumed twice")
             : Failed(
                   "saving", workers::QuoteOutput(output.err),
                   fmt::format(
                       "Report this with the output of `srun ssictl check`. {}",
                       kWithoutSaving));
}

Finding ProbeScratch(Nanos started_at) {
  const std::string job = Variable("SLURM_JOB_ID") + Variable("PBS_JOBID");
  const std::string site = tasks::ChooseStorage(
      tasks::FindSiteScratch({job.substr(0, job.find('.')), started_at.count(),
                              tasks::SiteVariables(OwnEnvironment())},
                             Variable("USER")));
  const std::string path = site.empty() ? "/tmp" : site;
  const std::string disk = DescribeDisk(path);
  const auto detail =
      fmt::format("tasks keep their temporary files in {} ({})", path, disk);
  if (disk.starts_with("tmpfs") || disk.starts_with("ramfs")) {
    return Warning("scratch", detail,
                   "That is memory. Ask for enough to hold those files too "
                   "(--mem-per-cpu), "
                   "or for a local disk if the site has one (--tmp, --gres).");
  }
  return Passed("scratch", detail);
}

// Finds NAME=VALUE or NAME = VALUE in the output of scontrol.
std::string SlurmSetting(const std::string& text, const std::string& name) {
  const auto found = text.find(name);
  const auto at = found == std::string::npos
                      ? found
                      : text.find_first_not_of(" =", found + name.size());
  return at == std::string::npos
             ? ""
             : text.substr(at, text.find_first_of(" \n", at) - at);
}

Finding ProbeNotice(const workers::CommandContext& context, double rate) {
  constexpr const char* kAdvice =
      "A task that cannot be saved in time goes back to its last periodic "
      "checkpoint. To lose less, shorten --every.";
  const auto wait = ParseNumber<unsigned>(SlurmSetting(
      RunCommand({"scontrol", "show", "config"}, context).out, "KillWait"));
  if (!wait) {
    return Warning(
        "notice", "the time between SIGTERM and SIGKILL is not known", kAdvice);
  }
  const std::string partition = RunCommand({"scontrol", "show", "partition",
                                            Variable("SLURM_JOB_PARTITION")},
                                           context)
                                    .out;
  std::string detail = fmt::format("SIGKILL follows SIGTERM after {} s", *wait);
  detail += rate > 0 ? fmt::format(
                           ", enough to store {}",
                           FormatSize(static_cast<std::uint64_t>(rate * *wait)))
                     : "";
  if (const auto mode = SlurmSetting(partition, "PreemptMode");
      !mode.empty() && mode != "OFF") {
    detail +=
        fmt::format("; jobs can be preempted ({}), with a grace time of {} s",
                    mode, SlurmSetting(partition, "GraceTime"));
  }
  constexpr unsigned kShortWait = 10;
  return *wait < kShortWait ? Warning("notice", detail, kAdvice)
                            : Passed("notice", detail);
}

Finding ProbeSubmission(const workers::Settings& settings) {
  const auto checked = MakeBatchSystem(settings, settings.directory())->Check();
  return checked ? Passed(kLastFinding, "the node can submit jobs")
                 : Warning(kLastFinding,
                           "the node cannot submit jobs: " +
                               checked.error().message,
                           "Keep home on a login node. For a home inside a "
                           "batch job, ask your administrator to allow "
                           "submissions from compute nodes.");
}

// Returns whether it has not failed.
bool Print(const Finding& finding) {
  const std::string line = LogLineOf(finding);
  (void)WriteAll(STDOUT_FILENO, line.data(), line.size());
  return finding.state() != "failed";
}

}  // namespace

Status ProbeNode(const std::string& question_path) {
  const Nanos started_at = SystemClock().Real();
  SSI_ASSIGN(const std::string bytes, ReadFile(question_path));
  Question question;
  workers::Settings settings;
  if (!question.ParseFromString(bytes) ||
      !settings.ParseFromString(question.settings())) {
    return Fail(ErrorCode::kInvalid, "{} is damaged", question_path);
  }
  const workers::CommandContext context{
      {settings.environment().begin(), settings.environment().end()},
      "/",
      workers::kCommandTimeout};
  Print(ProbeSize());
  Print(ProbeHome(question));
  if (!question.work_marker().empty()) {
    Print(ProbeDirectory("workdir", question.work_marker(),
                         "Run ssirun, and this check, from a directory on a "
                         "file system for jobs, such as your scratch."));
  }
  const std::string& marker = question.checkpoint_marker();
  const bool is_shared = Print(ProbeDirectory(
      "checkpoints", marker,
      "Keep them on a file system for jobs: " + StateDirCommand()));
  Result<double> rate = 0;
  if (is_shared) {
    rate = MeasureWriteRate(marker);
    (void)!::truncate(marker.c_str(), 0);
    Print(DescribeRate(rate));
    Print(ProbeLocks(question));
  }
  Print(ProbeSaving((is_shared ? marker : question_path) + ".task", context));
  Print(ProbeScratch(started_at));
  Print(ProbeNotice(context, rate.value_or(0)));
  Print(ProbeSubmission(settings));
  return {};
}

}  // namespace ssi::site
