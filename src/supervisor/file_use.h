// Classifies system calls by their effect on files; a column of the call table.
// Used by the seccomp filter, both sides of src/fs, `ssirun --explain` and
// the generated documentation.
#ifndef SSI_SUPERVISOR_FILE_USE_H_
#define SSI_SUPERVISOR_FILE_USE_H_

#include <cstdint>
#include <string_view>

#include "supervisor/arg.h"

namespace ssi::supervisor {

enum class FileUse : std::uint8_t {
  kNone,    // takes no fd and no path
  kAtHome,  // runs at home, wherever the data and offset are

  // Calls on an fd's data, executed on the node that has the data.
  kReads,
  kWrites,
  kSeeks,
  kSyncs,
  kAdvises,

  // Calls on a path or on an open file's metadata, executed on a node that sees
  // the file.
  kLooks,
  kChanges,
  kResizes,

  kLists,     // reads a directory
  kMoves,     // copies data between two fds
  kMaps,      // maps a file into memory
  kControls,  // runs a command that may depend on the file offset
  kOpens,     // opens a path
  kCloses,
  kCopies,         // duplicates an fd
  kTakes,          // duplicates an fd of any process, possibly the caller
  kPasses,         // may send fds to other processes
  kReceives,       // may receive fds from other processes
  kLimits,         // may limit the file size
  kSetsPathState,  // affects path calls: working directory, umask, credentials
  kWatches,        // watches paths for changes

  // Not used in rows; FileCallOf derives these from an fcntl command.
  kSetsFlags,
  kLeases,
};

constexpr bool IsDataCall(FileUse use) {
  return FileUse::kReads <= use && use <= FileUse::kAdvises;
}
constexpr bool IsPathCall(FileUse use) {
  return FileUse::kLooks <= use && use <= FileUse::kResizes;
}
std::string_view NameOf(FileUse use);

// Greater than any valid fd.
inline constexpr int kFdUpperBound = 1 << 30;

// The files that one call uses, from its row and arguments. -1 means no fd.
struct FileCall {
  FileUse use = FileUse::kNone;
  int number = -1;  // the fd that the call operates on
  // kMoves: the second fd. kCloses: the last fd of the range. kCopies: the new
  // fd, if the caller chooses it.
  int other = -1;
  // An fd for which the call needs the real file, not just its data and offset.
  int itself = -1;
  int directory = -1;      // the directory fd of the first path, if any
  std::uint64_t path = 0;  // kOpens: address of the path
  // A read, write or seek with its buffer and size in registers. The filter can
  // let it through, and such a write can use write-behind.
  bool is_plain = false;
};
FileCall FileCallOf(int nr, const CallArgs& args = {});

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_FILE_USE_H_
