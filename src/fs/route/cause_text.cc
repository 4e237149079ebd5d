#include "fs/route/cause_text.h"

#include <algorithm>
#include <array>
#include <utility>

namespace ssi {

namespace {

constexpr const char* kUseShared = "keep it in a shared directory (--dfsa)";

constexpr auto kCauseTexts = std::to_array<std::pair<SlowCause, CauseText>>({
    {SlowCause::kNoReadahead,
     {"no-readahead", "the read cache is turned off",
      "leave out --no-readahead"}},
    {SlowCause::kNoWriteBehind,
     {"no-writebehind", "write-behind is turned off",
      "leave out --no-writebehind"}},
    {SlowCause::kNoFuse,
     {"no-fuse", "the node has no read cache",
      "see the line file_server of `ssictl check` there"}},
    {SlowCause::kNotShared,
     {"not-shared", "it is not in a shared directory",
      "if all nodes mount it and nobody changes it, use --dfsa-static; for "
      "tasks on NFS, --direct"}},
    {SlowCause::kNotOnNode,
     {"not-on-node", "the node does not share its directory",
      "mount it there under the same path; `ssirun -v` has details"}},
    {SlowCause::kOfOtherNode,
     {"other-node", "it is on another node of `ssictl mount`",
      "run the process on that node (ssirun --on NODE)"}},
    {SlowCause::kUndoLog,
     {"undo-log", "the undo log of --checkpoint must record each change"}},
    {SlowCause::kSizeLimit,
     {"size-limit", "the process has a limit on file sizes",
      "run `ulimit -f unlimited` first"}},
    {SlowCause::kSharedFdTable,
     {"shared-fd-table", "another process shares the fd table"}},
    {SlowCause::kMapsHomeFile,
     {"maps-home-file",
      "the process has mapped a writable file outside the shared directories",
      "make that file read-only, or move it into one of them"}},
    {SlowCause::kWatched,
     {"watched", "a process at home may be watching the shared directory",
      "end editors and `tail -f` that watch it"}},
    {SlowCause::kPathState,
     {"path-state",
      "something is mounted below the shared directory, or the process watches "
      "files or has its own view of them"}},
    {SlowCause::kOrdering,
     {"ordering",
      "the process alternates between files at home and shared files or memory",
      "keep all its files in a shared directory"}},
    {SlowCause::kFileSystemType,
     {"file-system", "ssi cannot cache this type of file system",
      "use a local disk, NFS or a shared directory; for data that nobody "
      "changes, --dfsa-static"}},
    {SlowCause::kLowSpace,
     {"low-space", "less than 256 MB is free, so a write may fail",
      "free some space"}},
    {SlowCause::kNotRegular,
     {"not-a-file",
      "pipes, sockets, terminals and the kernel's own files exist only at "
      "home"}},
    {SlowCause::kUnlinked, {"unlinked", "the file has been removed"}},
    {SlowCause::kSmall,
     {"small", "files under 64 KB are not cached",
      "read it once, in larger blocks"}},
    {SlowCause::kOpenFlags,
     {"open-flags", "it is open with O_SYNC, O_DSYNC or O_DIRECT", kUseShared}},
    {SlowCause::kOpenForWriting,
     {"open-for-writing", "it is also open for writing",
      "open it read-only, or keep it in a shared directory (--dfsa)"}},
    {SlowCause::kMapped,
     {"mapped", "the process has also mapped it", kUseShared}},
    {SlowCause::kNoAttributeCache,
     {"no-attribute-cache", "its NFS mount caches no attributes (noac)",
      "if nobody changes it, use --dfsa-static"}},
    {SlowCause::kMayChange,
     {"may-change", "another process may be writing to it",
      "open it when the writer has finished"}},
    {SlowCause::kCannotWatch,
     {"cannot-watch", "the home node has no inotify watch or fd left for it",
      "run fewer jobs at once, or have the limits raised"}},
    {SlowCause::kLibrary,
     {"library", "programs and libraries are cached only when mapped"}},
    {SlowCause::kHandedBack,
     {"handed-back",
      "another process shares its offset, or it has changed since it was "
      "opened",
      "let each process open the file itself"}},
    {SlowCause::kLargeWrites,
     {"large-writes",
      "writes of 64,000 bytes or more, and writev, wait for their result",
      kUseShared}},
    {SlowCause::kOpens,
     {"opens", "files are opened at home",
      "use --engine criu or, if nobody changes the directory, --dfsa-static"}},
    {SlowCause::kWeaklyCoherent,
     {"weakly-coherent", "only the home node may change a directory on NFS"}},
    {SlowCause::kAbsolutePath,
     {"absolute-path", "a user could rename the shared directory",
      "change into it and use relative paths"}},
    {SlowCause::kNotResolved,
     {"not-resolved",
      "a symbolic link may lead out of the shared directory, or the process "
      "has several threads or holds a lock",
      "name the real directory, and the targets of its links"}},
});

}  // namespace

CauseText TextOf(SlowCause cause) {
  const auto* found = std::ranges::find(
      kCauseTexts, cause, &std::pair<SlowCause, CauseText>::first);
  return found == kCauseTexts.end() ? CauseText() : found->second;
}

}  // namespace ssi
