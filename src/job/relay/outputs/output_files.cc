#include "job/relay/outputs/output_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "checkpoint/files/saved_outputs.h"
#include "checkpoint/streams/saved_streams.h"
#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"
#include "job/relay/outputs/output_tail.h"
#include "job/relay/outputs/own_messages.h"

namespace ssi {
namespace {

using checkpoint::Manifest;
using checkpoint::Stream;

std::uint64_t OutputIdOf(int fd) {
  return OutputJournal::IdOf(TargetOf(fmt::format("/proc/self/fd/{}", fd)));
}

Result<std::uint64_t> OutputSizeOf(const Stream& stream) {
  const auto file = StatFile(stream.path());
  if (!file && file.error().sys_errno != ENOENT) {
    return std::unexpected(file.error());
  }
  return file ? file->size : 0;
}

// Returns the segments at which the kept checkpoints begin; 0 for one that
// cannot be read now.
std::set<unsigned> SegmentsInUse(const std::string& directory) {
  const auto store = checkpoint::Store::OpenToRead(directory);
  const auto numbers =
      store ? store->Numbers() : std::unexpected(store.error());
  if (!numbers || numbers->empty()) {
    return {0};
  }
  std::set<unsigned> segments;
  for (const unsigned number : *numbers) {
    const auto manifest = store->Read(number);
    segments.insert(manifest ? manifest->output_segment() : 0);
  }
  return segments;
}

}  // namespace

struct OutputFiles::Restart {
  const checkpoint::Settings& settings;
  const checkpoint::OtherWriters& others;
  const NoticePrinter& say;
  checkpoint::RollbackBackup aside;
  std::set<std::string> at_end{};

  [[nodiscard]] bool MayBeShared(const Stream& stream) const {
    return std::ranges::contains(settings.shared_logs(), stream.path());
  }
  // Others can advance a shared offset while the checkpoint reads it.
  [[nodiscard]] bool WasAtEnd(const Stream& stream) const {
    return (stream.flags() & O_APPEND) != 0 ||
           stream.length() == stream.size() ||
           (stream.length() > stream.size() && MayBeShared(stream));
  }
};

OutputFiles::OutputFiles(std::string store, NoticePrinter warn)
    : store_(std::move(store)),
      directory_(store_ + "/ssi-undo/outputs"),
      warn_(std::move(warn)),
      journal_(directory_) {
  if (checkpoint::Streams::IsFile(STDERR_FILENO)) {
    message_file_ = OutputIdOf(STDERR_FILENO);
  }
}

Status OutputFiles::Attach(checkpoint::Streams& streams) {
  for (checkpoint::Pump& pump : streams.outputs()) {
    if (!checkpoint::Streams::IsFile(pump.to())) {
      continue;
    }
    const std::uint64_t file = OutputIdOf(pump.to());
    // The job may close the stream and repeat its lines by the file's name, as
    // after `exec >>log`. The sink and the checkpoints must still cover it.
    if (repeats_.contains(file)) {
      SSI_TRY(pump.KeepOpen());
    }
    checkpoint::FileSink& sink = pump.sink.emplace();
    sink.filter = [this, file](std::string_view output) {
      return Filter(file, output);
    };
    sink.filter_append = [this, file](std::string_view data) {
      return repeats_.contains(file) ? repeats_.at(file).FilterAppend(data)
                                     : FilteredAppend{std::string(data)};
    };
    // Each write costs a sync, so a fast writer's output goes out in batches.
    sink.admit = [this] {
      return !journal_.is_recording() ||
             budget_.Take(SystemClock().Monotonic());
    };
    sink.write = [this](int fd, std::string_view data) {
      // The file may have been renamed, and a checkpoint has its current name.
      auto count = journal_.Write(
          fd, journal_.is_recording() ? OutputIdOf(fd) : 0, data);
      ReportFailure();
      return count;
    };
  }
  return {};
}

std::string OutputFiles::Filter(std::uint64_t file, std::string_view output) {
  if (const auto repeats = repeats_.find(file); repeats != repeats_.end()) {
    return repeats->second.Filter(output);
  }
  if (const auto lines = guessed_.find(file); lines != guessed_.end()) {
    output.remove_prefix(lines->second(output));
  }
  return std::string(output);
}

void OutputFiles::ReportFailure() {
  if (const auto failure = journal_.TakeFailure()) {
    warn_(fmt::format(
        "cannot record the job's output ({}): until the next checkpoint, a "
        "restart needs --as-is and may repeat some of it",
        failure->message));
  }
}

unsigned OutputFiles::OnSettled(const checkpoint::SettledStreams& streams) {
  if (store_.empty()) {
    return 0;
  }
  const unsigned segment = journal_.BeginSegment(0);
  for (const checkpoint::StreamFile& file : streams.files) {
    const std::string& key =
        streams.keys.at(static_cast<std::size_t>(file.stream));
    if (file.stream != STDIN_FILENO && !key.starts_with(checkpoint::kFileKey)) {
      journal_.Open();  // so that a restart can tell if it is lost
    }
  }
  for (const auto& [file, repeats] : repeats_) {
    for (const undo::Extent& extent : repeats.Remaining()) {
      journal_.Add(OutputRecord::kPending, file, {.extent = extent});
    }
  }
  journal_.Sync();
  ReportFailure();
  return segment;
}

void OutputFiles::OnSaved() const {
  if (StatFile(directory_)) {
    journal_.RemoveBefore(*SegmentsInUse(store_).begin());
  }
}

void OutputFiles::OnMessage(std::string_view message) const {
  if (message_file_ && !store_.empty()) {
    RememberMessage(directory_, message);
  }
}

Result<JournaledOutput> OutputFiles::ReadJournal(const Manifest& manifest,
                                                 const Stream& stream) const {
  const unsigned first = manifest.output_segment();
  if (!IsFile(stream) && !journal_.Has(first)) {
    return Fail(ErrorCode::kInvalid, "{}/{} is missing", directory_, first);
  }
  return journal_.Read(first, stream.path());
}

Status OutputFiles::PrepareRestart(const Manifest& manifest,
                                   const FilePlan& plan) {
  recorded_.clear();
  repeats_.clear();
  guessed_.clear();
  journal_.BeginSegment(*SegmentsInUse(store_).rbegin());
  if (!plan.own_outputs) {
    return {};
  }
  for (const auto& [path, own] : *plan.own_outputs) {
    SSI_TRY(journal_.Adopt(path, own));
  }
  const auto restored = plan.Restored();
  for (const Stream& stream : ResumedOutputs(manifest)) {
    auto output = ReadJournal(manifest, stream);
    if (!output && !plan.accepts_changes) {
      return Fail(ErrorCode::kInvalid,
                  "cannot tell what the job has written to {} since the "
                  "checkpoint: {}. Add --as-is to continue anyway; some output "
                  "may then appear twice",
                  stream.path(), output.error().message);
    }
    if (!output) {
      continue;
    }
    // The file is about to be rewritten, or is no longer the one recorded.
    if (restored.contains(stream.path()) || HasLostOutput(stream)) {
      output->own = {};
    }
    recorded_[OutputJournal::IdOf(stream.path())] = *std::move(output);
  }
  return {};
}

Result<std::set<std::string>> OutputFiles::RollBack(
    const Manifest& manifest, const checkpoint::Settings& settings,
    const checkpoint::OtherWriters& others, const NoticePrinter& say) {
  Restart restart{settings, others, say, checkpoint::RollbackBackup(store_)};
  // A job that has seeked in its output must get its own offset back.
  for (const Stream& stream : manifest.streams()) {
    if (stream.fd() != STDIN_FILENO && !restart.WasAtEnd(stream)) {
      recorded_.erase(OutputJournal::IdOf(stream.path()));
    }
  }
  for (const Stream& stream : ResumedOutputs(manifest)) {
    SSI_TRY(recorded_.contains(OutputJournal::IdOf(stream.path()))
                ? RollBackRecorded(stream, restart)
                : RollBackGuessed(stream, restart));
  }
  journal_.Sync();
  ReportFailure();
  return std::move(restart.at_end);
}

Status OutputFiles::RollBackRecorded(const Stream& stream, Restart& restart) {
  const std::string& path = stream.path();
  const std::uint64_t file = OutputJournal::IdOf(path);
  const JournaledOutput output = std::exchange(recorded_.at(file), {});
  const std::uint64_t saved = SavedSizeOf(stream);
  SSI_ASSIGN(const std::uint64_t size, OutputSizeOf(stream));
  const undo::Extents own = Clip(output.own.written, saved, size);
  const auto void_claims_from = [&](std::uint64_t offset) {
    journal_.Add(OutputRecord::kTruncated, file, {.extent = {offset, 0}});
    journal_.Flush();
  };
  // Others may later write the same bytes where the job's have been lost.
  void_claims_from(own.empty() ? saved : own.back().end());
  auto outcome =
      size > saved ? TailOutcome::kShared : TailOutcome::kNothingToRemove;
  // A truncation would race with a program that has the file open.
  if (size > saved && !restart.others.NonAncestorsWriteTo(path)) {
    SSI_ASSIGN(outcome, TruncateOwnTail(
                            {path, saved, own, RememberedMessages(directory_),
                             restart.MayBeShared(stream)},
                            restart.aside, [&] { void_claims_from(saved); }));
  }
  undo::Extents repeated =
      HasLostOutput(stream) ? undo::Extents() : output.pending;
  if (outcome == TailOutcome::kTruncated) {
    ReportTruncation(path, restart);
  } else if (outcome == TailOutcome::kShared) {
    repeated.insert(repeated.end(), own.begin(), own.end());
    restart.say(
        path + " is not truncated, since other programs also write to it" +
        (own.empty() ? ""
                     : "; lines that the job repeats exactly are omitted"));
    if (output.own.is_partial) {
      restart.say(
          "the record of the job's last writes to " + path +
          " was lost in the crash: check it for lines that appear twice");
    }
  }
  // CRIU would reopen a file that is open twice at the saved offsets.
  SSI_ASSIGN(const std::uint64_t left, OutputSizeOf(stream));
  if (!repeated.empty() || (stream.open_twice() && left > saved)) {
    repeats_.try_emplace(file, repeated, [path](const undo::Extent& extent) {
      return undo::ReadPart(path, extent);
    });
  }
  restart.at_end.insert(path);
  return {};
}

Status OutputFiles::RollBackGuessed(const Stream& stream, Restart& restart) {
  const std::string& path = stream.path();
  if (restart.others.NonAncestorsWriteTo(path)) {
    restart.say(path +
                " is left unchanged, because other programs also write to it");
    restart.at_end.insert(path);
    return {};
  }
  SSI_ASSIGN(const std::uint64_t size, OutputSizeOf(stream));
  if (size <= SavedSizeOf(stream)) {
    return {};
  }
  SSI_ASSIGN(std::string tail, ReadTail(stream));
  if (restart.MayBeShared(stream) && restart.WasAtEnd(stream) &&
      !tail.contains('\0')) {
    restart.say(path +
                " is not truncated, since other programs may have written to "
                "it; lines that the job repeats exactly are omitted");
    guessed_.try_emplace(OutputJournal::IdOf(path), std::move(tail));
    restart.at_end.insert(path);
    return {};
  }
  SSI_TRY(restart.aside.CopyPart(path, SavedSizeOf(stream), size));
  ReportTruncation(path, restart);
  return {};
}

// The notice must not spoil the file that has just been made exact.
void OutputFiles::ReportTruncation(const std::string& path,
                                   const Restart& restart) const {
  if (message_file_ != OutputJournal::IdOf(path)) {
    restart.say(fmt::format(
        "{} was cut back to the checkpoint; the removed part is in {}", path,
        restart.aside.directory()));
  }
}

bool OutputFiles::IsRecorded(int fd) const {
  return recorded_.contains(OutputIdOf(fd));
}

bool OutputFiles::NeedsRelay(int fd) const {
  const std::uint64_t file = OutputIdOf(fd);
  return repeats_.contains(file) || guessed_.contains(file);
}

}  // namespace ssi
