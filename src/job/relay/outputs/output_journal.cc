#include "job/relay/outputs/output_journal.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <xxhash.h>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/streams/pump.h"
#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"

namespace ssi {
namespace {

constexpr std::uint64_t kMaxClaimBytes = std::uint64_t{16} << 20;

std::uint64_t CurrentOffsetOf(int fd) {
  return static_cast<std::uint64_t>(
      std::max<off_t>(::lseek(fd, 0, SEEK_CUR), 0));
}

std::uint64_t NextWriteOffset(int fd) {
  return (::fcntl(fd, F_GETFL) & O_APPEND) != 0
             ? StatFile(fd).value_or(FileStat()).size
             : CurrentOffsetOf(fd);
}

// Others may have written just before `data`, and just after it through the
// same open file description.
std::uint64_t LocateWrite(int fd, std::uint64_t expected,
                          std::string_view data) {
  const std::uint64_t end = std::max(CurrentOffsetOf(fd), data.size());
  if (end > expected + data.size() && end - expected <= kMaxClaimBytes) {
    const std::size_t at = undo::ReadPart(fmt::format("/proc/self/fd/{}", fd),
                                          {expected, end - expected})
                               .rfind(data);
    if (at != std::string::npos) {
      return expected + at;
    }
  }
  return end - data.size();
}

// Replays the records about one file.
class JournalReplay {
 public:
  JournalReplay(const std::string& path, UniqueFd file)
      : path_(path), id_(OutputJournal::IdOf(path)), file_(std::move(file)) {}

  Status ReadSegment(const std::string& segment, bool is_first) {
    SSI_ASSIGN(const auto reader, undo::RecordReader::Open(segment));
    std::optional<std::string> boot;
    SSI_TRY(reader.ForEach([&](std::uint64_t, const std::string& record) {
      if (boot) {
        return Apply(record, is_first);
      }
      boot = record;
      return Status();
    }));
    const auto last = std::exchange(unfinished_, std::nullopt);
    // Unsynced records are lost only with their machine.
    if (last && (last->first == OutputRecord::kWriting || boot != BootId())) {
      SSI_ASSIGN(const undo::Extent found, Accept(last->second));
      output_.own.is_partial |=
          found.length == 0 && StatFile(file_.get()).value_or(FileStat()).size >
                                   last->second.extent.end();
    }
    return {};
  }

  JournaledOutput Take() { return std::move(output_); }

 private:
  Status Apply(const std::string& record, bool is_first) {
    constexpr std::size_t kHeadWords = 4;
    std::vector<std::uint64_t> words(
        std::max(kHeadWords, record.size() / sizeof(std::uint64_t)));
    record.copy(reinterpret_cast<char*>(words.data()),
                words.size() * sizeof(std::uint64_t));
    if (words[1] != id_) {
      return {};
    }
    OutputClaim claim{{words[2], words[3]},
                      {words.begin() + kHeadWords, words.end()}};
    switch (const auto kind = static_cast<OutputRecord>(words[0])) {
      case OutputRecord::kIntended:
      case OutputRecord::kWriting:
        unfinished_.emplace(kind, std::move(claim));
        return {};
      case OutputRecord::kWritten:
        unfinished_.reset();
        SSI_TRY(Accept(claim));
        return {};
      case OutputRecord::kPending:
        if (is_first) {
          output_.pending.push_back(claim.extent);
        }
        return {};
      case OutputRecord::kTruncated:
        output_.own.written =
            Clip(std::move(output_.own.written), 0, claim.extent.offset);
        return {};
      case OutputRecord::kPartial:
        output_.own.is_partial = true;
        return {};
    }
    return Fail(ErrorCode::kInvalid, "it has a record of unknown kind {}",
                words[0]);
  }

  Result<undo::Extent> Accept(const OutputClaim& claim) {
    undo::Extent found;
    if (file_.valid()) {
      SSI_ASSIGN(found, VerifyClaim(claim, file_, path_));
      output_.own.written.push_back(found);
    }
    return found;
  }

  std::string path_;
  std::uint64_t id_;
  UniqueFd file_;
  JournaledOutput output_;
  std::optional<std::pair<OutputRecord, OutputClaim>> unfinished_;
};

// Returns an invalid fd if the file is gone or private: PlanOutputs decides
// then.
Result<UniqueFd> OpenOutputToRead(const std::string& path) {
  return ::access(path.c_str(), R_OK) == 0 ? Open(path, O_RDONLY | O_NONBLOCK)
                                           : UniqueFd();
}

}  // namespace

std::uint64_t OutputJournal::IdOf(const std::string& path) {
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(path, error);
  const std::string& name = error ? path : real;
  return XXH3_64bits(name.data(), name.size());
}

std::string OutputJournal::PathOf(unsigned segment) const {
  return fmt::format("{}/{}", directory_, segment);
}

std::vector<unsigned> OutputJournal::Segments() const {
  std::vector<unsigned> segments;
  for (const auto& name :
       checkpoint::NamesIn(directory_).value_or(std::vector<std::string>())) {
    if (const auto number = ParseNumber<unsigned>(name)) {
      segments.push_back(*number);
    }
  }
  std::ranges::sort(segments);
  return segments;
}

bool OutputJournal::Has(unsigned segment) const {
  return std::ranges::binary_search(Segments(), segment);
}

void OutputJournal::RemoveBefore(unsigned segment) const {
  for (const unsigned old : Segments()) {
    if (old < std::min(segment, segment_)) {
      ::unlink(PathOf(old).c_str());
    }
  }
}

unsigned OutputJournal::BeginSegment(unsigned used) {
  writer_.reset();
  const auto segments = Segments();
  segment_ =
      std::max({segment_, used, segments.empty() ? 0 : segments.back()}) + 1;
  state_ = State::kRecording;
  return segment_;
}

void OutputJournal::Open() {
  if (is_recording() && !writer_) {
    Check(CreateSegment());
  }
}

// The file gets its name last, since one without a header counts as damaged.
Status OutputJournal::CreateSegment() {
  if (Segments().empty()) {
    SSI_TRY(MakeMissingDirectories(directory_));
    SSI_TRY(checkpoint::SyncPath(DirectoryOf(directory_)));
    SSI_TRY(checkpoint::SyncPath(DirectoryOf(DirectoryOf(directory_))));
  }
  const std::string draft = directory_ + "/next";
  ::unlink(draft.c_str());
  SSI_ASSIGN(writer_, undo::RecordWriter::Create(draft));
  writer_->Append(BootId());
  const Status synced = writer_->Sync();
  if (std::rename(draft.c_str(), PathOf(segment_).c_str()) != 0) {
    return FailErrno(errno, "create {}", PathOf(segment_));
  }
  return synced ? checkpoint::SyncPath(directory_) : synced;
}

void OutputJournal::Check(const Status& status) {
  if (status) {
    return;
  }
  if (writer_) {
    writer_->MarkIncomplete(status.error().message);
  }
  writer_.reset();
  state_ = State::kFailed;
  failure_ = status.error();
}

void OutputJournal::Add(OutputRecord kind, std::uint64_t file,
                        const OutputClaim& claim) {
  Open();
  if (writer_) {
    std::vector<std::uint64_t> words = {std::to_underlying(kind), file,
                                        claim.extent.offset,
                                        claim.extent.length};
    std::ranges::copy(claim.checksums, std::back_inserter(words));
    writer_->Append({reinterpret_cast<const char*>(words.data()),
                     words.size() * sizeof(std::uint64_t)});
  }
}

void OutputJournal::Flush() {
  Check(writer_ ? writer_->Flush() : Status());
}

void OutputJournal::Sync() {
  Check(writer_ ? writer_->Sync() : Status());
}

Status OutputJournal::Adopt(const std::string& path,
                            const undo::OwnOutput& own) {
  SSI_ASSIGN(const UniqueFd file, OpenOutputToRead(path));
  const std::uint64_t id = IdOf(path);
  for (const undo::Extent& extent : own.written) {
    for (auto at = extent.offset; file.valid() && at < extent.end();
         at += kMaxClaimBytes) {
      SSI_ASSIGN(
          const std::string data,
          undo::ReadAt(file, {at, std::min(kMaxClaimBytes, extent.end() - at)},
                       path));
      Add(OutputRecord::kWritten, id, ClaimFor(at, data));
    }
  }
  if (own.is_partial) {
    Add(OutputRecord::kPartial, id, {});
  }
  Sync();
  if (auto failure = TakeFailure()) {
    // The undo log still has it all, so the next attempt must not be refused.
    ::unlink(PathOf(segment_).c_str());
    return std::unexpected(*std::move(failure));
  }
  return {};
}

Result<std::size_t> OutputJournal::Write(int fd, std::uint64_t file,
                                         std::string_view data) {
  if (!is_recording()) {
    return checkpoint::WriteOnce(fd, data);
  }
  OutputClaim claim;
  const auto record = [&](OutputRecord step, std::uint64_t offset) {
    if (claim.extent != undo::Extent{offset, data.size()}) {
      claim = ClaimFor(offset, data);
    }
    Add(step, file, claim);
    Flush();
  };
  record(OutputRecord::kIntended, NextWriteOffset(fd));
  const undo::Extent intended = claim.extent;
  Sync();
  record(OutputRecord::kWriting, NextWriteOffset(fd));
  auto count = checkpoint::WriteOnce(fd, data);
  data = data.substr(0, count.value_or(0));
  record(OutputRecord::kWritten, LocateWrite(fd, claim.extent.offset, data));
  if (claim.extent != intended) {
    Sync();
  }
  return count;
}

Result<JournaledOutput> OutputJournal::Read(unsigned first,
                                            const std::string& path) const {
  SSI_ASSIGN(UniqueFd file, OpenOutputToRead(path));
  JournalReplay replay(path, std::move(file));
  for (const unsigned segment : Segments()) {
    if (segment >= first) {
      SSI_TRY(replay.ReadSegment(PathOf(segment), segment == first));
    }
  }
  JournaledOutput output = replay.Take();
  output.own.written = Clip(std::move(output.own.written), 0, UINT64_MAX);
  return output;
}

}  // namespace ssi
