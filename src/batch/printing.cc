#include "batch/printing.h"

#include <utility>

#include "base/standard_streams.h"

namespace ssi::batch {

Printing::Printing(Loop& loop, Hooks hooks)
    : loop_(loop),
      hooks_(std::move(hooks)),
      output_(loop, {hooks_.before_terminal,
                     [this](const Output::Job& job, bool whole) {
                       OnPrinted(job, whole);
                     },
                     hooks_.on_empty, hooks_.on_lost}) {}

void Printing::LetGo() {
  std::vector<UniqueFd> pipes;
  for (const auto& job : left_) {
    job->Release(pipes);
  }
  KeepReading(pipes);
}

Result<std::unique_ptr<Spool>> Printing::MakeSpool(const Output::Job& job) {
  return Spool::Make(loop_, [this, weak = std::weak_ptr(job)] {
    if (auto printing = weak.lock(); printing && !printing->ended) {
      OnNews(printing);
    }
  });
}

Result<Output::Job> Printing::Begin(UniqueFd& out, UniqueFd& error) {
  auto job = std::make_shared<Printed>();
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

void Printing::OnNews(const Output::Job& job) {
  if (const Error* why = job->WhyItWaits(); why != nullptr && !said_full_) {
    said_full_ = true;
    hooks_.say(fmt::format(
        "ssirun: {}: jobs wait until what they print can be written",
        why->message));
  }
  output_.Add(job);
}

void Printing::End(const Output::Job& job, std::string line,
                   const std::string& message) {
  job->line = std::move(line);
  job->failed = !message.empty();
  job->End(message);
  output_.Add(job);
}

void Printing::OnPrinted(const Output::Job& job, bool whole) {
  if (!whole && !std::exchange(job->failed, true)) {
    hooks_.on_unprinted(job->line);
  }
  if (last_look_ == LastLook::kToCome && job->GoOn()) {
    left_.push_back(job);
  }
}

bool Printing::Over() {
  if (output_.empty() && last_look_ == LastLook::kToCome) {
    last_look_ = LastLook::kNow;
    for (const auto& job : left_) {
      job->End("");
      output_.Add(job);  // finishes at once if there is no output
    }
    last_look_ = LastLook::kDone;
  }
  return output_.empty() && last_look_ == LastLook::kDone;
}

}  // namespace ssi::batch
