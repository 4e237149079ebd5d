#include <iostream>

#include "command_line.h"
#include "links.h"
#include "tasks/queue/submit.h"

namespace ssi {

namespace {

constexpr const char* kSsibatchHelp =
    R"(Submit a job script that may run for longer than one Slurm allocation.

Usage: ssibatch [OPTIONS] SCRIPT [ARGUMENTS]

It takes all options of sbatch, also from #SBATCH lines. Common ones:
  -t, --time TIME           Total run time; may exceed the partition's limit
  -p, --partition NAME      Partition
  -c, --cpus-per-task N     CPUs for each rank
  -n, --ntasks N            Ranks; a job is saved only if they share a node
      --mem SIZE            Memory, like 4G
  -J, --job-name NAME       Name (default: the script's)
  -o, --output FILE         Log (default slurm-%j.out)
  -e, --error FILE          Separate log for standard error
  -a, --array LIST          Indexes, like 1-100%10
  -d, --dependency LIST     Like afterok:ID
      --nice[=N]            Lower the job's priority
      --signal SPEC         Like B:USR1@60, before the end of the total time
      --no-requeue          Fail rather than start again without a checkpoint
      --requeue             Start again even if a checkpoint cannot be resumed
      --wrap COMMAND        Run a command instead of a script
      --parsable            Print only the job's id
  -W, --wait                Wait for the job, and exit with its status
      --test-only           Let Slurm judge the job, and submit nothing

Options of ssi (on #SSI lines also without "ssi-"):
      --ssi-max N           Elements of an array that run at once
      --ssi-every TIME      Interval of checkpoints, written like --time
      --ssi-requeue[=SIGNAL[@SECONDS]]
                            For a program that saves itself
      --ssi-reconnect       Save the job despite outgoing connections
      --ssi-no-io-uring     Deny io_uring, which cannot be saved
      --ssi-hand-over       Has no effect
  -h, --help                Print this help
  -V, --version             Print the version

Examples:
  $ ssibatch --time 30-0 job.sh
  $ ssictl tasks
)";

Result<int> SubmitOrExplain(const std::vector<std::string>& arguments) {
  SSI_ASSIGN(const auto options, slurm::ReadCommandLine(arguments));
  if (options.Has("help") || options.Has("usage") || options.Has("version")) {
    return PrintText("ssibatch", options.Has("version")
                                     ? VersionLine("ssibatch") + "\n"
                                     : kSsibatchHelp)
               ? 0
               : 1;
  }
  return queue::Submit(options);
}

}  // namespace

int RunSsibatch(const std::vector<std::string>& arguments) {
  const auto status = SubmitOrExplain(arguments);
  if (!status) {
    std::cerr << "ssibatch: " << status.error().message << '\n';
  }
  return status.value_or(1);
}

}  // namespace ssi
