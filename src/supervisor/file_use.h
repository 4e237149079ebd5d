// What a call does with files: a column of the call table. The filter, both
// halves of src/files, `ssirun --explain` and the documents go by it alone.
#ifndef SSI_SUPERVISOR_FILE_USE_H_
#define SSI_SUPERVISOR_FILE_USE_H_

#include <cstdint>
#include <string_view>

#include "supervisor/arg.h"

namespace ssi::supervisor {

enum class FileUse : std::uint8_t {
  kNone,    // it has no descriptor and no path
  kAtHome,  // the same at home wherever data and position are

  // On the data of its descriptor: made where those are.
  kReads,
  kWrites,
  kSeeks,
  kSyncs,
  kAdvises,

  // On a name, or on what is said of an open file: made where that is seen.
  kLooks,
  kChanges,
  kResizes,

  kMoves,     // data, from one descriptor to another
  kMaps,      // its file into memory
  kControls,  // by a command, which may count from the position
  kOpens,     // by a name
  kCloses,
  kCopies,    // a descriptor
  kTakes,     // one of some process, which may be the caller
  kPasses,    // descriptors to others, maybe
  kReceives,  // descriptors of others, maybe
  kLimits,    // the size of files, maybe
  kSteers,    // how names are found: by which folder, mask and rights
  kWatches,   // names: it is to hear of what is done to them

  // Of no row: what FileCallOf finds in a command.
  kSetsFlags,
  kLeases,
};

constexpr bool IsOnData(FileUse use) {
  return FileUse::kReads <= use && use <= FileUse::kAdvises;
}
constexpr bool IsOnNames(FileUse use) {
  return FileUse::kLooks <= use && use <= FileUse::kResizes;
}
std::string_view NameOf(FileUse use);

// Above all descriptors that a process can have.
inline constexpr int kLastNumber = 1 << 30;

// What one call does with files, by its row and its arguments. -1: none.
struct FileCall {
  FileUse use = FileUse::kNone;
  int number = -1;  // the descriptor that it is about
  // kMoves: the other one. kCloses: the last one. kCopies: the copy, where the
  // call chooses it.
  int other = -1;
  // Of which it needs the file itself: its bytes and a position do not do.
  int itself = -1;
  int directory = -1;         // where its first name begins, if the call says so
  std::uint64_t path = 0;  // kOpens: its address
  // A read, write or seek with its size and place in the registers: the filter
  // can let it through, and a write need not be waited for.
  bool is_plain = false;
};
FileCall FileCallOf(int nr, const CallArgs& args = {});

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_FILE_USE_H_
