#include "checkpoint/undo/rollback/read_history.h"

#include "base/this_machine.h"
#include "checkpoint/files/client_caches.h"

namespace ssi::undo {

namespace {

// Release 0.7 stopped recording at these, and marked the segment incomplete.
bool IsAboutUnobservedProgram(const std::string& failure) {
  return failure.ends_with(" uses io_uring") ||
         failure.ends_with(" is a 32-bit program") ||
         failure.ends_with(" so its changes cannot be seen");
}

Result<bool> ForEachRecord(
    const Segment& segment,
    const std::function<Status(Record&, std::uint64_t)>& each) {
  SSI_ASSIGN(const auto reader, RecordReader::Open(segment.log()));
  bool is_start = true;
  const auto on_record = [&](std::uint64_t position,
                             const std::string& data) -> Status {
    if (std::exchange(is_start, false)) {
      return {};
    }
    Record record;
    const Status used =
        record.ParseFromString(data)
            ? each(record, position)
            : Fail(ErrorCode::kInvalid, "a record is malformed");
    return used ? Status()
                : Fail(ErrorCode::kInvalid, "{} is damaged at byte {}: {}",
                       segment.log(), position, used.error().message);
  };
  if (!IsAboutUnobservedProgram(reader.failure())) {
    return reader.ForEach(on_record);
  }
  SSI_TRY(reader.ForEachIntact(0, on_record));
  Record gap;
  gap.set_kind(Record::UNOBSERVED);
  gap.set_data(reader.failure() + ", and nothing was recorded after that");
  SSI_TRY(each(gap, 0));
  return true;
}

// A call's outcome follows its other records, so this takes two passes.
Status ReadSegment(const Segment& segment, const RealPath& real_path,
                   History& history) {
  std::map<std::uint64_t, Record> outcomes;
  SSI_ASSIGN(
      const bool is_whole,
      ForEachRecord(segment, [&outcomes](const Record& record, std::uint64_t) {
        if (record.kind() == Record::SUCCEEDED ||
            record.kind() == Record::FAILED) {
          outcomes[record.call()] = record;
        }
        return Status();
      }));
  history.BeginEpoch({segment, !is_whole || segment.start.boot() != BootId(),
                      checkpoint::IsOnNetworkFileSystem(segment.directory)});
  SSI_TRY(ForEachRecord(segment, [&](Record& record, std::uint64_t position) {
    const Record& outcome = outcomes[record.call()];
    if (outcome.kind() == Record::FAILED) {
      return Status();
    }
    if (record.kind() == Record::CREATE && record.file() == outcome.file()) {
      *record.mutable_info() = outcome.info();
    }
    record.set_path(real_path(record.path()));
    record.set_new_path(real_path(record.new_path()));
    return history.Apply(record, position, outcome.kind() == Record::SUCCEEDED);
  }));
  return {};
}

}  // namespace

Result<std::unique_ptr<History>> ReadHistory(const Chain& chain,
                                             const RealPath& real_path) {
  auto history = std::make_unique<History>();
  for (const Segment& segment : chain.segments) {
    SSI_TRY(ReadSegment(segment, real_path, *history));
  }
  return history;
}

}  // namespace ssi::undo
