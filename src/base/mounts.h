// Parses the mount table (proc_pid_mountinfo(5)).
#ifndef SSI_BASE_MOUNTS_H_
#define SSI_BASE_MOUNTS_H_

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi {

struct MountedFileSystem {
  std::string type;       // "nfs4"
  std::string source;     // "server:/home"
  std::string point{};    // where it is mounted: "/home"
  std::string device{};   // "0:53"
  std::string options{};  // of the file system: "rw,vers=4.2"
  std::string root{};     // the directory of the file system that it shows
};
// By mount id, which statx(2) reports too.
using Mounts = std::map<std::uint64_t, MountedFileSystem>;

Mounts ParseMounts(std::string_view mountinfo);
// Never blocks on a file server.
Result<Mounts> ReadMounts();

// statx(2) with STATX_MNT_ID, which RHEL 8 has only in /proc. Sets errno if it
// fails.
bool StatWithMount(int directory, const char* path, int flags, unsigned mask,
                   struct statx& info);

// Whether `source` names a server that is the same for every node, so that
// equal sources mean the same file system.
bool NamesServer(std::string_view source);
}  // namespace ssi

#endif  // SSI_BASE_MOUNTS_H_
