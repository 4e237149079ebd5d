#include "batch/output_collector.h"

#include <utility>

#include "base/standard_streams.h"

namespace ssi::batch {

OutputCollector::OutputCollector(Loop& loop, Hooks hooks)
    : loop_(loop),
      hooks_(std::move(hooks)),
      output_(loop, {hooks_.before_terminal,
                     [this](const Output::Job& job, bool whole) {
                       OnPrinted(job, whole);
                     },
                     hooks_.on_empty, hooks_.on_lost}) {}

void OutputCollector::DetachPipes() {
  std::vector<UniqueFd> pipes;
  for (const auto& job : left_) {
    job->Release(pipes);
  }
  DrainInBackground(pipes);
}

Result<std::unique_ptr<Spool>> OutputCollector::MakeSpool(
    const Output::Job& job) {
  return Spool::Make(loop_, [this, weak = std::weak_ptr(job)] {
    if (auto printing = weak.lock(); printing && !printing->ended) {
      OnSpoolChanged(printing);
    }
  });
}

Result<Output::Job> OutputCollector::Begin(UniqueFd& out, UniqueFd& error) {
  auto job = std::make_shared<JobOutput>();
  // A closed stream stays closed for the job, so that its writes fail.
  if (WasStreamOpen(1)) {
    SSI_ASSIGN(job->out, MakeSpool(job));
    out = job->out->TakeWriteEnd();
  }
  if (WasStreamOpen(2)) {
    SSI_ASSIGN(job->error, MakeSpool(job));
    error = job->error->TakeWriteEnd();
  }
  return job;
}

void OutputCollector::OnSpoolChanged(const Output::Job& job) {
  if (const Error* why = job->BlockedReason();
      why != nullptr && !warned_full_) {
    warned_full_ = true;
    hooks_.say(
        fmt::format("ssirun: {}: jobs wait until their output can be written",
                    why->message));
  }
  output_.Add(job);
}

void OutputCollector::End(const Output::Job& job, std::string line,
                          const std::string& message) {
  job->line = std::move(line);
  job->failed = !message.empty();
  job->End(message);
  output_.Add(job);
}

void OutputCollector::OnPrinted(const Output::Job& job, bool whole) {
  if (!whole && !std::exchange(job->failed, true)) {
    hooks_.on_unprinted(job->line);
  }
  if (final_flush_ == FinalFlush::kToCome && job->ResumeReading()) {
    left_.push_back(job);
  }
}

bool OutputCollector::Over() {
  if (output_.empty() && final_flush_ == FinalFlush::kToCome) {
    final_flush_ = FinalFlush::kNow;
    for (const auto& job : left_) {
      job->End("");
      output_.Add(job);  // finishes at once if there is no output
    }
    final_flush_ = FinalFlush::kDone;
  }
  return output_.empty() && final_flush_ == FinalFlush::kDone;
}

}  // namespace ssi::batch
