#include "tasks/submitted/site_facts.h"

#include <cmath>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "checkpoint/criu/find_criu.h"
#include "fs/shared/file_stat.h"
#include "node/up/pool_setup.h"
#include "slurm/jobs/site_config.h"
#include "tasks/job/variables.h"
#include "tasks/relay/task_relay.h"
#include "tasks/submitted/slurm_jobs.h"
#include "tasks/submitted/stored.h"

namespace ssi::queue {

namespace {

// Without room for the copies, the nodes need the programs themselves.
Installation FindPrograms(const std::string& state) {
  const auto criu = checkpoint::FindCriu();
  workers::Settings shared;
  shared.set_directory(state + "/workers");
  const bool are_copied = MakeMissingDirectories(shared.directory()) &&
                          up::SharePrograms(shared, criu ? criu->path : "");
  Installation programs;
  programs.set_ssictl(ProgramDirectory() + "/ssictl");
  programs.set_criu(criu ? criu->path : "");
  if (are_copied) {
    programs.set_ssictl_copy(DirectoryOf(shared.ssid().copy()) + "/ssictl");
    programs.set_version("ssictl" + shared.ssid().version().substr(
                                        std::string_view("ssid").size()));
    programs.set_criu_copy(shared.criu().copy());
  }
  return programs;
}

std::string KeyOf(const SlurmSubmission& slurm) {
  const Environment environment = OwnEnvironment();
  return fmt::format(
      "{}\n{}\n{}\n{}\n{}\n{}\n{}", HostName(), slurm.path(), slurm.cluster(),
      ValueIn(environment, "SLURM_CONF"), ValueIn(environment, "SSI_CRIU"),
      ProgramDirectory(),
      Nanos(StatFile("/proc/self/exe").value_or(FileStat()).modified_at)
          .count());
}

}  // namespace

Result<slurm::SiteRules> LearnSite(Job& job) {
  constexpr double kLifetime = 60;
  SlurmSubmission& slurm = *job.mutable_slurm();
  slurm.set_path(ValueIn(tasks::WithoutJobVariables(OwnEnvironment()), "PATH"));
  if (slurm::FindSlurmCommand("sbatch", slurm.path()).empty()) {
    return Fail(ErrorCode::kUnsupported,
                "sbatch is not in PATH; with PBS, use `ssictl workers add` and "
                "`ssirun --direct`");
  }
  const std::string path = slurm.state_directory() + "/submitted/site";
  const double now = InSeconds(SystemClock().Real());
  SiteCache site;
  // A user who has just got CRIU, or reached Slurm, must not wait for that.
  if (!ReadStored(path, site) || site.key() != KeyOf(slurm) ||
      std::abs(now - site.time()) > kLifetime ||
      !site.rules().starts_with("Partition") ||
      !site.has_requeues_by_default() || site.programs().criu().empty()) {
    const Status can_save = TaskRelay::CheckSupport();
    site.set_key(KeyOf(slurm));
    site.set_time(now);
    *site.mutable_programs() = FindPrograms(slurm.state_directory());
    site.set_cannot_save(can_save ? "" : can_save.error().message);
    site.set_rules(ClientFor(job).DescribeSite());
    site.clear_requeues_by_default();
    if (const auto config = slurm::SiteConfig::Parse(
            ClientFor(job).Run({"scontrol", "show", "config"}).out)) {
      site.set_requeues_by_default(config->requeues_by_default);
      site.set_node_timeout(config->node_timeout);
    }
    if (MakePrivateDir(DirectoryOf(path))) {
      (void)WriteStored(path, site);
    }
  }
  *slurm.mutable_programs() = site.programs();
  if (slurm.cannot_save().empty()) {
    slurm.set_cannot_save(site.cannot_save());
  }
  slurm.set_node_timeout(site.node_timeout());
  // Slurm gets --requeue in any case, but only so that the job can resume.
  if (!site.requeues_by_default() && !job.may_start_over() &&
      job.requeue().empty()) {
    job.set_runs_once(true);
  }
  return slurm::SiteRules::Parse(site.rules());
}

}  // namespace ssi::queue
