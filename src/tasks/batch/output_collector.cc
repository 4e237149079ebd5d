#include "tasks/batch/output_collector.h"

#include <utility>

#include "base/printable.h"
#include "base/standard_streams.h"

namespace ssi::batch {

OutputCollector::OutputCollector(Loop& loop, Hooks hooks)
    : loop_(loop),
      hooks_(std::move(hooks)),
      output_(loop, {hooks_.before_terminal,
                     [this](const Output::Job& job) { OnPrinted(job); },
                     hooks_.on_empty, hooks_.on_lost, hooks_.on_written}) {}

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

Status OutputCollector::Begin(std::uint64_t id, UniqueFd& out,
                              UniqueFd& error) {
  auto job = std::make_shared<JobOutput>();
  job->id = id;
  // A closed stream stays closed for the job, so that its writes fail.
  if (WasStreamOpen(1)) {
    SSI_ASSIGN(job->out, MakeSpool(job));
    out = job->out->TakeWriteEnd();
  }
  if (WasStreamOpen(2)) {
    SSI_ASSIGN(job->error, MakeSpool(job));
    error = job->error->TakeWriteEnd();
  }
  running_[id] = std::move(job);
  return {};
}

void OutputCollector::OnSpoolChanged(const Output::Job& job) {
  if (const Error* why = job->BlockedReason();
      why != nullptr && !warned_full_) {
    warned_full_ = true;
    hooks_.say(fmt::format("{}: jobs wait until their output can be written",
                           why->message));
  }
  output_.Add(job);
}

void OutputCollector::TryAgain() const {
  for (const auto& [id, job] : running_) {
    job->TryAgain();
  }
}

tasks::OutputAnswer OutputCollector::PeekEach(
    std::uint64_t id,
    const std::function<tasks::OutputAnswer::Part(Spool&, int stream)>& peek)
    const {
  tasks::OutputAnswer answer;
  if (const auto job = running_.find(id); job != running_.end()) {
    for (Spool* spool : {job->second->out.get(), job->second->error.get()}) {
      const int stream = answer.parts_size();
      *answer.add_parts() =
          spool != nullptr ? peek(*spool, stream) : tasks::OutputAnswer::Part();
    }
  }
  return answer;
}

tasks::OutputAnswer OutputCollector::Peek(
    std::uint64_t id, const tasks::OutputQuery& query) const {
  constexpr std::size_t kMaxBytes = std::size_t{64} << 10;  // two fit a message
  return PeekEach(id, [&query](const Spool& spool, int stream) {
    return spool.Peek(stream < query.offsets_size() ? query.offsets(stream) : 0,
                      kMaxBytes);
  });
}

tasks::OutputAnswer OutputCollector::PeekEnd(std::uint64_t id,
                                             std::size_t most) const {
  return PeekEach(id, [most](Spool& spool, int /*stream*/) {
    spool.EndOfJob();
    return spool.Peek(spool.end() - std::min(spool.end(), most), most);
  });
}

Output::Job OutputCollector::Collect(std::uint64_t id,
                                     std::array<StoredOutput, 2>& stored) {
  if (auto spooled = running_.extract(id)) {
    return std::move(spooled.mapped());
  }
  auto job = std::make_shared<JobOutput>();
  job->id = id;
  for (const int fd : {1, 2}) {
    auto spool = Spool::Of(loop_, fd == 1 ? stored[0] : stored[1]);
    if (WasStreamOpen(fd)) {
      (fd == 1 ? job->out : job->error) = std::move(spool);
    } else if (fd == 1 && spool->size() > 0) {
      job->whole = false;
    }
  }
  return job;
}

void OutputCollector::Print(const Output::Job& job,
                            const std::string& message) {
  job->End(message.empty() ? "" : "ssirun: " + PrintableLines(message) + "\n");
  memory_ += job->memory;
  output_.Add(job);
}

bool OutputCollector::IsBehind() const {
  constexpr std::size_t kMaxJobs = 4096;
  constexpr std::size_t kMaxMemory = std::size_t{16} << 20;
  return output_.size() >= kMaxJobs || memory_ >= kMaxMemory;
}

void OutputCollector::OnPrinted(const Output::Job& job) {
  if (const auto on_printed = std::exchange(job->on_printed, nullptr)) {
    memory_ -= job->memory;
    on_printed(*job);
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
