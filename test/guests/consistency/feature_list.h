// The features of the randomised consistency test (main.cc): token channels,
// file operations and variations, with their names and weights.
#ifndef SSI_TEST_GUESTS_CONSISTENCY_FEATURE_LIST_H_
#define SSI_TEST_GUESTS_CONSISTENCY_FEATURE_LIST_H_

#include <array>
#include <bitset>
#include <cstdint>
#include <string>
#include <string_view>

namespace consistency {

// A seed enables about half of the features, which makes otherwise rare
// sequences of them frequent.
enum Feature : int {
  // Channels for the token.
  kPipe,
  kSocket,
  kSignal,
  kSemaphore,
  kFutex,
  kYield,
  kSpin,
  kNamedSemaphore,
  kShmWord,
  kFlock,
  kRecordLock,
  kNewFile,
  kFileData,
  kRenamed,
  kFileSize,
  kFileMap,   // a store to a mapped file
  kFileView,  // a write to a file that the next holder has mapped
  // Operations; those up to kTruncate change a file's contents.
  kWrite,
  kWritev,
  kPwrite,
  kAppend,
  kExec,
  kStore,
  kTruncate,
  kFsync,
  kRead,
  kPread,
  kStatic,  // opens and reads a file that nobody changes
  kFstat,
  kOpen,
  kClose,
  kDup,
  kSend,
  kReceive,
  kLoad,
  kMapReadOnly,
  kMapPrivate,
  kMapWritable,
  kUnmap,
  kPosixShm,
  kMemfd,
  kSystemV,
  kStat,
  kAccess,
  kReaddir,
  kRewrite,
  kReplace,
  kRecreate,
  kUnlink,
  kRename,
  kLink,
  kRotate,
  kSymlink,
  kFollow,
  kMount,
  kNewDirectory,
  kNewRoot,
  // Variations.
  kChild,        // some turns begin in a forked child
  kThread,       // or run in a new thread
  kIdleThread,   // each process has a second thread throughout
  kReopen,       // a file is opened and closed around one call
  kKeepWriters,  // writable descriptors stay open
  kOutsider,     // process 0, which does not run under ssi, takes part
  kInherit,      // the others share a descriptor and memory from the start
  kInFlight,     // they have memory whose only descriptor waits in a socket
  // Settings, which "random" never chooses.
  kTopOnly,    // only files in "top" are used, apart from the channels
  kAllLarge,   // all files are large enough to be cached
  kFewWrites,  // the launched processes mostly read
  kShort,      // fewer turns
  kRace,   // each turn begins with the last write, and prepares the next race
  kSaved,  // they have their own pid namespace, and await a checkpoint
  kSavedAgain,  // they ask for another one halfway
  kFeatureCount
};

struct FeatureInfo {
  const char* name;
  int weight = 0;  // of kMaxWeight
};
constexpr int kMaxWeight = 24;
constexpr auto kFeatures = std::to_array<FeatureInfo>(
    {{"pipe", 1},       {"socket", 2},   {"signal", 2},   {"sem", 4},
     {"futex", 4},      {"yield", 20},   {"spin", 4},     {"namedsem", 4},
     {"shmword", 4},    {"flock", 2},    {"fcntl", 2},    {"newfile", 6},
     {"filedata", 4},   {"renamed", 2},  {"filesize", 2}, {"filemap", 4},
     {"fileview", 4},   {"write", 12},   {"writev", 6},   {"pwrite", 20},
     {"append", 10},    {"exec", 1},     {"store", 16},   {"ftruncate", 4},
     {"fsync", 1},      {"read", 12},    {"pread", 24},   {"static", 3},
     {"fstat", 6},      {"open", 3},     {"close", 3},    {"dup", 2},
     {"send", 3},       {"receive", 2},  {"load", 24},    {"mapro", 2},
     {"mapprivate", 2}, {"maprw", 1},    {"munmap", 1},   {"shm", 1},
     {"memfd", 1},      {"sysv", 1},     {"stat", 6},     {"access", 4},
     {"readdir", 3},    {"rewrite", 2},  {"replace", 2},  {"recreate", 2},
     {"unlink", 1},     {"rename", 1},   {"link", 1},     {"rotate", 8},
     {"symlink", 2},    {"follow", 4},   {"mount", 6},    {"newdir", 1},
     {"newtop", 1},     {"child"},       {"thread"},      {"idlethread"},
     {"reopen"},        {"keepwriters"}, {"outside"},     {"inherit"},
     {"inflight"},      {"toponly"},     {"large"},       {"fewwrites"},
     {"short"},         {"race"},        {"saved"},       {"savedagain"}});
static_assert(kFeatures.size() == kFeatureCount);

using Features = std::bitset<kFeatureCount>;

constexpr bool Writes(Feature feature) {
  return kWrite <= feature && feature <= kStore;
}
constexpr bool Changes(Feature feature) {
  return Writes(feature) || feature == kTruncate;
}

}  // namespace consistency

#endif  // SSI_TEST_GUESTS_CONSISTENCY_FEATURE_LIST_H_
