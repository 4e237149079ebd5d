// File descriptor table of a remote process, as the guest supervisor sees it.
// Records for each fd whether its I/O runs on this node or at home, and whether
// the seccomp filter lets it through. RemoteFiles and FileCalls update it.
#ifndef SSI_FS_FILE_TABLE_H_
#define SSI_FS_FILE_TABLE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/ids.h"
#include "base/unique_fd.h"
#include "fs/file_state.h"
#include "process/image.h"

namespace ssi {

// Home has every fd open and allocates the fd numbers. The state says which
// node executes an fd's reads and writes.
//
//               first write            home allows it
//     kHomes ───────────────> kWaits <────────────────> kWriteBehind
//      │   ^
//  Add │   │ Leave, Close
//      v   │
//     kShared, kCached, kDevice: local, open in the guest, which has the offset
//
// Fds that are local when the filter is built pass it
// (supervisor/file_filter.h). Before such an fd can refer to another file, an
// additional filter traps its calls again.
//
// The class makes no system calls; it only holds files that others opened.
//
// Owner:      the guest's RemoteFiles.
// Invariants: the filter lets an fd through only while the fd is local or the
//             filter is about to be tightened.
class FileTable {
 public:
  using State = FileState;
  // A duplicate of the guest's fd; null if the file could not be opened.
  using Opened = std::shared_ptr<const UniqueFd>;
  // Selects a subset of the local files.
  struct Selection {
    enum class Kind : std::uint8_t { kNone, kFile, kWithPosition, kAll };
    Kind kind = Kind::kAll;
    int fd = -1;  // for kFile: any fd of the file
  };
  static constexpr Selection kWithPosition{Selection::Kind::kWithPosition, -1};
  static constexpr Selection kNone{Selection::Kind::kNone, -1};
  static constexpr Selection kAll{Selection::Kind::kAll, -1};
  static constexpr Selection File(int fd) {
    return {Selection::Kind::kFile, fd};
  }

  // Mirrors the states of the lowest fds into `shown` from now on, and the
  // areas of the local ones into `areas`.
  void MirrorTo(std::span<State> shown, std::span<Area> areas = {});

  [[nodiscard]] State StateOf(int fd) const;
  [[nodiscard]] bool IsHere(int fd) const;
  [[nodiscard]] bool HasPosition(int fd) const;
  [[nodiscard]] Area AreaOf(int fd) const;
  [[nodiscard]] bool IsStatic(int fd) const {
    return AreaOf(fd) == Area::kStatic;
  }
  [[nodiscard]] bool IsDirectory(int fd) const;
  // Whether any local file is shared and not static.
  [[nodiscard]] bool HasChannel() const;
  [[nodiscard]] std::vector<int> FdsOf(Selection some) const;
  // Returns one fd for each local file.
  [[nodiscard]] std::vector<int> Files() const;
  // Returns a local file as it was opened, but with its current fds.
  [[nodiscard]] const SharedFile& FileOf(int fd) const {
    return entries_.at(fd).here->file;
  }
  [[nodiscard]] const Opened& OpenedOf(int fd) const {
    return entries_.at(fd).here->opened;
  }
  // Whether any fd in this range is open in the guest's kernel.
  [[nodiscard]] bool Has(int first, int last) const;

  // ---- fds open in the guest's kernel ----
  // Records that the guest has `opened` under the fds of `file`.
  enum class Type : std::uint8_t { kFile, kDirectory };
  void Add(const SharedFile& file, Opened opened, Area area = Area::kChannel,
           Type type = Type::kFile);
  // Records that home has executed F_SETFL with `flags`.
  void SetStatusFlags(int fd, int flags);
  // The FD_CLOEXEC of a local fd at home, if it is known.
  [[nodiscard]] std::optional<bool> CloseOnExec(int fd) const;
  void SetCloseOnExec(int first, int last, std::optional<bool> closes);
  // Records that `copy` is a duplicate of `fd`.
  void Copy(int fd, int copy);
  // Hands these fds back to home. They stay open in the guest, hidden from the
  // program, until they are closed or reused.
  void Leave(int first, int last);
  // Marks all hidden fds for closing. TakeToClose returns each of them once.
  void CloseHidden();
  std::vector<int> TakeToClose();
  // Records that the thread `closer` is about to close this range, and returns
  // the fds in it that were open in the guest. If the thread cannot make the
  // call, CloseInStop has them closed at the next ptrace stop.
  std::vector<int> Close(int first, int last, HostPid closer);
  void CloseInStop(std::span<const int> fds);
  // Records that `closer` has finished its close call.
  void EndCloses(HostPid closer);
  [[nodiscard]] bool IsBeingClosed(int fd) const;
  // Returns the table for a child with its own fd table. Files with an offset
  // must have been handed back to home.
  [[nodiscard]] FileTable ForChild() const;

  // ---- the filter ----
  void LetThrough(std::span<const int> fds);
  // Announces that these fds may soon refer to other files. Returns false while
  // the filter still lets one of them through; the call must then wait.
  [[nodiscard]] bool MayChange(int first, int last);
  [[nodiscard]] bool MayChange(Selection some);
  [[nodiscard]] bool StopFilter(std::span<const int> fds);
  // Whether the filter once let the fd through, and no longer does.
  [[nodiscard]] bool IsTraced(int fd) const;
  // Returns the fds that the filter must start to trap, and marks them trapped.
  std::vector<int> TakeStopped();
  // Counts a notified call on a local file. Periodically returns the total for
  // all files that are still local, otherwise 0.
  std::uint64_t CountNotified(int fd);

  // ---- writes to home files ----
  // kAsk: request write-behind from home now; this write is synchronous. So is
  // an occasional later write, or home would fall far behind.
  enum class Write : std::uint8_t { kWait, kAsk, kPost };
  Write OnWrite(int fd, std::uint64_t size);
  void CountWriteBehind(std::uint64_t size) { write_behind_bytes_ += size; }
  // `inode` is 0 if no shared directory can contain the file. A file never has
  // both write-behind and a local fd, which would not show those writes.
  void OnWriteBehindAllowed(int fd, std::uint64_t inode = 0);
  [[nodiscard]] bool WritesBehindTo(std::uint64_t inode) const;
  void OnWriteBehindDenied(int fd);
  // Resets the write-behind state because the files or their flags may change.
  void ForgetWrites(int first, int last);

 private:
  // Whether an fd that was handed back to home is still open in the guest.
  enum class Left : std::uint8_t { kNothing, kUnseen, kToClose };
  enum class Filter : std::uint8_t {
    kStops,
    kLetsThrough,
    kStopPending,
    kTraces
  };
  struct Here {
    SharedFile file;
    Opened opened;
    Area area = Area::kChannel;
    Type type = Type::kFile;
    std::uint64_t notified = 0;
  };
  struct Entry {
    State state = State::kHomes;
    Left left = Left::kNothing;
    Filter filter = Filter::kStops;
    std::shared_ptr<Here> here{};
    std::uint64_t inode = 0;  // for kWriteBehind
    std::optional<bool> close_on_exec{};
  };
  struct Closing {
    int first;
    int last;
    HostPid closer;
  };

  [[nodiscard]] std::vector<int> Between(int first, int last) const;
  Entry& Clear(int fd);
  Entry& Set(int fd, State state);

  std::map<int, Entry> entries_;  // fds without an entry are at home
  std::span<State> shown_;
  std::span<Area> shown_areas_;
  std::vector<Closing> closing_;
  std::size_t stops_ = 0;  // number of additional filters
  std::uint64_t write_behind_bytes_ =
      0;  // bytes since the last synchronous write
};

}  // namespace ssi

#endif  // SSI_FS_FILE_TABLE_H_
