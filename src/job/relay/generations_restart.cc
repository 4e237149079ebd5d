// Starts a generation from a checkpoint, and prepares its files and streams.

#include <unistd.h>

#include <fmt/format.h>

#include "base/path_names.h"
#include "checkpoint/restart/scratch.h"
#include "checkpoint/restart/shared_log.h"
#include "checkpoint/store/layout.h"
#include "job/relay/generations.h"
#include "job/relay/restarted_input.h"

namespace ssi {

// Uses the newest checkpoint, unless the user has named another.
Status Generations::PrepareNext() {
  const CheckpointOptions& from = options_.checkpoints;
  // Print the messages afterwards: stderr may be a file that gets truncated.
  std::vector<std::string> lines;
  RestartRequest request{
      .directory = from.directory,
      .named = named_,
      .changed = from.restart.value_or(ChangedFiles::kRefuse),
      .others = &others_,
      .say = [&lines](const std::string& line) { lines.push_back(line); }};
  request.on_chosen = [this, &request](RestartedJob& job) {
    return OnChosen(job, request.say);
  };
  if (auto_restarted_) {
    // The relay's logs of the streams begin at the newest checkpoint.
    request.if_damaged = IfDamaged::kRefuse;
  } else {
    request.cpu = from.any_cpu ? CpuRule::kAny : CpuRule::kNoWrongResult;
  }
  auto plan = AsResult(PlanRestart(request));
  const Status settled =
      plan ? SettleFiles(request, *plan) : std::unexpected(plan.error());
  for (const auto& line : lines) {
    Tell(line);
  }
  if (!settled && temporary_ && !auto_restarted_) {
    temporary_->KeepContents();
  }
  SSI_TRY(settled);
  const RestartedJob& job = restarted_.emplace(std::move(plan->job));
  SSI_TRY(job.EnterWorkingDirectory());
  options_.command = job.Command();
  options_.checkpoints.job_started_at = job.started_at();
  return {};
}

Result<RestartRequest::Scratch> Generations::OnChosen(
    RestartedJob& job, const NoticePrinter& tell) {
  options_.saving = SettingsOf(options_.checkpoints, job.settings());
  if (checkpoint::IsJobFinished(options_.checkpoints.directory)) {
    tell(
        fmt::format("the job has already finished, with exit status 0; a "
                    "restart repeats its work since checkpoint {}",
                    job.number()));
  }
  SSI_TRY(MakeTemporaryDirectory(job, tell));
  others_.Look(temporary_->path());
  return scratch_;
}

Status Generations::MakeTemporaryDirectory(RestartedJob& job,
                                           const NoticePrinter& tell) {
  if (!temporary_) {
    SSI_ASSIGN(scratch_,
               FindScratch(job.manifest(), options_.checkpoints.directory));
  }
  if (scratch_) {
    job.UseScratch(*scratch_);
  }
  options_.saving.set_scratch(scratch_ ? scratch_->source : "");
  if (temporary_) {
    return {};  // an automatic restart reuses it
  }
  const std::string& directory = job.manifest().temporary_directory();
  const bool is_missing =
      !directory.empty() && ::access(DirectoryOf(directory).c_str(), F_OK) != 0;
  SSI_ASSIGN(temporary_, job.MakeTemporaryDirectory());
  if (scratch_) {
    tell(fmt::format("{} is gone: the job sees {} at that path", scratch_->path,
                     scratch_->source));
  } else if (is_missing) {
    tell(RecreatedNotice(DirectoryOf(directory)));
  }
  return {};
}

Status Generations::SettleFiles(const RestartRequest& request,
                                RestartPlan& plan) {
  const checkpoint::Manifest& manifest = plan.job.manifest();
  if (request.cpu) {
    options_.saving.mutable_missing_cpu_features()->Assign(
        plan.missing_cpu_features.begin(), plan.missing_cpu_features.end());
  }
  const bool new_input = std::exchange(options_.checkpoints.new_input, false);
  std::string input;
  if (!new_input) {
    SSI_ASSIGN(input, FindInputFile(plan.job.store(), manifest, *plan.files));
  }
  if (!new_input && !auto_restarted_) {
    InputDigest unused;
    SSI_TRY(SkipTakenInput(manifest, input_digest_ ? *input_digest_ : unused,
                           front_, request.say));
  }
  SSI_TRY(outputs_.PrepareRestart(manifest, *plan.files));
  // No user file has been changed up to this point.
  checkpoint::MarkJobUnfinished(options_.checkpoints.directory);
  SSI_TRY(PrepareFiles(request, plan));
  if (!input.empty()) {
    SSI_TRY(ResumeInputFile(manifest, input));
  }
  return SettleStreams(
      plan.job, new_input || !input.empty() ? STDOUT_FILENO : STDIN_FILENO,
      request.say);
}

Status Generations::SettleStreams(const RestartedJob& job, int first_fd,
                                  const NoticePrinter& tell) {
  const checkpoint::Manifest& manifest = job.manifest();
  NoteSharedLogs(manifest, options_.saving);
  SSI_ASSIGN(const auto at_end,
             outputs_.RollBack(manifest, options_.saving, others_, tell));
  if (auto_restarted_) {
    // The streams are unchanged, and the relay has logged the data it
    // forwarded.
    SSI_ASSIGN(auto cut, ResumeStreamFiles(manifest, first_fd, at_end,
                                           [](const auto& /*line*/) {}));
    outputs_.DropGuesses();
    return SuppressRepeatedOutput(cut, job.number());
  }
  SSI_TRY(ResumeStreamFiles(manifest, first_fd, at_end, tell));
  return {};
}

Status Generations::SuppressRepeatedOutput(
    const checkpoint::Streams::FdFlags& cut, unsigned number) {
  for (std::size_t i = 0; i < logs_.outputs.size(); ++i) {
    const std::size_t stream = i + STDOUT_FILENO;
    const auto& before = logs_.outputs.at(i).Text();
    const bool is_exact =
        cut.at(stream) || outputs_.IsRecorded(static_cast<int>(stream));
    if (!is_exact && (files_.at(stream) || !before)) {
      return Fail(ErrorCode::kUnsupported,
                  "the job does not roll back automatically, because it would "
                  "duplicate its output{}",
                  RestartHint(options_.checkpoints.directory, number));
    }
    logs_.repeated_output.at(i) = is_exact ? "" : *before;
  }
  return {};
}

Result<Generations::Generation> Generations::AutoRestart(const Relay& last) {
  auto_restarted_ = true;
  input_ended_ = last.input_ended();
  files_ = last.files();
  options_.checkpoints.restart = ChangedFiles::kRollBackExactly;
  auto prepared = PrepareNext();
  // Not earlier: stderr may be a file that has just been rolled back.
  Tell(*last.goes_back());
  SSI_TRY(prepared);
  SSI_ASSIGN(Generation again, StartLocal());
  SSI_TRY(Go(again));
  return again;
}

}  // namespace ssi
