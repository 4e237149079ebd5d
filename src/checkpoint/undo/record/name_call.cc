#include "checkpoint/undo/record/name_call.h"

#include <sys/stat.h>

#include "base/path_names.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/log/file_info.h"

namespace ssi::undo {

namespace {

std::vector<std::string> NamesBelow(const Slot& slot) {
  return S_ISDIR(slot.info->mode()) ? checkpoint::NamesIn(slot.place.access)
                                          .value_or(std::vector<std::string>())
                                    : std::vector<std::string>();
}

}  // namespace

// The directory comes first: that makes NFS forget that the name was missing.
Slot Slot::Read(Place place) {
  Slot slot{std::move(place), {}, {}};
  if (auto directory = ReadInfo(DirectoryOf(slot.place.path))) {
    slot.directory = *std::move(directory);
  }
  if (auto info = ReadInfo(slot.place.access)) {
    slot.info = *std::move(info);
  }
  return slot;
}

void NameCall::Add(Record record) {
  record.set_call(number_);
  recording_.log.Add(record);
  has_records_ = true;
}

void NameCall::RequireForEntry(const Slot& slot) {
  const FilePtr directory =
      slot.directory ? recording_.files.Find(*slot.directory) : nullptr;
  if (directory && directory->is_new && !slot.info) {
    recording_.log.RequireUnlessBurst(SegmentWriter::kNewEntries);
  } else {
    recording_.log.Require();
  }
}

void NameCall::Create(const Slot& slot, std::uint64_t flags) {
  created_ = {recording_.files.NextId(), slot.place.path};
  Record record = MakeRecord(Record::CREATE, created_->id, created_->path);
  record.set_flags(flags);
  Add(std::move(record));
  RequireForEntry(slot);
  recording_.displaced.OnMade(slot.place.path);
}

void NameCall::Link(const Slot& source, const Slot& slot) {
  if (!source.info || !slot.place.is_covered) {
    return;
  }
  RequireForEntry(slot);
  recording_.displaced.OnMade(slot.place.path);
  recording_.effects.OnFinished(slot.place.path);
  if (const FilePtr file = recording_.files.Track(source.place, *source.info)) {
    Add(MakeRecord(Record::LINK, file->id, slot.place.path));
    return;
  }
  arriving_.push_back(
      {recording_.files.NextId(), slot.place.path, *source.info});
  Record record =
      MakeRecord(Record::CREATE, arriving_.back().id, slot.place.path);
  *record.mutable_info() = *source.info;
  Add(std::move(record));
  for (const std::string& name : NamesBelow(source)) {
    Link(Slot::Read(recording_.paths.At(source.place.path + "/" + name)),
         {recording_.paths.At(slot.place.path + "/" + name), {}, {}});
  }
}

bool NameCall::Preserve(const Slot& slot, bool is_move) {
  if (!slot.info || !slot.place.is_covered) {
    return true;
  }
  for (const std::string& name :
       is_move ? NamesBelow(slot) : std::vector<std::string>()) {
    if (!Preserve(Slot::Read(recording_.paths.At(slot.place.path + "/" + name)),
                  is_move)) {
      return false;
    }
  }
  const FilePtr file = recording_.files.Track(slot.place, *slot.info);
  recording_.files.SaveAttribute(*file, Record::XATTRS, slot.place.access);
  if (!file->is_new) {
    recording_.log.Require();
  }
  leaving_.push_back({file->id, slot.place.path, *slot.info});
  return PreserveContents(*file, slot, is_move);
}

// A hard link saves the copy. But the job would see it in the link count of any
// other name or fd, and could write through them.
bool NameCall::PreserveContents(TrackedFile& file, const Slot& slot,
                                bool is_move) {
  constexpr std::uint64_t kMinKeptSize = 64 << 10;
  const bool is_worth_it = file.old.size >= kMinKeptSize ||
                           file.old.size > recording_.contents.bytes_left();
  return (is_worth_it && !is_move && slot.info->links() == 1 &&
          !IsOpenInJob(*slot.info, /*for_writing=*/false) &&
          recording_.contents.Keep(file.id, slot.place.access, number_)) ||
         recording_.SaveAll(file, slot.place.access);
}

void NameCall::Remove() {
  for (const Item& item : leaving_) {
    Record record = MakeRecord(Record::REMOVE, item.id, item.path);
    record.mutable_info()->set_links(item.info.links());
    Add(std::move(record));
  }
}

void NameCall::Rename(const Slot& source, const Slot& slot, bool is_exchange) {
  const FilePtr file = recording_.files.Track(source.place, *source.info);
  if (is_exchange) {
    recording_.files.Track(slot.place, *slot.info);
  }
  Remove();
  Record record = MakeRecord(is_exchange ? Record::EXCHANGE : Record::RENAME,
                             file->id, source.place.path);
  record.set_new_path(slot.place.path);
  recording_.displaced.OnRenamed(source.place.path, slot.place.path);
  recording_.effects.OnFinished(slot.place.path);
  Add(std::move(record));
  if (file->is_new && S_ISREG(source.info->mode())) {
    RequireForEntry(slot);
  } else {
    recording_.log.Require();
  }
}

FilePtr NameCall::Finish(bool succeeded,
                         const std::optional<FileInfo>& created) {
  if (!has_records_) {
    return nullptr;
  }
  Record outcome =
      MakeRecord(succeeded ? Record::SUCCEEDED : Record::FAILED, 0);
  FilePtr file;
  if (succeeded && created_ && created) {
    file = recording_.files.AddCreated(created_->id, created_->path, *created);
    outcome.set_file(file->id);
    *outcome.mutable_info() = file->info;
  }
  Add(std::move(outcome));
  for (const Item& item : leaving_) {
    const FilePtr gone = recording_.files.Find(item.info);
    if (!succeeded) {
      recording_.contents.Unkeep(item.id);
    } else if (gone && item.info.links() == 1) {
      recording_.repeats.Drop(*gone);
      recording_.closes.Remove(gone);
      recording_.files.Forget(*gone);
    }
  }
  if (succeeded) {
    std::ranges::for_each(arriving_,
                          [this](const Item& item) { OnArrived(item); });
  } else {
    recording_.log.Require();  // another program may have won the name
  }
  return file;
}

void NameCall::OnArrived(const Item& item) {
  const FilePtr file =
      recording_.files.AddCreated(item.id, item.path, item.info);
  if (!S_ISREG(item.info.mode())) {
    return;
  }
  file->phase = TrackedFile::Phase::kExposed;
  if (IsOpenInJob(item.info, /*for_writing=*/true)) {
    recording_.files.MarkActive(file);
    recording_.closes.Add(file, item.path, {}, /*can_map=*/true);
  } else {
    recording_.files.Settle(*file, item.path, Record::CLOSED);
  }
}

}  // namespace ssi::undo
