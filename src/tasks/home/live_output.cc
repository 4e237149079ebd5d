#include "tasks/home/live_output.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/files.h"
#include "base/standard_streams.h"
#include "checkpoint/undo/log/file_io.h"

namespace ssi::tasks {

namespace {

constexpr std::size_t kComparedData = std::size_t{16} << 20;
constexpr std::size_t kComparedLog = std::size_t{256} << 10;
constexpr std::uint64_t kStoredChunk = std::uint64_t{1} << 20;

}  // namespace

LiveOutput::LiveOutput(Loop& loop, StreamWriter& writer, Use use,
                       batch::EarlierOutput earlier, Hooks hooks)
    : writer_(writer),
      use_(use),
      earlier_(std::move(earlier)),
      hooks_(std::move(hooks)),
      filters_{RepeatFilter(use == Use::kData ? kComparedData : kComparedLog),
               RepeatFilter(kComparedLog)},
      range_(use == Use::kData ? std::make_shared<StreamWriter::Range>()
                               : nullptr),
      later_(loop) {
  if (earlier_.is_noted()) {
    CompareWithFile();
  }
}

void LiveOutput::Restart() {
  ++starts_;
  std::ranges::for_each(filters_, &RepeatFilter::Restart);
}

void LiveOutput::CompareWithFile() {
  if (comparison_ == Comparison::kUndecided && earlier_.size() > 0) {
    comparison_ = Comparison::kOn;
  }
}

// The file is never cut back, since it may hold anything. A task that has not
// started again prints the same bytes, so another program has written there.
void LiveOutput::OnFileDiffers() {
  comparison_ = Comparison::kOff;
  if (use_ == Use::kData && starts_ > 0 && earlier_.is_noted()) {
    failure_ =
        "its standard output is a mix of two runs: it has started again, and "
        "has not repeated what the file already had";
  } else {
    hooks_.say("part of its output above is from an earlier run");
  }
}

void LiveOutput::OnHeadMissed(std::uint64_t size) {
  const std::string text =
      fmt::format("the first {} of its output went to the earlier ssirun",
                  FormatSize(size));
  hooks_.say(text);
  if (!earlier_.HasHead(size)) {
    failure_ = fmt::format(
        "its standard output is incomplete: {}, and there is no copy; when you "
        "resume, append to the same file with >>",
        text);
  }
}

RepeatFilter::Step LiveOutput::Filter(std::uint32_t stream,
                                      std::uint64_t offset,
                                      std::string_view data) {
  RepeatFilter& filter = filters_.at(stream);
  if (stream != 0) {
    return filter.Add(offset, data);
  }
  const bool is_first = filter.printed() == 0;
  if (comparison_ != Comparison::kOn || filter.printed() > earlier_.size() ||
      (is_first && !earlier_.HasHead(offset))) {
    comparison_ = Comparison::kOff;
  } else {
    const std::uint64_t from = std::max(offset, filter.printed());
    const auto old = earlier_.Read(from, offset + data.size());
    filter.AddPrinted(from, old.value_or(""));
    if (!old) {
      comparison_ = Comparison::kOff;
      hooks_.say("its output may repeat what the earlier run has printed");
    }
  }
  RepeatFilter::Step step = filter.Add(offset, data);
  if (comparison_ == Comparison::kOn && std::exchange(step.retracted, 0) > 0) {
    OnFileDiffers();
  }
  if (step.missed > 0) {
    OnHeadMissed(step.missed);
  } else if (is_first && filter.printed() == step.data.size()) {
    earlier_.NoteBeginning();
  }
  return step;
}

void LiveOutput::OnRunning(const TaskEvent& running, bool repeats) {
  for (int i = 0; i < std::min(running.output_size(), 2); ++i) {
    RepeatFilter& filter = filters_.at(static_cast<std::size_t>(i));
    filter.ResumeAt(running.output(i).end());
    if (!repeats) {
      (void)filter.End();  // what a lost node had not stored stays printed
      use_ = Use::kLog;
    }
  }
  if (starts_ > 0 && running.output_size() > 0 && running.output(0).end() > 0) {
    CompareWithFile();
  }
}

void LiveOutput::Describe(StartTask& start) const {
  for (const RepeatFilter& filter : filters_) {
    // A new start skips only what its checkpoint has. One that has been running
    // unheard may have repeated anything.
    start.add_received(
        filter.position().value_or(start.has_id() ? filter.printed() : 0));
  }
}

void LiveOutput::OnData(const StreamData& data) {
  if (starts_ == 0) {
    CompareWithFile();
  }
  const std::uint32_t stream = data.stream() % 2;
  TaskCommand command;
  command.mutable_printed()->set_stream(stream);
  command.mutable_printed()->set_offset(data.offset() + data.data().size());
  Print(stream, Filter(stream, data.offset(), data.data()),
        [this, command, start = starts_] {
          if (start == starts_) {
            hooks_.command(command);
          }
        });
}

void LiveOutput::Print(std::uint32_t stream, RepeatFilter::Step step,
                       std::function<void()> then) {
  if (step.data.empty() && step.retracted == 0 && writer_.empty()) {
    later_.Call(std::move(then));
    return;
  }
  const int out = WasStreamOpen(STDOUT_FILENO) ? STDOUT_FILENO : -1;
  writer_.Add({stream == 0 ? out : STDERR_FILENO, std::move(step.data),
               step.retracted, stream == 0 ? range_ : nullptr},
              [this, stream, retracted = step.retracted,
               then = std::move(then)](const StreamWriter::Outcome& outcome) {
                if (retracted > 0 && !outcome.has_retracted) {
                  OnNotRetracted(stream);
                }
                if (!outcome.written) {
                  OnNotWritten(stream, outcome.written.error());
                }
                then();
              });
}

void LiveOutput::OnNotWritten(std::uint32_t stream, const Error& error) {
  TaskCommand command;
  command.set_close_stream(stream);
  hooks_.command(command);
  if (error.sys_errno == EPIPE ||
      (error.sys_errno == ECANCELED && WIFSIGNALED(result_.wait_status))) {
    has_lost_reader_ = true;
  } else {
    failure_ = error.message;
  }
}

void LiveOutput::OnNotRetracted(std::uint32_t stream) {
  if (use_ == Use::kData && stream == 0) {
    failure_ =
        "its standard output is a mix of two runs; if you redirect it to a "
        "file of its own, ssirun can take back the first";
  } else if (stream == 0) {
    hooks_.say("part of its output above is from an earlier run");
  }
}

void LiveOutput::Finish(batch::TaskResult result,
                        std::function<void(batch::TaskResult)> done) {
  result_ = std::move(result);
  done_ = std::move(done);
  if (starts_ == 0 &&
      (result_.output[0].end > 0 || !result_.output[0].tail.empty())) {
    CompareWithFile();
  }
  PrintRest(0);
}

void LiveOutput::PrintRest(std::uint32_t stream) {
  RepeatFilter& filter = filters_.at(stream);
  const batch::StoredOutput& stored = result_.output.at(stream);
  const std::uint64_t from =
      std::max(stored.begin, filter.position().value_or(0));
  if (from < stored.end) {
    const std::string data = undo::ReadPart(
        stored.path, {from, std::min(stored.end - from, kStoredChunk)});
    if (!data.empty()) {
      Print(stream, Filter(stream, from, data),
            [this, stream] { PrintRest(stream); });
      return;
    }
    failure_ = "cannot read its output from " + stored.path;
  }
  RepeatFilter::Step step;
  if (stored.end + stored.tail.size() > 0) {
    step = Filter(stream, stored.end, stored.tail);
  }
  if (result_.outcome == batch::TaskResult::Outcome::kExited &&
      WIFEXITED(result_.wait_status)) {
    step.retracted += filter.End();
    if (stream == 0 && comparison_ == Comparison::kOn &&
        filter.printed() < earlier_.size()) {
      OnFileDiffers();
    }
  }
  Print(stream, std::move(step),
        [this, stream] { stream == 0 ? PrintRest(1) : Complete(); });
}

void LiveOutput::Complete() {
  result_.output = {};
  if (result_.outcome == batch::TaskResult::Outcome::kExited ||
      result_.outcome == batch::TaskResult::Outcome::kTimedOut) {
    earlier_.RemoveNote();
  }
  if (!failure_.empty()) {
    result_.outcome = batch::TaskResult::Outcome::kError;
    result_.error = failure_;
  }
  std::exchange(done_, nullptr)(std::move(result_));
}

}  // namespace ssi::tasks
