#ifndef SSI_FILES_FAST_PATH_FAST_PATH_NAMES_H_
#define SSI_FILES_FAST_PATH_FAST_PATH_NAMES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <span>

#include "base/worker_threads.h"
#include "files/away/shared_names.h"
#include "files/away/ties.h"
#include "files/fast_path/shared_page.h"
#include "fs/enclosure.h"

namespace ssi {

// What the gate needs to use names: the shared folders, the working folder and
// those that the program has open, all in an enclosure. It is given what
// SharedNames knows, while its calls are notified for the lack of it.
//
// Owner:   the guest's AwayFiles.
// Threads: the loop's.
class FastPathNames {
 public:
  FastPathNames(Loop& loop, FileHolder& guest, const SharedDirectories& directories,
            const SharedNames& names)
      : guest_(guest), directories_(directories), names_(names), workers_(loop) {}

  void OnOpen(fast_path::Page& page) { page_ = &page; }
  // Null until the gate has used names.
  [[nodiscard]] const std::shared_ptr<const Enclosure>& enclosure() const {
    return enclosure_;
  }
  [[nodiscard]] bool AreInPlace() const {
    return state_ == State::kGiven && names_.AreKnown();
  }

  // `thread` waits in a call on a name that may begin at `directory`.
  void Furnish(FileCaller& thread, int directory);
  // After each change of SharedNames but Learn.
  void Follow();
  // The guest's kernel has closed the runtime's descriptors.
  void OnLost();
  // This call has succeeded, and its thread has yet to go on.
  void OnLooked(const Notification& call);

 private:
  enum class State : std::uint8_t { kUnasked, kMaking, kMade, kGiven, kNone };
  struct Twin {
    std::weak_ptr<const UniqueFd> of;
    std::shared_ptr<const UniqueFd> opened;  // null: not yet, or never
  };
  void Enclose();
  bool GiveRoots(FileCaller& thread);
  bool Give(FileCaller& thread, int directory, int at);

  FileHolder& guest_;
  const SharedDirectories& directories_;
  const SharedNames& names_;
  fast_path::Page* page_ = nullptr;
  State state_ = State::kUnasked;
  std::shared_ptr<const Enclosure> enclosure_;
  std::uint32_t roots_ = 0;  // that it was given
  std::map<int, Twin> twins_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FILES_FAST_PATH_FAST_PATH_NAMES_H_
