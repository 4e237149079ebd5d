#include "supervisor/file_use.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>

#include "supervisor/call_table.h"

namespace ssi::supervisor {

namespace {

// Derives the FileCall from the row's argument kinds alone.
FileCall ByKinds(const CallRow& row, const CallArgs& args) {
  FileCall call{row.files};
  bool has_number = false;
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (row.args[i].kind == ArgKind::kFd) {
      (has_number ? call.other : call.number) = static_cast<int>(args[i]);
      has_number = true;
    } else if (row.args[i].kind == ArgKind::kDirFd && call.directory == -1) {
      call.directory = static_cast<int>(args[i]);
    } else if (row.args[i].kind == ArgKind::kPath) {
      call.path = args[i];
    }
  }
  call.is_plain = row.files == FileUse::kSeeks ||
                  (IsDataCall(row.files) && row.args[1].kind == ArgKind::kData);
  return call;
}

FileUse UseOfCommand(const CallArgs& args) {
  switch (static_cast<int>(args[1])) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
      return FileUse::kCopies;
    case F_SETFL:
      return FileUse::kSetsFlags;
    case F_SETLEASE:
      return args[2] == F_UNLCK ? FileUse::kAtHome : FileUse::kLeases;
    case F_NOTIFY:
      return FileUse::kWatches;
    case F_GETFD:
    case F_SETFD:
    case F_GETFL:
      return FileUse::kAtHome;
    default:  // mainly lock commands
      return FileUse::kControls;
  }
}

FileCall CloseOfRange(const CallArgs& args) {
  auto to_fd = [](std::uint64_t argument) {
    return static_cast<int>(std::min(static_cast<std::uint32_t>(argument),
                                     std::uint32_t{kFdUpperBound}));
  };
  const FileCall call{FileUse::kCloses, to_fd(args[0]), to_fd(args[1])};
  return call.number <= call.other ? call : FileCall();
}

FileCall LimitOfSize(std::uint64_t resource, std::uint64_t limit) {
  const bool is = static_cast<int>(resource) == RLIMIT_FSIZE && limit != 0;
  return {is ? FileUse::kLimits : FileUse::kNone};
}

FileCall MapOfFile(const CallArgs& args) {
  const int fd = static_cast<int>(args[4]);
  return (args[3] & MAP_ANONYMOUS) != 0 ? FileCall()
                                        : FileCall{FileUse::kMaps, fd, -1, fd};
}

}  // namespace

FileCall FileCallOf(int nr, const CallArgs& args) {
  const CallRow* row = FindCall(nr);
  if (row == nullptr || row->files == FileUse::kNone) {
    return {};
  }
  FileCall call = ByKinds(*row, args);
  switch (nr) {
    case SYS_close:
      call.other = call.number;
      return call;
    case SYS_close_range:
      return CloseOfRange(args);
    case SYS_fcntl:
      call.use = UseOfCommand(args);
      return call;
    case SYS_mmap:
      return MapOfFile(args);
    case SYS_copy_file_range:
      call.itself = call.number;
      return call;
    case SYS_preadv2:  // with flags such as RWF_NOWAIT
      call.itself = args[5] != 0 ? call.number : -1;
      return call;
    case SYS_pidfd_getfd:
      return {call.use, call.other};
    case SYS_setrlimit:
      return LimitOfSize(args[0], args[1]);
    case SYS_prlimit64:
      return LimitOfSize(args[1], args[2]);
    default:
      return call;
  }
}

std::string_view NameOf(FileUse use) {
  switch (use) {
    case FileUse::kNone:
      return "";
    case FileUse::kAtHome:
      return "at home";
    case FileUse::kReads:
      return "reads";
    case FileUse::kWrites:
      return "writes";
    case FileUse::kSeeks:
      return "seeks";
    case FileUse::kSyncs:
      return "syncs";
    case FileUse::kAdvises:
      return "advises";
    case FileUse::kLooks:
      return "looks";
    case FileUse::kChanges:
      return "changes";
    case FileUse::kResizes:
      return "resizes";
    case FileUse::kLists:
      return "lists";
    case FileUse::kMoves:
      return "moves";
    case FileUse::kMaps:
      return "maps";
    case FileUse::kControls:
    case FileUse::kSetsFlags:
    case FileUse::kLeases:
      return "controls";
    case FileUse::kOpens:
      return "opens";
    case FileUse::kCloses:
      return "closes";
    case FileUse::kCopies:
      return "copies";
    case FileUse::kTakes:
      return "takes";
    case FileUse::kPasses:
      return "passes";
    case FileUse::kReceives:
      return "receives";
    case FileUse::kLimits:
      return "limits";
    case FileUse::kSetsPathState:
      return "steers";
    case FileUse::kWatches:
      return "watches";
  }
  return "?";
}

}  // namespace ssi::supervisor
