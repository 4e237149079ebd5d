#include "node/up/pool_setup.h"

#include <unistd.h>

#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "base/program_output.h"
#include "base/state_dirs.h"
#include "base/text_format.h"
#include "base/this_machine.h"
#include "base/version.h"
#include "node/membership/self.h"
#include "node/up/cluster_up.h"
#include "node/up/daemon_options.h"
#include "node/up/programs.h"
#include "node/up/start_ssid.h"
#include "process/owner_lease.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/pool_file.h"

namespace ssi::up {

namespace {

std::string AbsolutePath(const std::string& path) {
  std::error_code ignored;
  return (std::filesystem::absolute(path, ignored) / "")
      .lexically_normal()
      .parent_path();
}

Result<std::string> DetectBatchSystem(const workers::CommandContext& context) {
  // Slurm comes first, because it may provide a qsub too.
  for (const auto& [command, system] :
       {std::pair("sbatch", "slurm"), std::pair("qsub", "pbs")}) {
    if (RunCommand({"command", "-v", command}, context).status == 0) {
      return system;
    }
  }
  return Fail(ErrorCode::kUnsupported,
              "neither sbatch nor qsub is in PATH: run this on a login node of "
              "a Slurm or PBS cluster");
}

Status CheckWorkerOptions(const workers::Settings& settings) {
  const std::vector<std::string> options(settings.ssid_options().begin(),
                                         settings.ssid_options().end());
  for (const auto& word : options) {
    for (const char* own : {"--name", "--key", "--worker", "--idle"}) {
      if (word.substr(0, word.find('=')) == own) {
        return Fail(ErrorCode::kInvalid, "--ssid: the pool sets {} itself",
                    own);
      }
    }
  }
  const Status valid = CheckSsidOptions(WithoutConfigFile(options));
  return valid ? valid : std::unexpected(valid.error().WithContext("--ssid"));
}

// Installs the programs below `parent`, as on a host of `ssictl up`.
Result<std::string> CopyPrograms(const std::string& parent,
                                 const workers::CommandContext& context) {
  SSI_ASSIGN(Programs programs, Programs::Here());
  std::string target = parent + "/" + programs.name();
  if (::access((target + "/ssid").c_str(), X_OK) == 0) {
    SSI_TRY(CheckTrusted(target));
    return target;
  }
  SSI_ASSIGN(const auto archive, programs.Archive());
  const std::string draft = fmt::format("{}/new-{:x}", parent, RandomId());
  SSI_TRY(MakeMissingDirectories(draft));
  Status done = WriteFileAtomically(draft + "/ssictl", *archive, 0700);
  if (done) {
    const auto output = RunCommand(
        {draft + "/ssictl", "node", "unpack", draft, target}, context);
    done = output.status == 0 ? done : output.Failure(ErrorCode::kSystem);
  }
  std::error_code ignored;
  std::filesystem::remove_all(draft, ignored);
  if (!done) {
    return std::unexpected(done.error().WithContext(
        "cannot copy the programs for the workers (try another --dir)"));
  }
  return target;
}

// Several users may name the same directory with --dir.
Result<std::string> TrustedProgramsIn(const std::string& directory) {
  std::string programs = directory + "/programs";
  SSI_TRY(MakeMissingDirectories(programs));
  if (!CheckTrusted(programs)) {
    programs += fmt::format("-{}", ::geteuid());
    SSI_TRY(MakeMissingDirectories(programs));
    SSI_TRY(CheckTrusted(programs));
  }
  return programs;
}

}  // namespace

Status SharePrograms(workers::Settings& settings, const std::string& criu) {
  const workers::CommandContext context{workers::PoolEnvironment(environ), "/",
                                        std::chrono::minutes(10)};
  SSI_ASSIGN(const auto parent, TrustedProgramsIn(settings.directory()));
  SSI_ASSIGN(const auto copies, CopyPrograms(parent, context));
  workers::Program& ssid = *settings.mutable_ssid();
  ssid.set_installed(ProgramDirectory() + "/ssid");
  ssid.set_copy(copies + "/ssid");
  SSI_ASSIGN(const auto version,
             CaptureProgramOutput({ssid.installed(), "--version"}));
  ssid.set_version(workers::QuoteOutput(version.text));
  settings.set_release(SSI_VERSION);
  const auto bundle = BundledCriuDirectory(ProgramDirectory());
  if (criu.empty() || (bundle && criu == *bundle + "/criu")) {
    return {};
  }
  SSI_ASSIGN(const std::string bytes, ReadFile(criu));
  const std::string copy =
      fmt::format("{}/criu-{:x}", copies, std::hash<std::string>()(bytes));
  settings.mutable_criu()->set_installed(AbsolutePath(criu));
  settings.mutable_criu()->set_copy(copy);
  return ::access(copy.c_str(), X_OK) == 0
             ? Status()
             : WriteFileAtomically(copy, bytes, 0700);
}

Status FillPoolDefaults(workers::Settings& settings) {
  const auto environment = workers::PoolEnvironment(environ);
  settings.mutable_environment()->Add(environment.begin(), environment.end());
  if (settings.system().empty()) {
    SSI_ASSIGN(*settings.mutable_system(),
               DetectBatchSystem({environment, "/", workers::kCommandTimeout}));
  }
  if (settings.directory().empty()) {
    SSI_ASSIGN(const std::string state, UseStateDir());
    settings.set_directory(state + "/workers");
  }
  settings.set_directory(AbsolutePath(settings.directory()));
  return {};
}

Result<std::string> PreparePool(workers::Settings& settings,
                                const std::string& criu) {
  SSI_TRY(CheckWorkerOptions(settings));
  SSI_TRY(MakeMissingDirectories(settings.directory()));
  SSI_ASSIGN(const auto checked,
             MakeBatchSystem(settings, settings.directory())->Check());
  settings.set_time_limit(checked.time_limit);
  SSI_TRY(SharePrograms(settings, criu));
  return checked.warning;
}

Status TakePoolOver(const std::string& directory, workers::PoolRecord& pool,
                    Report& report) {
  const std::string name = pool.settings().name();
  const std::string host = pool.host();
  const auto belongs = fmt::format("pool {} belongs to {}", name, host);
  // A task's node is about to end, and an older owner cannot be seen.
  if (!pool.has_lease() || std::getenv("SSI_TASK") != nullptr) {
    return Fail(ErrorCode::kDenied, "{}: log in there to use or remove it",
                belongs);
  }
  const auto lease = OwnerLease::Acquire(
      workers::PoolLeasePath(directory, pool.tag()),
      {[&](const std::string& owner) {
        report.Line(fmt::format(
            "{} has run pool {}; waiting up to {} to see whether it still does",
            owner, name, FormatDuration(OwnerLease::kTime)));
        return true;
      }});
  if (!lease && lease.error().code == ErrorCode::kRetry) {
    return Fail(ErrorCode::kDenied,
                "{}, and its ssid runs ({}): log in there to use it, or run "
                "`ssictl leave` there to move it",
                belongs, lease.error().message);
  }
  if (!lease) {
    return std::unexpected(lease.error().WithContext(belongs));
  }
  SSI_ASSIGN(auto taken,
             workers::ReadPool(workers::PoolPath(directory, pool.tag())));
  taken.set_host(HostName());
  taken.clear_queried_at();  // its jobs may have ended with their home
  SSI_TRY(workers::WritePool(directory, taken));
  pool = std::move(taken);
  report.Line(fmt::format("taking pool {} over from {}", name, host));
  return {};
}

Status EnsurePoolHome(const workers::Settings& settings, Report& report) {
  SSI_ASSIGN(const auto running, FindSsid());
  if (running) {
    return {};
  }
  SSI_ASSIGN(const UniqueFd lock, LockCluster(report));
  SSI_ASSIGN(SavedCluster cluster, LoadCluster());
  if (auto given = ClusterWideOptions(
          {settings.ssid_options().begin(), settings.ssid_options().end()});
      !given.empty()) {
    cluster.home.options =
        WithLoginOption(std::move(given), LoginOptionOf(cluster.home.options));
  }
  SSI_ASSIGN(const proto::Key key, EnsureKey(report));
  SSI_TRY(EnsureHome(key, cluster.home, OptionSource::kSaved, Outdated::kKeep,
                     report));
  cluster.is_up = true;
  return SaveCluster(cluster);
}

}  // namespace ssi::up
