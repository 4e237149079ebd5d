#include "checkpoint/undo/log/segments.h"

#include <unistd.h>

#include "base/files.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "checkpoint/store/checkpoint_zero.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/store.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/file_io.h"

namespace ssi::undo {

namespace {

// The errno tells a lost file from a file server in trouble.
std::unexpected<Error> MissingPart(std::string_view what, const Error& cause) {
  return std::unexpected(Error{
      ErrorCode::kGone, fmt::format("{} is missing ({})", what, cause.message),
      cause.sys_errno});
}

}  // namespace

Segment Segments::At(unsigned number) const {
  return {number, fmt::format("{}/{}", root_, number), {}};
}

Result<Segment> Segments::Read(unsigned number) const {
  Segment segment = At(number);
  const auto info = ReadInfo(segment.log());
  if (!info) {
    return MissingPart("a part", info.error());
  }
  segment.written_at = info->modified_at();
  SSI_ASSIGN(const auto reader, RecordReader::Open(segment.log()));
  SSI_ASSIGN(const std::string start, reader.ReadFirst());
  if (!segment.start.ParseFromString(start) ||
      segment.start.undone_from() > number) {
    return Fail(ErrorCode::kInvalid, "{} is damaged", segment.log());
  }
  return segment;
}

// The number stands there twice, as a checksum.
Result<unsigned> Segments::Newest() const {
  // Another NFS client may have changed these directories.
  (void)ReadInfo(store_);
  (void)ReadInfo(root_);
  const auto text = ReadFile(root_ + "/newest");
  if (!text) {
    return MissingPart("it", text.error());
  }
  const auto number = ParseNumber<unsigned>(text->substr(0, text->find(' ')));
  if (!number || *text != fmt::format("{0} {0}\n", *number)) {
    return Fail(ErrorCode::kInvalid, "{}/newest is damaged", root_);
  }
  return *number;
}

std::set<unsigned> Segments::Existing() const {
  std::set<unsigned> numbers;
  for (const auto& name :
       checkpoint::NamesIn(root_).value_or(std::vector<std::string>())) {
    if (const auto number = ParseNumber<unsigned>(name)) {
      numbers.insert(*number);
    }
  }
  return numbers;
}

Result<std::set<unsigned>> Segments::OfCheckpoints() const {
  SSI_ASSIGN(const auto store, checkpoint::Store::OpenToRead(store_));
  SSI_ASSIGN(const auto numbers, store.Numbers());
  std::set<unsigned> segments;
  for (const unsigned number : numbers) {
    // An unreadable one may need any segment.
    segments.insert(
        store.Read(number).value_or(checkpoint::Manifest()).undo_segment());
  }
  if (const auto zero = checkpoint::ReadCheckpointZero(store_)) {
    segments.insert(zero->undo_segment());
  }
  return segments;
}

Result<Chain> Segments::ChainFrom(unsigned first) const {
  SSI_ASSIGN(const unsigned newest, Newest());
  Chain chain;
  for (unsigned number = std::max(newest, first);
       number >= first && number > 0;) {
    SSI_ASSIGN(const Segment segment, Read(number));
    chain.segments.push_back(segment);
    const SegmentStart& start = segment.start;
    if (start.undone_from() != 0 && start.undone_from() < first) {
      chain.undone_paths.insert(start.undone_paths().begin(),
                                start.undone_paths().end());
    }
    number = (start.undone_from() != 0 ? start.undone_from() : number) - 1;
  }
  std::ranges::reverse(chain.segments);
  return chain;
}

Result<std::pair<Segment, RecordWriter>> Segments::Create(
    SegmentStart start) const {
  auto last = Newest();
  if (!last) {
    std::set<unsigned> used = OfCheckpoints().value_or(std::set<unsigned>());
    used.merge(Existing());
    // The gap shows that something is missing.
    last =
        used.empty() || *used.rbegin() == 0 ? kBeforeAll : *used.rbegin() + 1;
  }
  Segment segment = At(std::max(*last + 1, start.undone_from()));
  SSI_TRY(checkpoint::RemoveDirectory(segment.directory));
  SSI_TRY(MakeMissingDirectories(segment.directory));
  SSI_ASSIGN(auto writer, RecordWriter::Create(segment.log()));
  start.set_boot(BootId());
  start.set_host(HostName());
  writer.Append(start.SerializeAsString());
  segment.start = std::move(start);
  return std::pair(std::move(segment), std::move(writer));
}

Status Segments::Commit(const Segment& segment) const {
  SSI_TRY(checkpoint::SyncPath(segment.directory));
  SSI_TRY(WriteFileAtomically(root_ + "/newest",
                              fmt::format("{0} {0}\n", segment.number), 0600));
  return checkpoint::SyncPath(root_);
}

void Segments::InvalidateNewest() const {
  const std::string log = At(Newest().value_or(0)).log();
  AwaitWritable(log);
  if (::truncate(log.c_str(), 0) != 0 || !checkpoint::SyncPath(log)) {
    ::unlink(log.c_str());
  }
}

Status Segments::Retire(unsigned first, const std::set<std::string>& paths,
                        const std::string& state,
                        const std::vector<Record>& records) const {
  constexpr std::size_t kMaxPaths = 1000;
  // Newer checkpoints must still learn of the earlier rollbacks.
  std::set<std::string> all = paths;
  const Chain chain = ChainFrom(first).value_or(Chain());
  for (const Segment& voided : chain.segments) {
    all.insert(voided.start.undone_paths().begin(),
               voided.start.undone_paths().end());
  }
  if (all.size() > kMaxPaths || chain.segments.empty()) {
    all = {"/"};
  }
  SegmentStart start;
  start.set_undone_from(first);
  start.set_state(state);
  start.mutable_undone_paths()->Assign(all.begin(), all.end());
  SSI_ASSIGN(auto next, Create(std::move(start)));
  for (const Record& record : records) {
    next.second.Append(record.SerializeAsString());
  }
  SSI_TRY(next.second.Sync());
  SSI_TRY(Commit(next.first));
  (void)RemoveRange(first, next.first.number);  // Prune() gets what remains
  return {};
}

Status Segments::RemoveRange(unsigned from, unsigned to) const {
  for (const unsigned number : Existing()) {
    if (from <= number && number < to) {
      SSI_TRY(checkpoint::RemoveDirectory(At(number).directory));
    }
  }
  return {};
}

Status Segments::Prune() const {
  SSI_ASSIGN(const auto needed, OfCheckpoints());
  return RemoveRange(0, needed.empty() ? 0 : *needed.begin());
}

Status Segments::RemoveAll() const {
  return checkpoint::RemoveDirectory(root_);
}

}  // namespace ssi::undo
