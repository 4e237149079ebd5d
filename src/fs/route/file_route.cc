#include "fs/route/file_route.h"

#include <fcntl.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "fs/order/channels.h"

namespace ssi {

namespace {

// Caching a file costs about 0.2 ms, as much as three or four forwarded reads.
constexpr std::int64_t kMinCachedSize = 64 << 10;
// With less free space than this, the next write may fail.
constexpr std::uint64_t kMinFreeSpace = std::uint64_t{256} << 20;

SlowCause FirstThatHolds(
    std::initializer_list<std::pair<bool, SlowCause>> causes) {
  for (const auto& [holds, cause] : causes) {
    if (holds) {
      return cause;
    }
  }
  return SlowCause::kNone;
}

bool IsReadOnly(const FileFacts& file) {
  return (file.flags & O_ACCMODE) == O_RDONLY;
}

SlowCause WhyNotDirect(const FileFacts& file, const RouteContext& context) {
  if (!file.directory) {
    return SlowCause::kNotShared;
  }
  return FirstThatHolds({
      {context.no_dfsa != SlowCause::kNone, context.no_dfsa},
      {std::ranges::contains(context.refused_directories, file.directory->path),
       SlowCause::kNotOnNode},
      {file.is_of_other_node, SlowCause::kOfOtherNode},
      {context.no_coherent_dfsa != SlowCause::kNone &&
           IsChannel(*file.directory),
       context.no_coherent_dfsa},
      {file.directory->shows_late && !IsReadOnly(file),
       SlowCause::kOpenForWriting},
      {context.records_writes && !IsReadOnly(file), SlowCause::kUndoLog},
      {file.directory->appends_race && (file.flags & O_APPEND) != 0,
       SlowCause::kOpenFlags},
  });
}

// For a path in a shared directory that the process may use.
SlowCause WhyResolvedAtHome(FileAccess access, const FileFacts& file,
                            const RouteContext& context) {
  const bool changes = access == FileAccess::kChange;
  return FirstThatHolds({
      {access == FileAccess::kOpen && AreaOf(*file.directory) == Area::kChannel,
       SlowCause::kOpens},
      {changes && file.directory->shows_late, SlowCause::kWeaklyCoherent},
      {changes && context.records_writes, SlowCause::kUndoLog},
      {file.needs_path_state_of_home, SlowCause::kPathState},
      {file.may_be_renamed, SlowCause::kAbsolutePath},
  });
}

SlowCause WhyNotCached(const FileFacts& file, const RouteContext& context) {
  return FirstThatHolds({
      {!IsReadOnly(file), SlowCause::kOpenForWriting},
      {(file.flags & O_DIRECT) != 0, SlowCause::kOpenFlags},
      {file.is_unlinked, SlowCause::kUnlinked},
      {file.bytes_left < kMinCachedSize, SlowCause::kSmall},
      {!file.file_system.Has(FileSystemType::kReportsChanges) &&
           !file.file_system.Has(FileSystemType::kCloseToOpen),
       SlowCause::kFileSystemType},
      {!context.read_cache, SlowCause::kNoReadahead},
      {!context.node_has_fuse, SlowCause::kNoFuse},
  });
}

// The write must be expected to complete in full.
SlowCause WhyNoWriteBehind(const FileFacts& file, const RouteContext& context) {
  return FirstThatHolds({
      {IsReadOnly(file) || (file.flags & (O_SYNC | O_DSYNC | O_DIRECT)) != 0,
       SlowCause::kOpenFlags},
      {file.is_unlinked, SlowCause::kUnlinked},
      {!file.file_system.Has(FileSystemType::kBuffersWrites),
       SlowCause::kFileSystemType},
      {!context.write_behind, SlowCause::kNoWriteBehind},
      {file.shares_fd_table, SlowCause::kSharedFdTable},
      {file.has_size_limit, SlowCause::kSizeLimit},
      {file.free_space <= kMinFreeSpace, SlowCause::kLowSpace},
      {file.is_mapped, SlowCause::kMapped},
  });
}

}  // namespace

FileRoute RouteOf(FileAccess access, const FileFacts& file,
                  const RouteContext& context) {
  using Kind = FileRoute::Kind;
  const auto unless = [](SlowCause cause, Kind kind) {
    return FileRoute{cause == SlowCause::kNone ? kind : Kind::kForwarded,
                     cause};
  };
  if (file.kind == FileFacts::Kind::kCommonDevice) {
    return {Kind::kDirect};
  }
  if (file.kind == FileFacts::Kind::kRelayedOutput &&
      access == FileAccess::kWrite) {
    // The relay reports a failure late in any case.
    return unless(
        FirstThatHolds({{!context.write_behind, SlowCause::kNoWriteBehind},
                        {file.shares_fd_table, SlowCause::kSharedFdTable}}),
        Kind::kWriteBehind);
  }
  if (file.kind != FileFacts::Kind::kRegular) {
    return {Kind::kForwarded, SlowCause::kNotRegular};
  }
  const SlowCause not_direct = WhyNotDirect(file, context);
  if (IsPathAccess(access)) {
    return unless(not_direct == SlowCause::kNone
                      ? WhyResolvedAtHome(access, file, context)
                      : not_direct,
                  Kind::kDirect);
  }
  if (not_direct == SlowCause::kNone) {
    // The node opens a recent file only in a deferred open.
    const bool is_cached =
        file.is_recent && WhyNotCached(file, context) == SlowCause::kNone;
    return {is_cached ? Kind::kCached : Kind::kDirect};
  }
  if (file.directory && file.directory->IsInMount()) {
    return {Kind::kForwarded, not_direct};
  }
  if (access == FileAccess::kWrite) {
    return unless(WhyNoWriteBehind(file, context), Kind::kWriteBehind);
  }
  // Direct access is the only fast way to read from a cluster file system.
  return unless(file.directory && file.file_system.IsCluster()
                    ? not_direct
                    : WhyNotCached(file, context),
                Kind::kCached);
}

}  // namespace ssi
