#include "checkpoint/undo/record/segment_writer.h"

#include <utility>

namespace ssi::undo {

Record MakeRecord(Record::Kind kind, std::uint64_t file,
                  const std::string& path) {
  Record record;
  record.set_kind(kind);
  record.set_file(file);
  record.set_path(path);
  return record;
}

std::uint64_t SegmentWriter::Add(const Record& record) {
  if (!is_complete()) {
    return 0;
  }
  if (const auto hazard = note_.IsOpen() ? hazards_.Of(record) : std::nullopt) {
    note_.Raise(hazard->level, segment_.number, hazard->reason);
  }
  const std::uint64_t position = writer_.Append(record.SerializeAsString());
  if (record.kind() == Record::FOREIGN && bursts_.erase(record.file()) > 0) {
    Require();
  }
  if (record.kind() == Record::DATA) {
    Check(writer_.Flush());  // too large to accumulate
  }
  return position;
}

std::uint64_t SegmentWriter::Update(std::uint64_t position,
                                    const Record& record) {
  if (position == 0 || IsSynced(position) || !is_complete()) {
    return Add(record);
  }
  Check(writer_.Replace(position, record.SerializeAsString()));
  return position;
}

// A job that needs many syncs anyway can afford as many more.
void SegmentWriter::Require() {
  if (!std::exchange(is_sync_required_, true)) {
    for_entries_.Grant();
  }
}

void SegmentWriter::RequireUnlessBurst(std::uint64_t file) {
  if (bursts_.contains(file)) {
    return;
  }
  is_sync_required_ = true;
  if (!(file == kNewEntries ? for_entries_ : for_files_)
           .Take(MonotonicCoarse())) {
    bursts_.insert(file);
    Add(MakeRecord(Record::BURST, file));
  }
}

void SegmentWriter::Write() {
  const bool syncs = std::exchange(is_sync_required_, false);
  if (state_ == State::kWriting) {
    Check(syncs ? writer_.Sync() : writer_.Flush());
  } else if (state_ == State::kUncommitted) {
    const Status synced = writer_.Sync();
    Check(synced ? segments_.Commit(segment_) : synced);
    state_ = is_complete() ? State::kWriting : state_;
  }
}

void SegmentWriter::Sync() {
  if (!std::exchange(bursts_, {}).empty()) {
    Add(MakeRecord(Record::CALM, 0));
  }
  is_sync_required_ = true;
  Write();
}

void SegmentWriter::Check(const Status& status) {
  if (!status) {
    MarkIncomplete(status.error().message);
  }
}

void SegmentWriter::MarkUnobserved(const std::string& reason) {
  if (state_ != State::kWriting) {
    MarkIncomplete(reason);
  } else if (unobserved_.insert(reason).second) {
    Record record = MakeRecord(Record::UNOBSERVED, 0);
    record.set_data(reason);
    Add(record);
    Require();
    Write();
    on_gap_(reason);
  }
}

void SegmentWriter::MarkIncomplete(const std::string& reason) {
  const State before = std::exchange(state_, State::kIncomplete);
  if (before == State::kIncomplete) {
    return;
  }
  writer_.MarkIncomplete(reason);
  note_.Raise(ChangeNote::Level::kLasting, segment_.number,
              "not all of its changes to files are known");
  if (before == State::kUncommitted) {
    segments_.InvalidateNewest();
  }
  on_gap_(reason);
}

}  // namespace ssi::undo
