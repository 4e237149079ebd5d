#include "tasks/host/output_pipe.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

namespace ssi::tasks {

namespace {

constexpr std::size_t kOutputChunk = std::size_t{64} << 10;
constexpr std::size_t kOutputWindow = 4 * kOutputChunk;
// Less than this travels with the result, and needs no file.
constexpr std::size_t kMaxInlineOutput = std::size_t{16} << 10;
// Up to this size a single command's output is kept for `--resume CMD >FILE`,
// which empties the file.
constexpr std::size_t kMaxKeptOutput = std::size_t{16} << 20;

}  // namespace

OutputPipe::OutputPipe(HostContext& context, const StartId& id,
                       std::uint32_t stream)
    : context_(context),
      id_(id),
      stream_(stream),
      spool_(context.ContinuesOutput() ? context.run.Spool(id.task(), stream)
                                       : context.run.Output(id, stream)) {}

Result<UniqueFd> OutputPipe::Open() {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  pipe_ = std::move(pipe.out);
  SSI_TRY(SetNonBlocking(pipe_.get(), true));
  return std::move(pipe.in);
}

Status OutputPipe::Begin(std::uint64_t offset) {
  SSI_TRY(spool_.Resume(offset));
  Pump();
  return {};
}

void OutputPipe::Follow(std::optional<std::uint64_t> offset) {
  window_.reset();
  if (offset) {
    const std::uint64_t from =
        std::clamp(*offset, spool_.begin(), spool_.size());
    window_ = Window{from, from};
  }
  Pump();
}

void OutputPipe::OnPrinted(std::uint64_t offset) {
  if (!window_) {
    return;
  }
  window_->printed = std::clamp(offset, window_->printed, window_->sent);
  if (!context_.ContinuesOutput() &&
      (context_.setup.command().empty() || spool_.size() > kMaxKeptOutput)) {
    spool_.Discard(window_->printed);
  }
  Pump();
}

std::size_t OutputPipe::ReadSome() {
  static std::array<char, kOutputChunk> buffer;
  const ssize_t size = ::read(pipe_.get(), buffer.data(), buffer.size());
  if (size == 0) {
    Release();
  }
  const auto count = static_cast<std::size_t>(std::max<ssize_t>(size, 0));
  spool_.Append({buffer.data(), count});
  return count;
}

// Bounded, since a background process may still be writing.
void OutputPipe::Drain() {
  int left = 0;
  if (pipe_.valid() && ::ioctl(pipe_.get(), FIONREAD, &left) == 0) {
    for (int size = 1; left > 0 && size > 0; left -= size) {
      size = static_cast<int>(ReadSome());
    }
  }
}

void OutputPipe::Send() {
  while (window_ && window_->sent < spool_.size() &&
         window_->sent - window_->printed < kOutputWindow) {
    auto data = spool_.Read(window_->sent, kOutputChunk);
    if (!data) {
      window_.reset();  // home meets the error when it reads the rest
      return;
    }
    ToHome message;
    StreamData& output = *message.mutable_output();
    output.set_task(id_.task());
    output.set_stream(stream_);
    output.set_offset(window_->sent);
    window_->sent += data->size();
    output.set_data(*std::move(data));
    context_.send(message);
  }
}

OutputAnswer::Part OutputPipe::Read(std::uint64_t offset) const {
  OutputAnswer::Part part;
  part.set_offset(std::max(offset, spool_.begin()));
  if (part.offset() < spool_.size()) {
    part.set_data(spool_.Read(part.offset(), kOutputWindow).value_or(""));
  }
  return part;
}

std::string OutputPipe::WhyBlockedFor(Nanos time) const {
  return context_.clock.Now() - failing_since_ >= time ? failure_ : "";
}

bool OutputPipe::SpillIfLarge() {
  const bool has_failed = !std::exchange(failure_, "").empty();
  if (spool_.in_memory() <= (window_ ? 2 * kOutputWindow : kMaxInlineOutput)) {
    return true;
  }
  context_.lease.AwaitValid();
  const Status spilled = spool_.Spill();
  if (!spilled) {
    failure_ = spilled.error().message;
    failing_since_ = has_failed ? failing_since_ : context_.clock.Now();
    if (!retry_) {
      retry_.emplace(context_.loop);
      context_.Notify(TaskNotice::WARNING, id_.task(),
                      "it waits until its output can be stored: " +
                          spilled.error().message);
    }
    retry_->Start(std::chrono::seconds(1), [this] { Pump(); });
  }
  return spilled.has_value();
}

void OutputPipe::Pump() {
  Send();
  const bool has_room =
      SpillIfLarge() && (!window_ || window_->sent == spool_.size());
  if (!has_room || !pipe_.valid()) {
    watch_.reset();
  } else if (!watch_) {
    watch_ = std::make_unique<ReadWatch>(context_.loop, pipe_.get(), [this] {
      ReadSome();
      Pump();
    });
  }
}

Result<std::uint64_t> OutputPipe::Settle() {
  Drain();
  Send();
  SSI_TRY(spool_.Spill());
  SSI_TRY(spool_.Sync());
  return spool_.size();
}

Result<SpooledOutput> OutputPipe::Finish(bool keeps_spool) {
  Drain();
  // Both streams must fit into one frame.
  if (!SpillIfLarge() && spool_.in_memory() > 3 * kOutputWindow) {
    SSI_TRY(spool_.Spill());
  }
  SSI_TRY(spool_.Sync());
  SpooledOutput output = spool_.Describe();
  if (!context_.ContinuesOutput() || output.end() == 0) {
    return output;
  }
  // The spool keeps its name until the end of the attempt is in the log.
  const std::string from = context_.run.Spool(id_.task(), stream_);
  const std::string to = context_.run.Output(id_, stream_);
  ::unlink(to.c_str());
  std::error_code error;
  if ((keeps_spool || ::link(from.c_str(), to.c_str()) != 0) &&
      !std::filesystem::copy_file(from, to, error)) {
    return FailErrno(error.value(), "write {}", to);
  }
  return output;
}

bool OutputPipe::HasWriters() const {
  pollfd hangup{pipe_.get(), 0, 0};
  return pipe_.valid() && ::poll(&hangup, 1, 0) == 0;
}

UniqueFd OutputPipe::Release() {
  watch_.reset();
  return std::move(pipe_);
}

}  // namespace ssi::tasks
