// Scans /proc for files that processes outside a job have open. The relay uses
// it to avoid truncating or rolling back files that the job does not own.
#ifndef SSI_CHECKPOINT_FILES_OTHER_WRITERS_H_
#define SSI_CHECKPOINT_FILES_OTHER_WRITERS_H_

#include <map>
#include <string>

#include "base/ids.h"

namespace ssi::checkpoint {

// The paths that processes outside the job write to. They are not rolled back
// even if they are in the job's directories: in `ssirun CMD | cat >out`, cat
// would keep writing past the end of the truncated file.
//
// Owner:   the relay; these processes are invisible from inside the job.
// Threads: one.
// Errors:  misses other users' processes, and files that are opened and closed
//          between two scans.
class OtherWriters {
 public:
  // Adds the files, shared mappings, FIFOs, sockets and working directories
  // that those processes currently use. `job` is a process in the job's
  // namespaces, or 0 if the job is not on this node. It may then be running or
  // exiting on another node of this machine, and is recognized by its TMPDIR,
  // `temporary`.
  void Look(const std::string& temporary, HostPid job = {});

  [[nodiscard]] bool AnyWritesTo(const std::string& path) const;
  // Like AnyWritesTo(), but ignores this process and its ancestors, such as a
  // waiting shell with the same stdout.
  [[nodiscard]] bool NonAncestorsWriteTo(const std::string& path) const;

 private:
  void ScanProcess(HostPid process, bool is_caller);
  void Add(std::string name, bool is_caller);

  std::map<std::string, bool> names_;  // true: only we or ancestors use it
};

// Whether `path` is open in any process other than this one, its waiting
// ancestors and its job. Fast enough to call while the job is stopped.
bool IsOpenElsewhere(const std::string& path);

// Returns the path of a named pipe that both the job below this process and
// another process have open, or "".
std::string FindSharedNamedPipe();

// Whether a script that started this process has `path` open, and so may write
// to it before and after. A wrapper such as timeout(1) does not count.
bool IsOpenInScript(const std::string& path);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_OTHER_WRITERS_H_
