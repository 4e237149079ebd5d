#ifndef SSI_REMOTE_SHARED_FILES_H_
#define SSI_REMOTE_SHARED_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/unique_fd.h"
#include "fs/shared_folders.h"
#include "process/image.h"

namespace ssi {

// The open files of a guest that this node sees as home does, or that home
// lends it (borrowed_files.h). The guest has them under its own numbers, and
// the kernel here makes its calls on their data. Home has each open, too, and
// makes all other calls; the position is here.
//
// The guest supervisor opens such a file by name (fs/shared_folders.h) and puts
// it into the body's table. Numbers that have one when the filter is made pass
// it for reads, writes and seeks (supervisor/file_filter.h); on one that is
// opened later the kernel makes the notified call, and after many of them the
// process goes home and back for a new filter. Before such a number can come to
// mean something else, or the file gets a second holder, a further filter stops
// those calls again, and home is told the position (away_files.cc,
// guest_files.cc).
//
// The positions of all travel with an image (SharedFile in process/image.h);
// deputy/shared_files.h finds which files of a process can be so.
//
// Owner:   the guest.
// Threads: the loop's. What may wait for a file server (Open, OpenAll) any.
class SharedFiles {
 public:
  // A duplicate of what the guest has; null: it could not be opened.
  using Opened = std::shared_ptr<const UniqueFd>;
  static Opened Open(const SharedFolders& folders, const SharedFile& file);
  static std::vector<Opened> OpenAll(const SharedFolders& folders,
                                     std::span<const SharedFile> files);

  // The guest has it under the numbers of `file`.
  void Add(const SharedFile& file, Opened opened);
  // `copy` is another number of the same file.
  void Copy(int number, int copy);
  // Home's from now on. What the guest has under the number is closed with it.
  void Leave(int number);
  // Those of these numbers that are here.
  void LeaveHere(int first, int last);
  // All numbers of the file that is here under this one.
  [[nodiscard]] std::vector<int> NumbersOf(int number) const;
  // The guest has nothing there any more; it was home's already.
  void Drop(int number) { left_.erase(number); }
  void SetLeft(std::set<int> numbers) { left_ = std::move(numbers); }
  [[nodiscard]] const std::set<int>& left() const { return left_; }
  // What is home's is to be open there alone: the numbers under which the guest
  // has it are to be closed, unseen.
  void CloseLeft() { to_close_ = left_; }
  std::set<int> TakeToClose();
  // The guest has nothing there any more, or soon: `closer` is about to make
  // the call.
  void Close(int first, int last, HostPid closer);
  // That thread has gone on.
  void EndCloses(HostPid closer);

  // ---- what the filter lets through ----
  // The kernel makes calls on data by itself under these numbers, of those that
  // were there when the filter was made.
  void SetLetThrough(std::span<const int> numbers) {
    let_through_.insert(numbers.begin(), numbers.end());
  }
  // One more that it did not. Now and then how many there were, on all files
  // that are still open; else 0.
  std::uint64_t CountNotified(int number);
  // Something else may be under these numbers soon. False, and the call that
  // does it must wait, while the kernel still uses one of them by itself.
  [[nodiscard]] bool MayChange(int first, int last);
  // Those that it must not any more; then it does not.
  std::vector<int> TakeStopped();

  // Calls on its data are made here.
  [[nodiscard]] bool IsHere(int number) const { return here_.contains(number); }
  [[nodiscard]] const UniqueFd& Find(int number) const {
    return *here_.at(number)->opened;
  }
  [[nodiscard]] Opened Share(int number) const {
    return here_.at(number)->opened;
  }
  // As it was opened.
  [[nodiscard]] const std::string& PathOf(int number) const {
    return here_.at(number)->file.path;
  }
  [[nodiscard]] bool IsLent(int number) const {
    return IsHere(number) && here_.at(number)->file.lent != 0;
  }
  [[nodiscard]] bool IsAwaited(int number) const {
    return here_.at(number)->file.awaited;
  }
  [[nodiscard]] bool AnyHere() const { return !here_.empty(); }
  // The guest has something under one of these numbers.
  [[nodiscard]] bool Has(int first, int last) const;
  // Another file may get this number: nobody is about to close that.
  [[nodiscard]] bool IsFree(HostPid guest, int number) const;

  // With their positions of now.
  [[nodiscard]] std::vector<SharedFile> Describe() const;
  // Those with whose positions others go on when the guest has ended.
  [[nodiscard]] std::vector<SharedFile> DescribeAwaited() const;
  // One number of each.
  [[nodiscard]] std::vector<int> Numbers() const;
  // Where one stands, at any time.
  [[nodiscard]] std::int64_t PositionOf(int number) const;

  // Home has opened this one for the call whose reply comes next.
  void Offer(SharedFile file) { offered_ = std::move(file); }
  std::optional<SharedFile> TakeOffer(std::int64_t number);
  // Home has one back that it has lent: the numbers that are to be left now.
  std::vector<int> TakeBack(std::uint32_t lent);

 private:
  struct Here {
    SharedFile file;
    Opened opened;
    std::uint64_t notified = 0;
  };
  struct Closing {
    int first;
    int last;
    HostPid closer;
  };
  void Forget(int number);
  [[nodiscard]] SharedFile DescribeOne(int number) const;

  std::map<int, std::shared_ptr<Here>> here_;
  std::set<int> left_;
  std::set<int> let_through_;
  std::set<int> to_stop_;
  std::set<int> to_close_;
  std::size_t changes_ = 0;  // for which some had to be stopped
  std::vector<Closing> closing_;
  std::optional<SharedFile> offered_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_SHARED_FILES_H_
