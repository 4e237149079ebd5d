#include "slurm/workers/job_script.h"

#include <fmt/format.h>

#include "base/shell_quote.h"
#include "slurm/workers/worker_directory.h"

namespace ssi::workers {

namespace {

// ssid runs as a step, because only steps hear of GraceTime. A step that asks
// for nothing gets the whole allocation, so srun must not see the job's
// per-task settings. ssid reads the job's size from the SSI_SLURM_ variables,
// and passes the site's own on to tasks.
constexpr const char* kSlurmLaunch = R"sh(
for name in JOB_ID JOB_NODELIST JOB_CPUS_PER_NODE MEM_PER_NODE MEM_PER_CPU; do
  eval "export SSI_SLURM_$name=\"\$SLURM_$name\""
done
gpus=${SLURM_GPUS_PER_TASK:+$SLURM_GPUS_ON_NODE}
for name in $(env | sed -nE 's/^((SLURM|SRUN)_[A-Za-z0-9_]*)=.*/\1/p'); do
  case $name in
    SLURM_JOB* | SLURM_NODELIST | SLURM_NODE_ALIASES | SLURM_CONF* | SLURM_JWT) ;;
    SLURM_*CLUSTER* | SLURM_STEPMGR | SLURM_SACK_* | SLURM_SUBMIT_* | SLURM_TMPDIR) ;;
    *) eval "export SSI_$name=\"\$$name\""; unset "$name" ;;
  esac
done
export SLURM_OOM_KILL_STEP=0
exec srun --nodes=1 --ntasks=1 --overlap --cpu-bind=none --mem=0 --mpi=none \
  --export=ALL ${gpus:+"--gpus-per-task=$gpus"} "$@"
)sh";

// Whoever can write to a directory above the copies of the programs can replace
// them while the job waits. No program of ours could check that in time.
constexpr const char* kCheckOwner = R"sh(own() {
  [ ! -e "$1" ] || { [ -O "$1" ] && [ -O "${1%/*}" ]; } ||
    { echo "$1 belongs to another user" >&2; exit 1; }
}
)sh";

// The shell words `command` may use $ssid.
std::string ScriptAround(const std::string& command, const Settings& settings,
                         const std::string& directory) {
  const bool is_pbs = settings.system() == "pbs";
  std::string script = "#!/bin/sh\n";
  if (is_pbs) {
    script += fmt::format("exec >{} 2>&1\n",
                          LogPath(ShellQuote(directory), "\"$PBS_JOBID\""));
  }
  // PBS, and Slurm with --export=NONE, do not pass on the environment.
  for (const auto& entry : settings.environment()) {
    if (!entry.starts_with("SLURM_") && !entry.starts_with("SBATCH_") &&
        !entry.starts_with("KRB5")) {
      script += fmt::format("export {}\n", ShellQuote(entry));
    }
  }
  script += kCheckOwner;
  // An AppArmor profile or file capabilities apply only to installed programs.
  script += fmt::format(
      "unset SSI_RUNTIME_DIR SSI_CONTROL\n"
      "ssid={}\n"
      "[ \"$(\"$ssid\" --version 2>/dev/null)\" = {} ] || {{ ssid={}; own "
      "\"$ssid\"; }}\n",
      ShellQuote(settings.ssid().installed()),
      ShellQuote(settings.ssid().version()),
      ShellQuote(settings.ssid().copy()));
  if (settings.has_criu()) {
    script += fmt::format(
        "export SSI_CRIU={}\n[ -x \"$SSI_CRIU\" ] || {{ SSI_CRIU={}; own "
        "\"$SSI_CRIU\"; }}\n",
        ShellQuote(settings.criu().installed()),
        ShellQuote(settings.criu().copy()));
  }
  return fmt::format("{}set -- {}{}", script, command,
                     is_pbs ? "\nexec \"$@\"\n" : kSlurmLaunch);
}

}  // namespace

std::string JobScript(const Settings& settings, const std::string& directory) {
  std::string command =
      fmt::format("\"$ssid\" --foreground --worker {} --idle {}",
                  ShellQuote(directory), settings.idle_seconds());
  if (settings.time_limit() > 0) {
    command += fmt::format(" --time-limit {}", settings.time_limit());
  }
  for (const auto& word : settings.ssid_options()) {
    command += " " + ShellQuote(word);
  }
  return ScriptAround(command, settings, directory);
}

std::string SsictlScript(const Settings& settings, const std::string& directory,
                         const std::vector<std::string>& arguments) {
  std::string command = "\"${ssid%/*}/ssictl\"";
  for (const auto& word : arguments) {
    command += " " + ShellQuote(word);
  }
  return ScriptAround(command, settings, directory);
}

}  // namespace ssi::workers
