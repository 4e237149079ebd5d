#ifndef SSI_CHECKPOINT_FILES_OTHER_WRITERS_H_
#define SSI_CHECKPOINT_FILES_OTHER_WRITERS_H_

#include <map>
#include <string>

#include "base/ids.h"

namespace ssi::checkpoint {

// What processes outside of a job write to, by its name: it is not the job's,
// even if it lies in its folders, and is not put back with it. `ssirun CMD |
// cat >out` would go on writing where `out` has been cut off.
//
// Owner:   the relay, which sees them. The job does not.
// Threads: one.
// Errors:  those of other users are not seen, nor who has opened and closed a
//          file between two looks.
class OtherWriters {
 public:
  // Adds what they have open now: files, also as memory, named pipes and
  // sockets, and the folders that they work in. `job`: a process in its
  // namespaces; 0: it is not here. It may be on another node of this machine
  // then, or end there: it is known by `temporary`, its TMPDIR.
  void Look(const std::string& temporary, HostPid job = {});

  [[nodiscard]] bool Have(const std::string& path) const;
  // The same without who has started this process and waits for it, as a shell
  // does that has the same standard output.
  [[nodiscard]] bool HaveBesidesCallers(const std::string& path) const;

 private:
  void LookAtProcess(HostPid process, bool is_caller);
  void Add(std::string name, bool is_caller);

  std::map<std::string, bool> names_;  // whether only callers have it
};

// Whether other processes than these have `path` open: this one, who has
// started it and waits, and its job. Takes no longer than a job may stand
// still.
bool IsOpenElsewhere(const std::string& path);

// Whether a script that has started this process has `path` open, and so may
// write to it before and after. A wrapper such as timeout(1) is no script.
bool IsOpenInScript(const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OTHER_WRITERS_H_
