// Remote side of a migrated process's file handling; HomeFiles is the home
// side. Holds the fd table, file mapper and fast path of one guest.
// Guest calls it on arrival, fork and departure and for frames from home;
// FileCalls calls it for the threads' system calls.
#ifndef SSI_FS_AWAY_REMOTE_FILES_H_
#define SSI_FS_AWAY_REMOTE_FILES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "base/loop.h"
#include "base/worker_threads.h"
#include "fs/away/file_mapper.h"
#include "fs/away/guest_interfaces.h"
#include "fs/away/shared_paths.h"
#include "fs/fast_path/deferred_opens.h"
#include "fs/fast_path/fast_path.h"
#include "fs/fast_path/write_ring.h"
#include "fs/file_table.h"
#include "fs/order/fences.h"
#include "fs/shared/shared_directories.h"
#include "process/image.h"
#include "supervisor/file_filter.h"

namespace ssi {

// Files that this node can open are installed in the guest under the process's
// own fds. File offsets travel with the migration image, and an offset is also
// sent to home before home needs it.
//
// Owner:   the guest.
// Threads: event loop thread only.
class RemoteFiles {
 public:
  // `directories` are the directories that this node shares with home.
  RemoteFiles(Loop& loop, GuestProcessInterface& guest,
              const SharedDirectories& directories);

  [[nodiscard]] FileTable& table() { return table_; }
  [[nodiscard]] SharedPaths& names() { return names_; }
  [[nodiscard]] FileMapper& mapper() { return mapper_; }
  [[nodiscard]] FastPath& fast_path() { return fast_path_; }
  [[nodiscard]] const FastPath& fast_path() const { return fast_path_; }
  [[nodiscard]] FastPathDirectories& fast_path_directories() {
    return fast_path_directories_;
  }
  [[nodiscard]] DeferredOpens& deferred() { return deferred_; }
  [[nodiscard]] WriteRing& ring() { return ring_; }
  [[nodiscard]] AccessOrder& order() { return order_; }
  [[nodiscard]] Fences& fences() { return fences_; }
  [[nodiscard]] const Fences& fences() const { return fences_; }
  [[nodiscard]] GuestProcessInterface& guest() { return guest_; }
  [[nodiscard]] const SharedDirectories& directories() const {
    return directories_;
  }

  // ---- arrival, in this order ----
  // Takes the image's files and the result of OpenAllLocally for them. Returns
  // the files to install in the local process, with null for those to skip.
  std::span<const FileTable::Opened> Arrive(
      std::vector<SharedFile> files, std::vector<FileTable::Opened> opened);
  // Makes all reads and writes go through the fast path or the supervisor.
  void LetNothingThrough() { max_let_through_ = 0; }
  // Whether the filter would let this local fd through after a new arrival.
  [[nodiscard]] bool WouldLetThrough(int fd) const;
  [[nodiscard]] std::vector<int> ToLetThrough() const;
  // Records the fds installed in the local process. Other files stay at home.
  void OnInstalled(const std::set<int>& placed);
  void OnStarted();

  // ---- fork ----
  struct Inherited {
    FileTable table;
    SharedPaths names;
    FastPath::Inherited fast_path;
    bool is_dfsa_suspended = false;
  };
  // Returns the files to hand back to home before a clone(2) with these flags.
  static std::optional<FileTable::Selection> FilesToReturnForClone(
      std::uint64_t flags);
  // Called just before home executes the clone.
  void BeforeClone(std::uint64_t flags);
  Inherited ForChild(std::uint64_t flags);
  void Inherit(Inherited inherited);

  // ---- departure ----
  // Called when the process is about to be frozen for migration.
  void OnFreezing();
  // Whether an exchange with home must finish before the process can leave.
  [[nodiscard]] bool IsBusy() const {
    return !leaving_.empty() || mapper_.Busy() || fences_.IsBusy();
  }
  // Returns the local files with their current offsets.
  [[nodiscard]] std::vector<SharedFile> Describe() const;
  // Sends the file offsets to home, which needs them for an execve.
  void SendOffsets();

  // ---- while the process runs ----
  static bool Takes(proto::FrameType type);
  Status OnFrame(const proto::FrameHeader& header,
                 std::span<const std::byte> payload);
  // Returns the file that home opened as this fd in the call just answered, if
  // home offered it for local use.
  std::optional<SharedFile> TakeOffer(std::int64_t fd);
  // Whether a shared file that home has offered can still be accepted.
  [[nodiscard]] bool MayUseDirectly(const SharedFile& file) const;
  // Records that the guest has `opened` under the fds of `file`.
  void Add(const SharedFile& file, FileTable::Opened opened);
  // Opens a cached file. Returns null on failure.
  FileTable::Opened OpenCached(const SharedFile& file);
  // Hands the cached files that have been invalidated back to home.
  void HandBackStale();
  // Returns the current offset of a local file.
  [[nodiscard]] Change PositionOf(int fd) const;
  // Hands the selected files back to home and replays all deferred opens there.
  // All threads are stopped first, because a read in progress in another thread
  // advances the offset when it completes. Calls `then` afterwards if the
  // waiting thread `asker` still exists.
  void Leave(FileTable::Selection some, HostPid asker,
             std::function<void()> then);
  // Called when a thread has stopped or is waiting in a notified call.
  void OnThreadQuiescent();

 private:
  struct Leaving {
    FileTable::Selection some;
    HostPid asker{};
    std::function<void()> then;
  };

  void OnWriteBehindAllowed(int fd, std::span<const std::byte> payload);
  void SuspendDfsa(bool suspends);
  void OnOpenDirectory(const wire::OpenDirectory& directory);
  void OnNames(std::uint64_t question, const wire::Names& names);

  GuestProcessInterface& guest_;
  const SharedDirectories& directories_;
  FileTable table_;
  SharedPaths names_;
  FileMapper mapper_;
  FastPath fast_path_;
  FastPathDirectories fast_path_directories_;
  DeferredOpens deferred_;
  AccessOrder order_;
  WriteRing ring_;
  Fences fences_;
  // The image's files; after OnInstalled, only those that stay at home.
  std::vector<SharedFile> arriving_;
  std::vector<FileTable::Opened> opened_;
  std::size_t max_let_through_ = supervisor::kMaxLetThrough;
  std::optional<SharedFile> offered_;
  std::vector<Leaving> leaving_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_REMOTE_FILES_H_
