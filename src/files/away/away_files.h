#ifndef SSI_FILES_AWAY_AWAY_FILES_H_
#define SSI_FILES_AWAY_AWAY_FILES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "base/worker_threads.h"
#include "base/loop.h"
#include "files/away/leased_files.h"
#include "files/away/file_mapper.h"
#include "files/away/shared_names.h"
#include "files/away/ties.h"
#include "files/file_table.h"
#include "files/fast_path/fast_path.h"
#include "files/fast_path/deferred_opens.h"
#include "files/fast_path/write_ring.h"
#include "fs/shared_directories.h"
#include "process/image.h"
#include "supervisor/file_filter.h"

namespace ssi {

// The files of one guest: what becomes of them when it comes, forks and leaves,
// and what home says of them. The other half is HomeFiles; what its threads do
// with them is FileCalls.
//
// What this node can open is put into the guest under the process's own
// numbers. The positions travel with an image; home is told one before it needs
// it.
//
// Owner:   the guest.
// Threads: the loop's.
class AwayFiles {
 public:
  // `directories`: that this node sees as home does.
  AwayFiles(Loop& loop, FileHolder& guest, const SharedDirectories& directories);

  [[nodiscard]] FileTable& table() { return table_; }
  [[nodiscard]] SharedNames& names() { return names_; }
  [[nodiscard]] FileMapper& mapper() { return mapper_; }
  [[nodiscard]] FastPath& fast_path() { return fast_path_; }
  [[nodiscard]] const FastPath& fast_path() const { return fast_path_; }
  [[nodiscard]] FastPathNames& fast_path_names() { return fast_path_names_; }
  [[nodiscard]] DeferredOpens& deferred() { return deferred_; }
  [[nodiscard]] WriteRing& ring() { return ring_; }
  [[nodiscard]] FileHolder& guest() { return guest_; }
  [[nodiscard]] const SharedDirectories& directories() const { return directories_; }

  // ---- arrival, in this order ----
  // Those of an image, and what OpenAllHere made of them. Returns what the body
  // is to have, null where that is nothing.
  std::span<const FileTable::Opened> Arrive(
      std::vector<SharedFile> files, std::vector<FileTable::Opened> opened);
  // All reads and writes are to be seen, by the gate or here.
  void LetNothingThrough() { most_let_through_ = 0; }
  [[nodiscard]] bool LetsThrough() const { return most_let_through_ != 0; }
  [[nodiscard]] std::vector<int> ToLetThrough() const;
  // The body has these numbers. The other files are home's.
  void OnPlaced(const std::set<int>& placed);
  void OnStarted();

  // ---- birth ----
  struct Inherited {
    FileTable table;
    SharedNames names;
    FastPath::Inherited fast_path;
  };
  // What has to be home's before a clone(2) with these flags.
  static std::optional<FileTable::Some> InTheWayOf(std::uint64_t flags);
  // Just before home makes it.
  void BeforeClone(std::uint64_t flags);
  Inherited ForChild(std::uint64_t flags);
  void Inherit(Inherited inherited);

  // ---- departure ----
  // It is about to stop for that.
  void OnFreezing();
  // Home has yet to hear, or to say, what must be before it leaves.
  [[nodiscard]] bool IsBusy() const {
    return !leaving_.empty() || mapper_.Busy();
  }
  // With their positions of now.
  [[nodiscard]] std::vector<SharedFile> Describe() const;
  // Before home uses them: it executes a program.
  void TellPositions();
  // It was about to leave, and stays.
  void OnResumed();

  // ---- while it computes ----
  static bool Takes(proto::FrameType type);
  Status OnFrame(const proto::FrameHeader& header,
                 std::span<const std::byte> payload);
  // What home has opened under this number for the call that it has just
  // answered, if that can be here.
  std::optional<SharedFile> TakeOffer(std::int64_t number);
  // Of one that home lends; null where that fails.
  FileTable::Opened OpenLeased(const SharedFile& file);
  // Of one that is here.
  [[nodiscard]] Change PositionOf(int number) const;
  // They are home's from now on, and home has heard of all that is untold. A
  // read that another thread has begun moves the position when it ends, so all
  // stand still first; `then` comes if the thread `asker`, which waits, is
  // still there.
  void Leave(FileTable::Some some, HostPid asker, std::function<void()> then);
  // A thread has stopped, or waits in a call.
  void OnThreadStill();

 private:
  struct Leaving {
    FileTable::Some some;
    HostPid asker{};
    std::function<void()> then;
  };

  void OnOpenDirectory(const wire::OpenDirectory& directory);
  void OnNames(std::uint64_t question, const wire::Names& names);
  void GiveBack(std::uint32_t lease);

  FileHolder& guest_;
  const SharedDirectories& directories_;
  FileTable table_;
  SharedNames names_;
  LeasedFiles leased_;
  FileMapper mapper_;
  FastPath fast_path_;
  FastPathNames fast_path_names_;
  DeferredOpens deferred_;
  WriteRing ring_;
  // Of the image; from OnPlaced on those that are home's.
  std::vector<SharedFile> arriving_;
  std::vector<FileTable::Opened> opened_;
  std::size_t most_let_through_ = supervisor::kMostLetThrough;
  std::optional<SharedFile> offered_;
  std::vector<Leaving> leaving_;
  std::vector<std::uint32_t> give_back_;  // if it stays
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_AWAY_FILES_H_
