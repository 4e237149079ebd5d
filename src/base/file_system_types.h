// The table of file system types: how machines share them, and what ssi may
// assume about them. File routes, pre-copy and checkpoints all consult it.
#ifndef SSI_BASE_FILE_SYSTEM_TYPES_H_
#define SSI_BASE_FILE_SYSTEM_TYPES_H_

#include <sys/statfs.h>

#include <cstdint>
#include <string_view>

namespace ssi {

struct FileSystemType {
  enum class Sharing : std::uint8_t {
    kLocal,     // only one kernel uses it
    kCoherent,  // each client sees the others' changes at once
    kCached,    // a client may see them seconds later
    kUnknown,
  };
  enum Trait : std::uint8_t {
    // inotify(7) reports each write, and a kernel lease detects each writer.
    kReportsChanges = 1 << 0,
    // A write normally just copies the bytes into memory.
    kBuffersWrites = 1 << 1,
    // Without O_DIRECT, a read never pins the caller's pages.
    kCopiesReads = 1 << 2,
    // One kernel holds all mapped pages, or a page is on one node at a time.
    kCoherentMappings = 1 << 3,
    // Appends from two clients can overwrite each other.
    kAppendsRace = 1 << 4,
    // A client reads from its page cache until the attributes change (nfs(5)).
    kCloseToOpen = 1 << 5,
  };

  std::string_view name;    // in mountinfo
  std::uint32_t magic = 0;  // from statfs(2)
  Sharing sharing = Sharing::kUnknown;
  unsigned traits = 0;

  [[nodiscard]] bool Has(Trait trait) const { return (traits & trait) != 0; }
  [[nodiscard]] bool IsCluster() const { return sharing == Sharing::kCoherent; }
  // Whether another node's changes may take seconds to become visible.
  [[nodiscard]] bool IsWeaklyCoherent() const {
    return sharing == Sharing::kCached || sharing == Sharing::kUnknown;
  }
};

// A type that the table lacks has no name and no traits.
FileSystemType FindFileSystemType(std::string_view name);
FileSystemType FindFileSystemType(const struct statfs& system);
// May block on a file server.
FileSystemType FileSystemTypeOf(int fd);

}  // namespace ssi

#endif  // SSI_BASE_FILE_SYSTEM_TYPES_H_
