// Starts a generation from a checkpoint, and prepares its files and streams.

#include <unistd.h>

#include <fmt/format.h>

#include "checkpoint/processes/resource_limits.h"
#include "checkpoint/sockets/tcp_restore.h"
#include "checkpoint/store/layout.h"
#include "fs/same_file.h"
#include "relay/file_plan.h"
#include "relay/generations.h"
#include "relay/output_plan.h"
#include "relay/restart_cpu.h"
#include "relay/scratch.h"
#include "relay/shared_log.h"

namespace ssi {

// Uses the newest checkpoint, unless the user has named another.
Status Generations::PrepareNext() {
  const CheckpointOptions& from = options_.checkpoints;
  SSI_ASSIGN(restarted_, RestartedJob::Choose(from.directory, named_));
  options_.saving = SettingsOf(from, restarted_->settings());
  // Print the messages afterwards: stderr may be a file that gets truncated.
  std::vector<std::string> lines;
  // An automatically restarted job began on this CPU, whichever node saved it.
  if (!auto_restarted_) {
    SSI_ASSIGN(lines, AcceptThisCpu(restarted_->manifest(), options_.saving));
  }
  const Status settled =
      SettleFiles([&lines](const auto& line) { lines.push_back(line); });
  for (const auto& line : lines) {
    Tell(line);
  }
  if (!settled && temporary_ && !auto_restarted_) {
    temporary_->KeepContents();
  }
  SSI_TRY(settled);
  SSI_TRY(restarted_->EnterWorkingDirectory());
  options_.command = restarted_->Command();
  options_.checkpoints.job_started_at = restarted_->started_at();
  return {};
}

Status Generations::MakeTemporaryDirectory(const NoticePrinter& tell) {
  if (!temporary_) {
    SSI_ASSIGN(scratch_, FindScratch(restarted_->manifest(),
                                     options_.checkpoints.directory));
  }
  if (scratch_) {
    restarted_->UseScratch(*scratch_);
  }
  options_.saving.set_scratch(scratch_ ? scratch_->source : "");
  if (temporary_) {
    return {};  // an automatic restart reuses it
  }
  const std::string& directory = restarted_->manifest().temporary_directory();
  const bool is_missing =
      !directory.empty() && ::access(DirectoryOf(directory).c_str(), F_OK) != 0;
  SSI_ASSIGN(temporary_, restarted_->MakeTemporaryDirectory());
  if (scratch_) {
    tell(fmt::format("{} is gone: the job sees {} at that path", scratch_->path,
                     scratch_->source));
  } else if (is_missing) {
    tell(RecreatedNotice(DirectoryOf(directory)));
  }
  return {};
}

Status Generations::SettleFiles(const NoticePrinter& tell) {
  if (checkpoint::IsJobFinished(options_.checkpoints.directory)) {
    tell(
        fmt::format("the job has already finished, with exit status 0; a "
                    "restart repeats its work since checkpoint {}",
                    restarted_->number()));
  }
  SSI_TRY(MakeTemporaryDirectory(tell));
  const checkpoint::Store& store = restarted_->store();
  const checkpoint::Manifest& manifest = restarted_->manifest();
  if (!named_ &&
      store.Numbers().value_or(std::vector{0U}).back() > restarted_->number()) {
    tell(
        fmt::format("resuming from checkpoint {}, to which the job's files "
                    "were last rolled back",
                    restarted_->number()));
  }
  others_.Look(temporary_->path());
  SSI_ASSIGN(const FilePlan plan,
             PlanFiles(store, manifest, *options_.checkpoints.restart, others_,
                       scratch_));
  SSI_ASSIGN(const OutputPlan outputs, PlanOutputs(manifest, plan, others_));
  SSI_TRY(CheckListeners(manifest));
  const bool new_input = std::exchange(options_.checkpoints.new_input, false);
  std::string input;
  if (!new_input) {
    SSI_ASSIGN(input, FindInputFile(store, manifest, plan));
  }
  if (!new_input && !auto_restarted_) {
    InputDigest unused;
    SSI_TRY(SkipTakenInput(manifest, input_digest_ ? *input_digest_ : unused,
                           front_, tell));
  }
  std::ranges::for_each(LimitWarnings(manifest), tell);
  SSI_TRY(outputs_.PrepareRestart(manifest, plan));
  // No user file has been changed up to this point.
  checkpoint::MarkJobUnfinished(options_.checkpoints.directory);
  SSI_TRY(ApplyFilePlan(plan, store, restarted_->number(), manifest, others_,
                        tell));
  SSI_ASSIGN(auto undo_state, plan.undo->Finish());
  restarted_->set_undo_state(std::move(undo_state));
  SSI_TRY(
      ApplyOutputPlan(outputs, store, restarted_->number(), manifest, tell));
  if (!input.empty()) {
    SSI_TRY(ResumeInputFile(manifest, input));
  }
  return SettleStreams(
      new_input || !input.empty() ? STDOUT_FILENO : STDIN_FILENO, tell);
}

Status Generations::SettleStreams(int first_fd, const NoticePrinter& tell) {
  const checkpoint::Manifest& manifest = restarted_->manifest();
  NoteSharedLogs(manifest, options_.saving);
  SSI_ASSIGN(const auto at_end,
             outputs_.RollBack(manifest, options_.saving, others_, tell));
  if (auto_restarted_) {
    // The streams are unchanged, and the relay has logged the data it
    // forwarded.
    SSI_ASSIGN(auto cut, ResumeStreamFiles(manifest, first_fd, at_end,
                                           [](const auto& /*line*/) {}));
    outputs_.DropGuesses();
    return SuppressRepeatedOutput(cut);
  }
  SSI_TRY(ResumeStreamFiles(manifest, first_fd, at_end, tell));
  return {};
}

Status Generations::SuppressRepeatedOutput(
    const checkpoint::Streams::FdFlags& cut) {
  for (std::size_t i = 0; i < logs_.outputs.size(); ++i) {
    const std::size_t stream = i + STDOUT_FILENO;
    const auto& before = logs_.outputs.at(i).Text();
    const bool is_exact =
        cut.at(stream) || outputs_.IsRecorded(static_cast<int>(stream));
    if (!is_exact && (files_.at(stream) || !before)) {
      return Fail(
          ErrorCode::kUnsupported,
          "the job does not roll back automatically, because it would "
          "duplicate its output{}",
          RestartHint(options_.checkpoints.directory, restarted_->number()));
    }
    logs_.repeated_output.at(i) = is_exact ? "" : *before;
  }
  return {};
}

Result<Generations::Generation> Generations::AutoRestart(const Relay& last) {
  auto_restarted_ = true;
  input_ended_ = last.input_ended();
  files_ = last.files();
  options_.checkpoints.restart = ChangedFiles::kRollBack;
  auto prepared = PrepareNext();
  // Not earlier: stderr may be a file that has just been rolled back.
  Tell(*last.goes_back());
  SSI_TRY(prepared);
  SSI_ASSIGN(Generation again, StartLocal());
  SSI_TRY(Go(again));
  return again;
}

}  // namespace ssi
