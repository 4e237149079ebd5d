#include "tasks/commands/step.h"

#include <unistd.h>

#include <algorithm>

#include "base/files.h"
#include "base/strings.h"
#include "base/wording.h"
#include "slurm/fields.h"
#include "slurm/workers/command.h"
#include "tasks/batch/shell_words.h"

namespace ssi::tasks {

namespace {

constexpr std::string_view kSrunOptions =
    "+n,ntasks= ntasks-per-node= tasks-per-node= c,cpus-per-task= N,nodes= "
    "o,output= e,error= i,input= open-mode= D,chdir= export= l,label mpi= "
    "exclusive? exact overlap O,overcommit K,kill-on-bad-exit? t,time= "
    "J,job-name= multi-prog jobid= V,version h,help "
    // These choose among resources, or concern only Slurm itself.
    "A,account= B,extra-node-info= C,constraint= E,preserve-env G,gpus= "
    "I,immediate? k,no-kill? L,licenses= M,clusters= m,distribution= "
    "p,partition= "
    "Q,quiet q,qos= r,relative= s,oversubscribe u,unbuffered v,verbose W,wait= "
    "w,nodelist= x,exclude= X,disable-status accel-bind= acctg-freq= bcast? "
    "comment= compress? "
    "cores-per-socket= cpu-bind= cpu_bind= cpu-freq= cpus-per-gpu= gpu-bind= "
    "gpu-freq= gpus-per-node= gpus-per-socket= gpus-per-task= gres= "
    "gres-flags= hint= "
    "mail-type= mail-user= mem= mem-bind= mem_bind= mem-per-cpu= mem-per-gpu= "
    "mincpus= network= nice? ntasks-per-core= ntasks-per-socket= profile= "
    "propagate? pty? "
    "quit-on-interrupt reservation= resv-ports? signal= slurmd-debug= "
    "sockets-per-node= threads-per-core= time-min= tmp= wckey= whole";

// Returns `fallback` if the option is not given.
Result<unsigned> CountOf(const slurm::Options& options, const std::string& name,
                         unsigned fallback) {
  constexpr unsigned kLargest = 65535;
  const unsigned count = ParseNumber<unsigned>(options.Value(name)).value_or(0);
  if (options.Has(name) && (count == 0 || count > kLargest)) {
    return Fail(ErrorCode::kInvalid, "Invalid numeric value \"{}\" for --{}",
                options.Value(name), name);
  }
  return count == 0 ? fallback : count;
}

Status SizeStep(Step& step) {
  const OwnJob& job = step.job;
  const slurm::Options& options = step.options;
  const bool has_ranks = job.Number(kRanksVariable) != 0;
  step.job_cpus = std::max(job.Number("SLURM_JOB_CPUS_PER_NODE"), 1U);
  step.ranks = std::max(job.Number("SLURM_NTASKS"), 1U);
  for (const char* name : {"ntasks-per-node", "ntasks"}) {
    SSI_ASSIGN(step.ranks, CountOf(options, name, step.ranks));
  }
  // Such steps are meant to run side by side.
  const bool is_exact = options.Has("ntasks") &&
                        (options.Has("exclusive") || options.Has("exact"));
  const unsigned usual =
      std::min(is_exact && !has_ranks ? 1 : job.Number("SLURM_CPUS_PER_TASK"),
               step.job_cpus / step.ranks);
  const unsigned preset = job.Number("SRUN_CPUS_PER_TASK");
  SSI_ASSIGN(step.cpus_per_rank,
             CountOf(options, "cpus-per-task",
                     preset != 0 ? preset : std::max(usual, 1U)));
  if (has_ranks && step.ranks * step.cpus_per_rank > step.job_cpus &&
      !options.Has("overcommit")) {
    return Fail(ErrorCode::kInvalid,
                "Unable to create step for job {}: More processors requested "
                "than permitted; {}",
                job.id(), AdviceForSize(step.ranks, step.cpus_per_rank));
  }
  return {};
}

// Returns the position of `rank` in a list such as "0,2-5" or "*".
std::optional<unsigned> OffsetInRanks(const std::string& list, unsigned rank) {
  unsigned offset = 0;
  for (const std::string& range :
       SplitAt(list == "*" ? "0-65535" : list, ',')) {
    const auto first = ParseNumber<unsigned>(range.substr(0, range.find('-')));
    const auto last = ParseNumber<unsigned>(range.substr(range.find('-') + 1));
    if (!first || !last) {
      break;
    }
    if (*first <= rank && rank <= *last) {
      return offset + rank - *first;
    }
    offset += *last - *first + 1;
  }
  return std::nullopt;
}

Environment ExportedVariables(const Environment& all, const std::string& list) {
  const Words items = SplitAt(list, ',');
  const bool has_all =
      items.empty() ||
      std::ranges::count(items, "ALL") + std::ranges::count(items, "all") > 0;
  const std::string defaults = ValueIn(all, kDefaultsVariable);
  Environment exported;
  for (const std::string& variable : all) {
    if (has_all || variable.starts_with("SLURM") ||
        variable.starts_with("SSI_") || variable.starts_with("TMPDIR=") ||
        defaults.contains(FingerprintOf(variable)) ||
        std::ranges::contains(items, NameOfVariable(variable))) {
      exported.push_back(variable);
    }
  }
  for (const std::string& item : items) {
    if (item.contains('=')) {
      SetVariable(exported, NameOfVariable(item),
                  item.substr(item.find('=') + 1));
    }
  }
  return exported;
}

}  // namespace

Result<Step> Step::Parse(const OwnJob& job, const Words& arguments) {
  Step step;
  step.job = job;
  SSI_ASSIGN(step.options, ParseArguments(kSrunOptions, arguments));
  const slurm::Options& options = step.options;
  if (const std::string nodes = options.Value("nodes", "1");
      nodes != "1" && !nodes.starts_with("1-")) {
    return Fail(ErrorCode::kInvalid, "a {} of ssi has one node, not {}",
                JobWord(), nodes);
  }
  if (options.Value("jobid", job.id()) != job.id() ||
      std::ranges::contains(options.operands, ":")) {
    return Fail(ErrorCode::kUnsupported,
                "a task of ssi can start only plain steps of its own job");
  }
  const auto limit = slurm::ParseSlurmTime(options.Value("time", "0"));
  if (!limit) {
    return Fail(ErrorCode::kInvalid, "Invalid --time specification");
  }
  step.time_limit = *limit == slurm::kUnlimited ? 0 : (*limit + 59) / 60 * 60;
  SSI_TRY(SizeStep(step));
  return step;
}

Environment Step::CommonEnvironment() const {
  Environment environment = ExportedVariables(
      job.environment, options.Value("export", job.Get("SLURM_EXPORT_ENV")));
  const auto set = [&environment](std::initializer_list<const char*> names,
                                  const auto& value) {
    for (const char* name : names) {
      SetVariable(environment, name, fmt::to_string(value));
    }
  };
  for (const char* name : kPoolVariables) {
    const std::string value = ValueIn(environment, name);
    if (job.Get(kDefaultsVariable)
            .contains(FingerprintOf(name + ("=" + value))) &&
        ParseNumber<unsigned>(value) > cpus_per_rank) {
      set({name}, cpus_per_rank);
    }
  }
  set({"SLURM_NTASKS", "SLURM_NPROCS", "SLURM_TASKS_PER_NODE",
       "SLURM_STEP_NUM_TASKS", "SLURM_STEP_TASKS_PER_NODE"},
      ranks);
  set({"SLURM_STEPID"}, id);
  // With this spelling, Open MPI 4 looks for Slurm's PMI server and aborts.
  if (script.Mentions("SLURM_STEP_ID")) {
    set({"SLURM_STEP_ID"}, id);
  }
  set({"SLURM_STEP_NUM_NODES"}, 1);
  set({"SLURM_STEP_NODELIST"}, "localhost");
  set({"SLURM_LAUNCH_NODE_IPADDR"}, "127.0.0.1");
  set({"SLURM_JOB_NAME"}, options.Value("job-name", job.Get("SLURM_JOB_NAME")));
  if (options.Has("cpus-per-task") || job.Number("SLURM_CPUS_PER_TASK") != 0) {
    set({"SLURM_CPUS_PER_TASK"}, cpus_per_rank);
  }
  return environment;
}

Environment Step::EnvironmentOf(unsigned rank, Environment base) const {
  SetVariable(base, "SLURM_PROCID", std::to_string(rank));
  SetVariable(base, "SLURM_LOCALID", std::to_string(rank));
  return base;
}

std::string Step::FileOf(unsigned rank, int fd) const {
  const std::string output = options.Value("output");
  const std::string pattern = fd == STDIN_FILENO ? options.Value("input")
                              : fd == STDOUT_FILENO
                                  ? output
                                  : options.Value("error", output);
  const auto only = ParseNumber<unsigned>(pattern);
  if (pattern == "all" || only == rank) {
    return "";
  }
  if (pattern == "none" || (only && only < ranks)) {
    return "/dev/null";
  }
  const auto value_or = [this](const char* name, const std::string& fallback) {
    return job.Get(name).empty() ? fallback : job.Get(name);
  };
  // In Slurm the ranks open only their own files, and srun the common ones.
  const bool is_common =
      slurm::ExpandPattern(pattern, {{'t', ""}, {'n', ""}, {'N', ""}}) ==
      pattern;
  const bool ignores_chdir = options.Has("chdir") && is_common &&
                             !pattern.empty() && !pattern.starts_with('/');
  return (ignores_chdir ? job.Get(kOriginVariable) + "/" : "") +
         slurm::ExpandPattern(
             pattern,
             {{'%', "%"},
              {'j', job.id()},
              {'J', fmt::format("{}.{}", job.id(), id)},
              {'s', std::to_string(id)},
              {'t', std::to_string(rank)},
              {'n', "0"},
              {'N', "localhost"},
              {'u', value_or("SLURM_JOB_USER", job.Get("USER"))},
              {'x', options.Value("job-name", job.Get("SLURM_JOB_NAME"))},
              {'A', value_or("SLURM_ARRAY_JOB_ID", job.id())},
              {'a', value_or("SLURM_ARRAY_TASK_ID", "4294967294")}});
}

Result<Words> Step::CommandOf(unsigned rank,
                              const std::string& programs) const {
  if (!options.Has("multi-prog")) {
    return options.operands;
  }
  for (const std::string& line : SplitAt(programs, '\n')) {
    const auto words = batch::SplitShellWords(line);
    if (const auto offset = words.size() > 1
                                ? OffsetInRanks(words[0].text, rank)
                                : std::nullopt) {
      Words command;
      for (std::size_t i = 1; i < words.size(); ++i) {
        command.push_back(slurm::ExpandPattern(
            words[i].text,
            {{'t', std::to_string(rank)}, {'o', std::to_string(*offset)}}));
      }
      command.insert(command.end(), options.operands.begin() + 1,
                     options.operands.end());
      return command;
    }
  }
  return Fail(ErrorCode::kInvalid, "{} has no program for task {}",
              options.operands.front(), rank);
}

}  // namespace ssi::tasks
