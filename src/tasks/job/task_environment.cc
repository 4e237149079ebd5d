#include "tasks/job/task_environment.h"

#include <iterator>

#include "base/files.h"
#include "base/gpus.h"
#include "base/shell_quote.h"
#include "slurm/workers/batch_system.h"
#include "tasks/job/variables.h"

namespace ssi::tasks {

namespace {

// These lists have the beginnings of NAME=VALUE.

// The caller's values of these would be wrong on another node.
constexpr std::array kNodeVariables = {"SLURM_",
                                       "SLURMD_",
                                       "PBS_",
                                       "TMPDIR=",
                                       "HOSTNAME=",
                                       "XDG_RUNTIME_DIR=",
                                       "KRB5CCNAME=",
                                       "CUDA_VISIBLE_DEVICES=",
                                       "ROCR_VISIBLE_DEVICES=",
                                       "HIP_VISIBLE_DEVICES=",
                                       "GPU_DEVICE_ORDINAL=",
                                       "ZE_AFFINITY_MASK=",
                                       "SSI_RUNTIME_DIR=",
                                       "SSI_CONTROL=",
                                       "SSI_RESTART_COUNT=",
                                       "SSI_TASK="};

constexpr std::array kArrayVariables = {"SLURM_ARRAY_", "PBS_ARRAY"};

// With these, an MPI program takes itself for a rank that srun has started.
constexpr std::array kStepVariables = {
    "SLURM_STEP_", "SLURM_STEPID=",        "SLURM_SRUN_", "SLURM_LAUNCH_",
    "SLURM_PMI",   "SLURM_TRES_PER_TASK=", "PMI_",        "PMIX_"};

// Slurm and PBS set these for the worker's size, time or step.
constexpr std::array kWorkerVariables = {"SLURM_CPU",
                                         "SLURM_MEM_",
                                         "SLURM_JOB_CPUS_",
                                         "SLURM_NTASKS",
                                         "SLURM_NPROCS=",
                                         "SLURM_TRES_",
                                         "SLURM_TASK",
                                         "SLURM_DISTRIBUTION=",
                                         "SLURM_MPI_TYPE=",
                                         "SLURM_OVERLAP=",
                                         "SLURM_UMASK=",
                                         "SLURM_EXPORT_ENV=",
                                         "SLURM_GET_USER_ENV=",
                                         "SLURM_OOM_",
                                         "SLURM_PROPAGATE",
                                         "SLURM_RLIMIT_",
                                         "SLURM_JOB_START_TIME=",
                                         "SLURM_JOB_END_TIME=",
                                         "SLURM_TOPOLOGY_",
                                         "SLURM_SCRIPT_CONTEXT=",
                                         "SLURMD_DEBUG=",
                                         "SRUN_",
                                         "HYDRA_",
                                         "I_MPI_HYDRA_",
                                         "OMPI_MCA_plm_slurm",
                                         "PRTE_MCA_plm_slurm",
                                         "PBS_JOBCOOKIE=",
                                         "PBS_MOMPORT=",
                                         "PBS_WALLTIME="};

// These would be stale in a submitted job's next allocation.
constexpr std::array kOfOneRun = {
    "SLURM_JOB_START_TIME=", "SLURM_JOB_END_TIME=", "SLURM_RESTART_COUNT=",
    "SLURM_TASK_PID=",       "SLURM_TOPOLOGY_",     "SLURM_CPU_BIND"};

// The worker's shell and ssid set these.
constexpr std::array kDaemonVariables = {
    "SSI_", "RES_OPTIONS=", "PWD=", "OLDPWD=", "SHLVL=", "_="};

bool IsListed(const auto& list, const std::string& variable) {
  return std::ranges::any_of(list, [&](const char* start) {
    return start[0] == variable[0] && variable.starts_with(start);
  });
}

// The worker's job script keeps with this prefix what it hides from srun.
std::string ValueInWorkerJob(const Environment& node, const std::string& name) {
  return ValueIn(
      node, ValueIn(node, "SSI_SLURM_JOB_ID").empty() ? name : "SSI_" + name);
}

class EnvironmentBuilder {
 public:
  EnvironmentBuilder(const Environment& caller, const Environment& node,
                     const TaskJob& job)
      : caller_(WithoutJobVariables(caller)),
        node_(node),
        job_(job),
        cpus_(job.request.cpus()) {}

  Environment Build() && {
    std::ranges::copy_if(
        caller_, std::back_inserter(result_),
        [](const auto& one) { return !IsListed(kNodeVariables, one); });
    RemoveJobServer(result_);  // it is a pipe at home
    job_.view == TaskJob::View::kOwnJob ? AddSiteVariables()
                                        : AddNodeVariables();
    if (job_.is_movable) {
      std::erase_if(result_,
                    [](const auto& one) { return one.starts_with("TMPDIR="); });
    }
    SizePools();
    SelectGpus();
    if (job_.restarts) {
      Set({"SSI_RESTART_COUNT"}, *job_.restarts);
    }
    if (job_.view == TaskJob::View::kOwnJob) {
      ValueIn(node_, "SLURM_JOB_ID").empty() ? DescribePbsJob()
                                             : DescribeSlurmJob();
      AdaptToCommands();
    }
    for (const std::string& variable : caller_) {
      if (job_.view != TaskJob::View::kUnchanged &&
          (IsListed(kArrayVariables, variable) ||
           (job_.shares_tmpdir && variable.starts_with("TMPDIR=")))) {
        Put(variable);
      }
    }
    return std::move(result_);
  }

  Environment BuildSubmitted() && {
    result_ = caller_;
    std::erase_if(result_, [this](const std::string& one) {
      return IsListed(kOfOneRun, one) ||
             (one.starts_with("TMPDIR=") && !job_.shares_tmpdir);
    });
    NameSlurmJob();
    AdaptToCommands();
    return std::move(result_);
  }

 private:
  void Put(const std::string& variable) {
    SetVariable(result_, NameOfVariable(variable),
                variable.substr(variable.find('=') + 1));
  }

  void Set(std::initializer_list<std::string_view> names, const auto& value) {
    for (const std::string_view name : names) {
      SetVariable(result_, name, fmt::to_string(value));
      defaults_ += FingerprintOf(result_.back());
    }
  }

  void SetUnlessGiven(std::initializer_list<std::string_view> names,
                      const std::string& value) {
    for (const std::string_view name : names) {
      if (ValueIn(result_, name).empty()) {
        Set({name}, value);
      }
    }
  }

  void AddNodeVariables() {
    const bool is_adapted = job_.view == TaskJob::View::kNodeJob;
    std::ranges::copy_if(
        node_, std::back_inserter(result_), [is_adapted](const auto& one) {
          return IsListed(kNodeVariables, one) &&
                 !(is_adapted && IsListed(kStepVariables, one));
        });
    if (is_adapted && !ValueIn(node_, "SLURM_JOB_ID").empty()) {
      Set({"SLURM_CPUS_ON_NODE"}, cpus_);
      Set({"SLURM_CPUS_PER_TASK"}, std::max(job_.request.cpus_per_rank, 1U));
    }
  }

  // A prolog overrides the caller's variables, as under sbatch. A login profile
  // must not: it knows nothing of the caller's modules.
  void AddSiteVariables() {
    const bool has_profile =
        ValueIn(node_, "SLURM_JOB_ID").empty() ||
        !ValueInWorkerJob(node_, "SLURM_GET_USER_ENV").empty();
    for (const std::string& variable : SiteVariables(node_)) {
      if (!has_profile || ValueIn(result_, NameOfVariable(variable)).empty()) {
        Put(variable);
      }
    }
  }

  // The caller's values stay, unless they exceed a given --cpus.
  void SizePools() {
    const unsigned given = job_.request.cpus_per_rank;
    const bool are_cpus_ranks =
        job_.view == TaskJob::View::kOwnJob && job_.request.ranks == 0 &&
        (job_.script.Mentions("mpirun") || job_.script.Mentions("mpiexec"));
    const bool caller_sets_openmp =
        !ValueIn(result_, kPoolVariables[0]).empty();
    // GROMACS fails if OMP_NUM_THREADS contradicts its options, and keeps to a
    // pinned task's CPUs anyway.
    const bool omits_openmp = job_.view == TaskJob::View::kOwnJob &&
                              cpus_ > 1 && !caller_sets_openmp &&
                              job_.script.Mentions("mdrun") &&
                              !job_.script.Mentions(kPoolVariables[0]);
    for (std::size_t i = omits_openmp ? 1 : 0; i < kPoolVariables.size(); ++i) {
      const std::string chosen = ValueIn(result_, kPoolVariables.at(i));
      const bool is_chosen =
          !chosen.empty() || (caller_sets_openmp && i < kOpenMpVariables);
      if (!is_chosen || (given != 0 && ParseNumber<unsigned>(chosen) > given)) {
        const unsigned threads = are_cpus_ranks ? 1 : std::max(given, 1U);
        Set({kPoolVariables.at(i)}, i < kThreadVariables ? threads : cpus_);
      }
    }
    Set({"SSI_CPUS"}, cpus_);
  }

  // Returns the task's entries of a list. A missing list counts from 0.
  [[nodiscard]] std::string OwnGpus(const std::string& list) const {
    const auto entries = ParseGpuList(list);
    std::vector<std::string> own;
    for (const unsigned gpu : job_.gpus) {
      own.push_back(gpu < entries.size() ? entries[gpu] : std::to_string(gpu));
    }
    return fmt::to_string(fmt::join(own, ","));
  }

  void SelectGpus() {
    if (job_.gpus.empty()) {
      return;
    }
    const auto is_set = [this](const char* name) {
      return !ValueIn(result_, name).empty();
    };
    // AMD's runtime applies the other lists to what this one leaves.
    const char* const outer = "ROCR_VISIBLE_DEVICES";
    std::string renumbered = "0";
    for (std::size_t i = 1; i < job_.gpus.size(); ++i) {
      renumbered += fmt::format(",{}", i);
    }
    for (const char* name : kGpuVariables) {
      if (is_set(name)) {
        const bool is_inner = job_.has_amd_gpus && is_set(outer) &&
                              std::string_view(name) != outer;
        Set({name}, is_inner ? renumbered : OwnGpus(ValueIn(result_, name)));
      }
    }
    if (std::ranges::none_of(kGpuVariables, is_set)) {
      Set({kGpuVariables[0]}, OwnGpus(""));
    }
    if (is_set("SLURM_JOB_GPUS")) {
      Set({"SLURM_JOB_GPUS"}, OwnGpus(ValueIn(result_, "SLURM_JOB_GPUS")));
    }
    for (const char* name :
         {"SLURM_GPUS", "SLURM_GPUS_ON_NODE", "SLURM_GPUS_PER_NODE"}) {
      if (is_set(name)) {
        Set({name}, job_.gpus.size());
      }
    }
  }

  void AdaptToCommands() {
    for (const auto& [name, path] : job_.scratch) {
      Set({name}, path);
    }
    Set({"HYDRA_LAUNCHER", "HYDRA_BOOTSTRAP", "I_MPI_HYDRA_BOOTSTRAP"}, "fork");
    // Open MPI ignores its affinity, and would bind all tasks to the same
    // cores.
    SetUnlessGiven({"OMPI_MCA_hwloc_base_binding_policy",
                    "PRTE_MCA_hwloc_default_binding_policy"},
                   "none");
    // UCX would watch a directory of the node, which no checkpoint can take
    // along. Before 1.11 it would warn of the unknown variable.
    if (job_.is_movable) {
      SetUnlessGiven({"UCX_VFS_ENABLE", "UCX_WARN_UNUSED_ENV_VARS"}, "n");
    }
    Set({kCommandsVariable}, job_.commands);
    Set({kStepsVariable}, job_.steps);
    if (const std::string& file = job_.script.file; !file.empty()) {
      Set({kScriptVariable},
          file.starts_with('/') ? file : job_.submit_directory + "/" + file);
    }
    Set({kStartVariable}, job_.start);
    Set({kTimeoutVariable}, job_.timeout);
    Set({kRanksVariable}, job_.request.ranks);
    const std::string path = ValueIn(result_, "PATH");
    SetVariable(result_, "PATH",
                job_.commands + ":" +
                    (path.empty() ? "/usr/local/bin:/usr/bin:/bin" : path));
    SetVariable(result_, kDefaultsVariable, defaults_);
  }

  [[nodiscard]] std::string JobName() const {
    const std::string name = job_.script.options.Value("job-name");
    return !name.empty() ? name
           : job_.script.file.empty()
               ? "wrap"
               : job_.script.file.substr(job_.script.file.rfind('/') + 1);
  }

  void NameSlurmJob() {
    Set({"SLURM_JOB_ID", "SLURM_JOBID"}, job_.id);
    if (job_.restarts > 0U) {
      Set({"SLURM_RESTART_COUNT"}, *job_.restarts);
    }
    Set({"SLURM_JOB_NODELIST", "SLURM_NODELIST"}, "localhost");
    if (job_.is_movable) {
      Set({"SLURMD_NODENAME"}, "localhost");
    }
    std::ranges::for_each(
        kSlurmCommands,
        std::bind_front(&EnvironmentBuilder::KeepReachable, this));
  }

  void DescribeSlurmJob() {
    const TaskRequest& request = job_.request;
    const auto asks_for = [this](const char* option) {
      return job_.script.options.Has(option);
    };
    NameSlurmJob();
    Set({"SLURM_JOB_NAME"}, JobName());
    Set({"SLURM_SUBMIT_DIR"}, job_.submit_directory);
    Set({"SLURM_SUBMIT_HOST"}, job_.submit_host);
    Set({"SLURM_JOB_NUM_NODES", "SLURM_NNODES"}, 1);
    Set({"SLURM_PROCID", "SLURM_LOCALID", "SLURM_NODEID", "SLURM_GTIDS"}, 0);
    Set({"SLURM_CPUS_ON_NODE", "SLURM_JOB_CPUS_PER_NODE"}, cpus_);
    Set({"SLURM_TASKS_PER_NODE"}, request.slots());
    Set({"SLURM_NTASKS", "SLURM_NPROCS"}, std::max(request.ranks, 1U));
    if (asks_for("ntasks-per-node")) {
      Set({"SLURM_NTASKS_PER_NODE"}, std::max(request.ranks, 1U));
    }
    if (request.ranks == 0 || request.cpus_per_rank != 0 ||
        asks_for("cpus-per-task")) {
      Set({"SLURM_CPUS_PER_TASK"}, std::max(request.cpus_per_rank, 1U));
    }
    const bool is_per_cpu =
        asks_for("mem-per-cpu") ||
        (!asks_for("mem") && request.memory == 0 &&
         !ValueInWorkerJob(node_, "SLURM_MEM_PER_CPU").empty());
    if (const std::uint64_t memory = MemoryOf(request, node_); memory > 0) {
      Set({is_per_cpu ? "SLURM_MEM_PER_CPU" : "SLURM_MEM_PER_NODE"},
          is_per_cpu ? memory / cpus_ : memory);
    }
  }

  void DescribePbsJob() {
    const std::string worker = ValueIn(node_, "PBS_JOBID");
    Set({"PBS_JOBID"},
        job_.id + worker.substr(std::min(worker.find('.'), worker.size())));
    Set({"PBS_JOBNAME"}, JobName());
    Set({"PBS_O_WORKDIR"}, job_.submit_directory);
    Set({"PBS_O_HOST"}, job_.submit_host);
    Set({"PBS_O_PATH"}, ValueIn(caller_, "PATH"));
    Set({"PBS_NUM_NODES"}, 1);
    Set({"PBS_NP", "PBS_NUM_PPN", "PBS_NCPUS"}, cpus_);
    Set({"NCPUS"}, std::max(job_.request.cpus_per_rank, 1U));
    // Open MPI would ask PBS for the job's nodes.
    Set({"PBS_NODEFILE", "OMPI_MCA_orte_default_hostfile",
         "PRTE_MCA_prte_default_hostfile"},
        job_.node_file);
    Set({"OMPI_MCA_ras", "OMPI_MCA_plm", "PRTE_MCA_plm"}, "^tm");
    Set({"PRTE_MCA_ras"}, "^pbs");
    std::ranges::for_each(
        kPbsCommands,
        std::bind_front(&EnvironmentBuilder::KeepReachable, this));
  }

  // An exported function survives a change of PATH. In a mount namespace srun
  // needs none, so that $! stays its pid.
  void KeepReachable(const std::string& command) {
    if (job_.script.may_reset_path && job_.script.Mentions(command) &&
        (command != "srun" || !job_.is_movable)) {
      SetUnlessGiven({FunctionVariable(command)},
                     fmt::format("() {{ {} \"$@\"\n}}",
                                 ShellQuote(job_.commands + "/" + command)));
    }
  }

  Environment caller_;
  const Environment& node_;
  const TaskJob& job_;
  unsigned cpus_;
  Environment result_;
  std::string defaults_;
};

}  // namespace

Environment TaskEnvironment(const Environment& caller, const Environment& node,
                            const TaskJob& job) {
  return EnvironmentBuilder(caller, node, job).Build();
}

Environment SubmittedEnvironment(const Environment& real, const TaskJob& job) {
  return EnvironmentBuilder(real, real, job).BuildSubmitted();
}

Environment SiteVariables(const Environment& node) {
  Environment site;
  for (std::string variable : node) {
    if (variable.starts_with("SSI_SLURM_")) {
      variable.erase(0, variable.find("SLURM_"));
    }
    if (IsListed(kStepVariables, variable) ||
        IsListed(kWorkerVariables, variable) ||
        IsListed(kArrayVariables, variable)) {
      continue;
    }
    if (IsListed(kNodeVariables, variable) ||
        !(IsListed(kDaemonVariables, variable) ||
          IsListed(kPoolVariables, variable) ||
          workers::IsKeptByPools(NameOfVariable(variable)))) {
      site.push_back(std::move(variable));
    }
  }
  return site;
}

std::uint64_t MemoryOf(const TaskRequest& request, const Environment& node) {
  const auto number = [&node](const char* name) {
    return ParseNumber<std::uint64_t>(ValueInWorkerJob(node, name)).value_or(0);
  };
  if (request.memory > 0) {
    return ((request.memory - 1) >> 20) + 1;
  }
  const std::uint64_t all_cpus = std::max<std::uint64_t>(
      number("SLURM_JOB_CPUS_PER_NODE"), request.cpus());
  return std::max(number("SLURM_MEM_PER_CPU") * request.cpus(),
                  number("SLURM_MEM_PER_NODE") * request.cpus() / all_cpus);
}

}  // namespace ssi::tasks
