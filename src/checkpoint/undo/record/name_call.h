// The records of one call that changes directory entries: first what it is
// about to do, then whether it did.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_NAME_CALL_H_
#define SSI_CHECKPOINT_UNDO_RECORD_NAME_CALL_H_

#include "checkpoint/undo/record/recording.h"

namespace ssi::undo {

// A place with what it holds before the call.
struct Slot {
  static Slot Read(Place place);

  Place place;
  std::optional<FileInfo> directory;
  std::optional<FileInfo> info;
};

class NameCall {
 public:
  explicit NameCall(Recording& recording)
      : recording_(recording), number_(++recording.last_call) {}

  // `flags` are those of an open.
  void Create(const Slot& slot, std::uint64_t flags);
  // A file from `source` gets a further name, or arrives with all below it from
  // where the log does not reach.
  void Link(const Slot& source, const Slot& slot);
  // Saves what Remove() loses: with `is_move`, all below it too. Returns false
  // if the call must be deferred. Call it before anything else.
  bool Preserve(const Slot& slot, bool is_move);
  void Remove();
  void Rename(const Slot& source, const Slot& slot, bool is_exchange);

  // `created` is what the slot of Create() holds now. Returns its file.
  FilePtr Finish(bool succeeded, const std::optional<FileInfo>& created = {});

 private:
  struct Item {
    std::uint64_t id = 0;
    std::string path;
    FileInfo info{};
  };

  void Add(Record record);
  void RequireForEntry(const Slot& slot);
  bool PreserveContents(TrackedFile& file, const Slot& slot, bool is_move);
  void OnArrived(const Item& item);

  Recording& recording_;
  std::uint64_t number_;
  bool has_records_ = false;
  std::optional<Item> created_;
  std::vector<Item> arriving_;
  std::vector<Item> leaving_;  // children first
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_NAME_CALL_H_
