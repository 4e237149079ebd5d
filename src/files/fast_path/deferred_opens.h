#ifndef SSI_FILES_FAST_PATH_DEFERRED_OPENS_H_
#define SSI_FILES_FAST_PATH_DEFERRED_OPENS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "files/away/ties.h"
#include "files/file_table.h"
#include "files/fast_path/fast_path_names.h"
#include "proto/session.pb.h"
#include "supervisor/file_use.h"

namespace ssi {

// What the gate has opened, and home has not heard of. Home hears of it before
// anything that could need it, and after some milliseconds; of what is closed
// by then, never.
//
// For that the gate has to know which numbers are free at home. Home says so
// with an open that it makes; from then on opens, copies and closes are
// followed here, and any other call that might give or take one ends it. All
// this only while the guest has one thread: another could be given the same
// number.
//
// Only files in static folders are opened so. If one is removed all the same,
// its descriptor fails with EBADF; it never comes to mean another file.
//
// Owner:   the guest's AwayFiles.
// Threads: the loop's.
class DeferredOpens {
 public:
  struct Hooks {
    // All threads are to stand still for Tell.
    std::function<void()> is_due;
    std::function<void()> told;
  };
  DeferredOpens(Loop& loop, FileHolder& guest, FileTable& table,
              const FastPathNames& names, Hooks hooks)
      : guest_(guest),
        table_(table),
        names_(names),
        hooks_(std::move(hooks)),
        timer_(loop) {}

  void OnOpen(fast_path::Page& page) { page_ = &page; }

  // ---- numbers ----
  // Before an open goes home.
  void BeforeOpen();
  void Learn(const wire::TakenNumbers& numbers);
  // Something else may be under these soon.
  void Forget(int first, int last);
  // Home has made this call.
  void OnMade(const Notification& call, const supervisor::FileCall& does,
              std::int64_t result);
  void Doubt();
  // Home has said so, and the process has made no call since that could take
  // one.
  [[nodiscard]] bool HoldsNoLocks() const {
    return numbers_ == Numbers::kKnown;
  }

  // ---- files ----
  [[nodiscard]] bool IsFile(int number) const;
  // There may be some: now, or by the time that all threads stand still.
  [[nodiscard]] bool MayBeAny() const {
    return page_ != nullptr && has_opened_;
  }
  [[nodiscard]] bool Any() const;
  struct Found {
    FileTable::Opened opened;
    SharedFile file;
  };
  // While no thread runs.
  [[nodiscard]] std::optional<Found> Find(int number) const;
  void Tell();
  [[nodiscard]] bool IsTelling() const { return !telling_.empty(); }
  void OnTold(const wire::OpenedThere& failed);

 private:
  enum class Numbers : std::uint8_t { kUnknown, kAsked, kRefused, kKnown };
  // How home is asked to open it.
  enum class Try : std::uint8_t { kByName, kByNewName, kNothing };
  struct Telling {
    Found found;
    bool is_directory = false;
    Try how = Try::kByName;
  };
  void Allow();
  void OnTick(std::uint32_t opened);
  void Send();
  void Take(int number, const Telling& told);
  void TryAgain();

  FileHolder& guest_;
  FileTable& table_;
  const FastPathNames& names_;
  Hooks hooks_;
  fast_path::Page* page_ = nullptr;
  Numbers numbers_ = Numbers::kUnknown;
  std::uint32_t below_ = 0;  // its limit
  int patience_ = 0;         // ticks that have found some
  bool has_opened_ = false;  // or was allowed to
  std::map<int, Telling> telling_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_FILES_FAST_PATH_DEFERRED_OPENS_H_
