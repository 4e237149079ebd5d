#include <filesystem>
#include <iostream>

#include "base/files.h"
#include "base/paths.h"
#include "command_line.h"
#include "links.h"
#include "old_kernel.h"
#include "tasks/submitted/plain_sbatch.h"
#include "tasks/submitted/submit.h"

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

Options of ssi (also as "#SSI --every 30", or as SBATCH_SSI_EVERY=30):
      --ssi-rehearse[=TIME] Save and resume the job in one short allocation,
                            after a minute or TIME, and undo its changes
      --ssi-max N           Elements of an array that run at once
      --ssi-allocation TIME Longest allocation, if ssi cannot find the limit
      --ssi-every TIME      Interval of checkpoints, written like --time
      --ssi-requeue[=SIGNAL[@SECONDS]]
                            For a program that saves itself
      --ssi-reconnect       Save the job despite connections in use
      --ssi-no-io-uring     Deny io_uring, which cannot be saved
      --ssi-sbatch-dir      Print the directory of an sbatch that leads here
  -h, --help                Print this help
  -V, --version             Print the version

Examples:
  $ ssibatch --ssi-rehearse job.sh
  $ ssibatch --time 30-0 job.sh
  $ ssictl tasks
  $ export PATH=$(ssibatch --ssi-sbatch-dir):$PATH    # for workflow tools
)";

Result<int> PrintSbatchDirectory() {
  const std::string directory =
      (std::filesystem::path(ProgramDirectory()) / "../lib/ssi/slurm")
          .lexically_normal();
  if (::access((directory + "/sbatch").c_str(), X_OK) != 0) {
    return Fail(ErrorCode::kUnsupported,
                "{} is missing; link sbatch to ssibatch in a directory of your "
                "own",
                directory);
  }
  return PrintText("ssibatch", directory + "\n") ? 0 : 1;
}

Result<int> SubmitOrExplain(const std::vector<std::string>& arguments) {
  SSI_ASSIGN(const auto options, slurm::ReadCommandLine(arguments));
  if (options.Has("help") || options.Has("usage") || options.Has("version")) {
    return PrintText("ssibatch", options.Has("version")
                                     ? VersionLine("ssibatch") + "\n"
                                     : kSsibatchHelp)
               ? 0
               : 1;
  }
  if (options.Has("ssi-sbatch-dir")) {
    return PrintSbatchDirectory();
  }
  SSI_ASSIGN(const queue::Script script, queue::LoadScript(options));
  return queue::Submit(options, script, queue::Caller::kSsibatch);
}

}  // namespace

int RunSsibatch(const std::vector<std::string>& arguments) {
  const auto status = SubmitOrExplain(arguments);
  if (!status) {
    std::cerr << "ssibatch: " << status.error().message << '\n';
  }
  return status.value_or(1);
}

int RunSbatch(const std::vector<std::string>& arguments) {
  const auto status = LacksSystemCall(SYS_close_range)
                          ? queue::ExecuteSbatch(arguments, std::nullopt)
                          : queue::SubmitAsSbatch(arguments);
  if (!status) {
    std::cerr << "sbatch: error: " << status.error().message << '\n';
  }
  return status.value_or(1);
}

}  // namespace ssi
