// Tracks files that the fast path has opened locally but that are not yet open
// at home, and replays those opens there. Inspects the guest's fds with
// pidfd_getfd(2) and /proc/PID/fdinfo. Driven by RemoteFiles and FileCalls.
#ifndef SSI_FS_FAST_PATH_DEFERRED_OPENS_H_
#define SSI_FS_FAST_PATH_DEFERRED_OPENS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "fs/away/guest_interfaces.h"
#include "fs/fast_path/fast_path_directories.h"
#include "fs/file_table.h"
#include "fs/shared/parked_file.h"
#include "proto/session.pb.h"
#include "supervisor/file_use.h"

namespace ssi {

// An open is replayed before any call that could depend on it, or after some
// milliseconds. Home never learns of a file that was closed by then.
//
// The fast path must therefore know which fds are free at home. Home reports
// them along with an open that it executes. From then on this class tracks
// open, dup and close; any other call that might allocate or free an fd ends
// the tracking. The guest must be single-threaded, since another thread could
// be given the same fd.
//
// Two kinds of files are opened this way. If one in a static directory is
// removed anyway, its fd fails with EBADF; it never refers to another file. One
// of this node's own under `ssictl mount` needs no name (ParkedFile).
//
// Owner:   the guest's RemoteFiles.
// Threads: event loop thread only.
class DeferredOpens {
 public:
  struct Hooks {
    // Asks the owner to stop all threads and call Tell().
    std::function<void()> is_due;
    std::function<void()> told;
  };
  DeferredOpens(Loop& loop, GuestProcessInterface& guest, FileTable& table,
                const FastPathDirectories& names, Hooks hooks)
      : loop_(loop),
        guest_(guest),
        table_(table),
        names_(names),
        hooks_(std::move(hooks)),
        timer_(loop) {}

  void OnOpen(fast_path::Page& page) { page_ = &page; }

  // ---- fd allocation ----
  // Called before an open is forwarded to home.
  void BeforeOpen();
  void Learn(const wire::TakenNumbers& used_fds);
  // Called when these fds may soon refer to other files.
  void Forget(int first, int last);
  // Called after home has executed `call`.
  void OnMade(const Notification& call, const supervisor::FileCall& does,
              std::int64_t result);
  void InvalidateFds();
  // Called when the table has a new directory, after OnMade.
  void OnDirectory(int fd);
  // True if home reported no file locks, and the process has made no call since
  // that could take one.
  [[nodiscard]] bool HoldsNoLocks() const {
    return used_fds_state_ == UsedFdsState::kKnown;
  }

  // ---- files ----
  // Area::kNone unless the fd is that of a deferred open.
  [[nodiscard]] Area AreaOf(int fd) const;
  [[nodiscard]] bool Has(int fd) const { return AreaOf(fd) != Area::kNone; }
  [[nodiscard]] bool IsFile(int fd) const;
  // Whether deferred opens may exist now or by the time all threads are
  // stopped.
  [[nodiscard]] bool MayBeAny() const {
    return page_ != nullptr && has_opened_;
  }
  [[nodiscard]] bool Any() const;
  struct Found {
    FileTable::Opened opened;
    SharedFile file;
    const SharedDirectory* directory = nullptr;
  };
  // These two require that no thread is running.
  [[nodiscard]] std::optional<Found> Find(int fd) const;
  void Tell();
  [[nodiscard]] bool IsReplaying() const { return !replaying_.empty(); }
  void OnReplayed(const wire::OpenedThere& failed);

 private:
  enum class UsedFdsState : std::uint8_t { kUnknown, kAsked, kRefused, kKnown };
  // How home is asked to open the file. kNothing only occupies the fd.
  enum class Try : std::uint8_t { kByPath, kByNewPath, kByToken, kNothing };
  struct PendingOpen {
    Found found;
    bool is_directory = false;
    std::optional<int> copy_of{};  // a lower fd with the same description
    Try how = Try::kByPath;
    std::unique_ptr<ParkedFile> parked{};  // for kByToken
  };
  void Allow();
  void OnTick(std::uint32_t opened);
  [[nodiscard]] std::optional<Found> Inspect(int fd) const;
  [[nodiscard]] std::optional<int> OriginalOf(int fd) const;
  void Send();
  void Take(int fd, const PendingOpen& told);
  void ChooseNextTry(int fd, PendingOpen& one);

  Loop& loop_;
  GuestProcessInterface& guest_;
  FileTable& table_;
  const FastPathDirectories& names_;
  Hooks hooks_;
  fast_path::Page* page_ = nullptr;
  UsedFdsState used_fds_state_ = UsedFdsState::kUnknown;
  std::uint32_t below_ = 0;  // the process's fd limit
  int busy_ticks_ = 0;       // consecutive ticks that found deferred opens
  bool has_opened_ = false;  // deferred opens were enabled at some point
  std::map<int, PendingOpen> replaying_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_FS_FAST_PATH_DEFERRED_OPENS_H_
