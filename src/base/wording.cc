#include "base/wording.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace ssi {

namespace {

TypedCommand typed_command = TypedCommand::kSsirun;

struct AdviceRow {
  Remedy remedy;
  const char* ssirun;
  const char* ssibatch;
  const char* direct = ssirun;
};

// What a restart's options do to files is not said to the user of a task, who
// gets the instructions below when the task has failed.
constexpr auto kAdvice = std::to_array<AdviceRow>({
    {Remedy::kAcceptFiles, "; --as-is continues with the files as they are", "",
     ""},
    {Remedy::kRollBackKnown,
     "; --rollback --as-is undoes the changes that are known, and goes on", "",
     ""},
    {Remedy::kRollBackOthers,
     ", or use --rollback --as-is to roll back all but these", "", ""},
    {Remedy::kRecreateFile, ": use --rollback, or create it", ": create it",
     ": create it"},
    {Remedy::kAnyCpu,
     "; --any-cpu goes on at the risk of a crash or a wrong result", ""},
    {Remedy::kNoIoUring, "; if it can do without, start it with --no-io-uring",
     "; if it can do without, submit it with --ssi-no-io-uring"},
    {Remedy::kReconnect,
     "; if it connects again by itself, start it with --reconnect",
     "; if it connects again by itself, add --ssi-reconnect, which `ssictl "
     "update` also takes"},
    {Remedy::kRealCommands, "; `ssirun --worker-job` gives Slurm's own command",
     ""},
    {Remedy::kRunAtHome, ", or leave out --direct", ""},
    {Remedy::kResume, "repeat the command with --resume", "run `ssictl retry`"},
    {Remedy::kResumeAsIs, "repeat the command with --as-is",
     "run `ssictl retry --as-is`"},
    {Remedy::kResumeFailed, "repeat the command with --from-checkpoint",
     "run `ssictl retry --from-checkpoint`"},
    {Remedy::kStartOver, "repeat the command with --start-over",
     "run `ssictl retry --start-over`"},
    {Remedy::kSaveItself, "run it with --requeue",
     "submit it with --ssi-requeue"},
    {Remedy::kRequeue, "--requeue", "--ssi-requeue"},
    {Remedy::kCpus, "--cpus", "--cpus-per-task"},
    {Remedy::kEvery, "--every", "--ssi-every"},
    {Remedy::kMoreRuns, "--max-runs or --timeout", "--time"},
    {Remedy::kStateDirectory, "--checkpoint or SSI_STATE_DIR", "SSI_STATE_DIR"},
});

}  // namespace

void SetTypedCommand(TypedCommand typed) {
  typed_command = typed;
}

TypedCommand GetTypedCommand() {
  return typed_command;
}

const char* JobWord(TypedCommand typed) {
  return typed == TypedCommand::kSsirunDirect ? "task" : "job";
}

std::string_view AdviceFor(Remedy remedy, TypedCommand typed) {
  const AdviceRow& row =
      *std::ranges::find(kAdvice, remedy, &AdviceRow::remedy);
  return std::array{row.ssirun, row.direct, row.ssibatch}.at(
      std::to_underlying(typed));
}

std::string AdviceForSize(unsigned ranks, unsigned cpus, TypedCommand typed) {
  return fmt::format(
      "{} --ntasks {} {} {}",
      typed == TypedCommand::kSsibatch ? "submit it with" : "give ssirun",
      ranks, AdviceFor(Remedy::kCpus, typed), cpus);
}

}  // namespace ssi
