#ifndef SSI_FILES_FILE_TABLE_H_
#define SSI_FILES_FILE_TABLE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/unique_fd.h"
#include "files/file_state.h"
#include "process/image.h"

namespace ssi {

// Who has each descriptor of a process that is away. Home has all of them open,
// and gives the numbers; the state says who makes the calls on its data.
//
//               first write            home allows it
//     kHomes ───────────────> kWaits <────────────────> kWriteBehind
//      │   ^
//  Add │   │ Leave, Close
//      v   │
//     kShared, kLeased, kDevice: "here", open in the guest, with the position
//
// What is here when the filter is made passes it (supervisor/file_filter.h).
// Before such a number comes to mean something else, a further filter stops
// those calls again.
//
// Pure: makes no call, and only keeps what was opened.
//
// Owner:      the guest's AwayFiles.
// Invariants: the filter lets a number through only while it is here, or is
//             about to be made stricter.
class FileTable {
 public:
  using State = FileState;
  // A duplicate of what the guest has; null: it could not be opened.
  using Opened = std::shared_ptr<const UniqueFd>;
  // Some of what is here.
  struct Some {
    enum class Kind : std::uint8_t { kNone, kFile, kWithPosition, kAll };
    Kind kind = Kind::kAll;
    int number = -1;  // kFile: one of its numbers
  };
  static constexpr Some kWithPosition{Some::Kind::kWithPosition, -1};
  static constexpr Some kNone{Some::Kind::kNone, -1};
  static constexpr Some kAll{Some::Kind::kAll, -1};
  static constexpr Some File(int number) { return {Some::Kind::kFile, number}; }

  // From now on the states of the first numbers are kept there, too.
  void ShowIn(std::span<State> shown);

  [[nodiscard]] State StateOf(int number) const;
  [[nodiscard]] bool IsHere(int number) const;
  [[nodiscard]] bool HasPosition(int number) const;
  [[nodiscard]] std::vector<int> NumbersOf(Some some) const;
  // Of each file that is here one number.
  [[nodiscard]] std::vector<int> Files() const;
  // Of one that is here; as it was opened, with the numbers of now.
  [[nodiscard]] const SharedFile& FileOf(int number) const {
    return entries_.at(number).here->file;
  }
  [[nodiscard]] const Opened& OpenedOf(int number) const {
    return entries_.at(number).here->opened;
  }
  // The guest's kernel has something under one of these numbers.
  [[nodiscard]] bool Has(int first, int last) const;

  // ---- what the guest's kernel has ----
  // It has this under the numbers of `file`.
  void Add(const SharedFile& file, Opened opened);
  // `copy` is another number of the same file.
  void Copy(int number, int copy);
  // Home's from now on. The guest keeps what it has there, unseen, until the
  // number is closed or used again.
  void Leave(int first, int last);
  // All that it keeps so is to be closed; which that is, once.
  void CloseLeft();
  std::vector<int> TakeToClose();
  // It has nothing there soon: `closer` is about to make the call. Returns
  // under which of them it had something. Unless that is to be closed for it.
  std::vector<int> Close(int first, int last, HostPid closer);
  void CloseInStop(std::span<const int> numbers);
  // It has gone on.
  void EndCloses(HostPid closer);
  [[nodiscard]] bool IsBeingClosed(int number) const;
  // Of a child with a table of its own, once nothing here has a position.
  [[nodiscard]] FileTable ForChild() const;

  // ---- the filter ----
  void LetThrough(std::span<const int> numbers);
  // Something else may be under these numbers soon. False, and the call that
  // does it must wait, while the kernel still uses one of them by itself.
  [[nodiscard]] bool MayChange(int first, int last);
  [[nodiscard]] bool MayChange(Some some);
  // Those that it must not any more; then it does not.
  std::vector<int> TakeStopped();
  // One more call that was not let through. Now and then how many there were,
  // on all files that are still here; else 0.
  std::uint64_t CountNotified(int number);

  // ---- writes to what is home's ----
  // kAsk: home is to be asked now, and this write waits. So does one now and
  // then, or home would fall far behind.
  enum class Write : std::uint8_t { kWait, kAsk, kPost };
  Write OnWrite(int number, std::uint64_t size);
  void CountWriteBehind(std::uint64_t size) { posted_ += size; }
  void OnMayPost(int number);
  void OnMustWait(int number);
  // Another file may be there soon, or this one may be another kind of file.
  void ForgetWrites(int first, int last);

 private:
  // What the guest's kernel has under a number that is home's.
  enum class Left : std::uint8_t { kNothing, kUnseen, kToClose };
  enum class Filter : std::uint8_t { kStops, kLetsThrough, kIsToStop };
  struct Here {
    SharedFile file;
    Opened opened;
    std::uint64_t notified = 0;
  };
  struct Entry {
    State state = State::kHomes;
    Left left = Left::kNothing;
    Filter filter = Filter::kStops;
    std::shared_ptr<Here> here{};
  };
  struct Closing {
    int first;
    int last;
    HostPid closer;
  };

  [[nodiscard]] std::vector<int> Between(int first, int last) const;
  bool StopFilter(std::span<const int> numbers);
  Entry& Clear(int number);
  Entry& Set(int number, State state);

  std::map<int, Entry> entries_;  // what has none is home's
  std::span<State> shown_;
  std::vector<Closing> closing_;
  std::size_t stops_ = 0;     // further filters
  std::uint64_t posted_ = 0;  // bytes, since a write has waited
};

}  // namespace ssi

#endif  // SSI_FILES_FILE_TABLE_H_
