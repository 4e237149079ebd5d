#include "fs/home/home_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <utility>

#include "fs/home/map_replies.h"
#include "fs/home/open_files.h"
#include "fs/home/path_state.h"
#include "fs/order/channels.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/mount_directories.h"
#include "migration/image_wire.h"
#include "migration/memory_ownership.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "proto/message.h"
#include "proto/order_frames.h"
#include "proto/session_frames.h"
#include "supervisor/call_table.h"
#include "supervisor/file_use.h"

namespace ssi {

namespace session = proto::session;

HomeFiles::HomeFiles(Parts parts)
    : parts_(std::move(parts)),
      router_({parts_.pid,
               parts_.directories,
               parts_.mapped,
               parts_.recorder,
               {.read_cache = parts_.cache != nullptr,
                .write_behind = parts_.write_behind_enabled}}),
      reads_(parts_.cache, parts_.pid, parts_.mapped),
      writes_(
          parts_.loop, parts_.pid, parts_.name,
          {parts_.made,
           [this](int fd) { SendWriteMode(session::kWriteBehindDenied, fd); },
           [this](int fd) {
             return router_.Route(fd, FileAccess::kWrite, {}).route.kind ==
                    FileRoute::Kind::kWriteBehind;
           },
           parts_.recorder}),
      workers_(parts_.loop) {}

void HomeFiles::Transmit(proto::FrameType type,
                         const google::protobuf::MessageLite& message,
                         std::uint64_t id) const {
  if (auto bytes = proto::EncodeMessage(message)) {
    parts_.send(type, id, {*bytes});
  }
}

void HomeFiles::SendWriteMode(proto::FrameType type, int fd) const {
  parts_.send(type, static_cast<std::uint64_t>(fd), {{}});
}

// ---- migration --------------------------------------------------------------

bool HomeFiles::HasRenamedMapping() const {
  const SharedDirectories coherent = CoherentDirectories(parts_.directories);
  return std::ranges::any_of(parts_.mapped.All(), [&](const MappedFile* file) {
    struct stat now{};
    return file->check != FileCheck::kTimes && file->inode != 0 &&
           MayBeShared(coherent, file->path) &&
           AreaOf(coherent, file->path) != Area::kMount &&
           !file->path.ends_with(" (deleted)") &&
           (::stat(file->path.c_str(), &now) != 0 || now.st_ino != file->inode);
  });
}

Status HomeFiles::CheckMappedPaths(std::span<const MappedFile> files) const {
  for (const MappedFile& file : files) {
    if ((file.inode == 0 && !file.is_mapped_alike) ||
        file.path.ends_with(" (deleted)") ||
        !MayBeShared(parts_.directories, file.path)) {
      continue;
    }
    const FileView view(LivingThread(parts_.pid));
    if (!view.is_separate()) {
      break;
    }
    const auto ours = StatFile(file.path);
    const auto its = file.inode != 0 ? StatFile(parts_.mapped.fd(file.id))
                                     : StatFile(view.PathOutside(file.path));
    if (!ours || !its || ours->file_system != its->file_system ||
        ours->inode != its->inode) {
      return Fail(ErrorCode::kUnsupported,
                  "it maps {}, which its container has mounted over a shared "
                  "directory; use ssirun --no-dfsa",
                  file.path);
    }
  }
  return {};
}

bool HomeFiles::Cache(SharedFile& file, const FileSystemType& type) {
  const SlowCause refusal = reads_.Add(file, type);
  router_.OnCacheAnswer(file, refusal);
  return refusal == SlowCause::kNone;
}

void HomeFiles::OnOffered(const SharedFile& file) const {
  if (IsRecording(parts_.recorder) && (file.flags & O_ACCMODE) != O_RDONLY) {
    parts_.recorder->BeginDirectWrites(parts_.pid, file.fds[0]);
  }
}

void HomeFiles::OnGuestGone() const {
  if (IsRecording(parts_.recorder)) {
    parts_.recorder->EndDirectWrites(parts_.pid);
  }
}

std::vector<SharedFile> HomeFiles::FilesToMigrate(Node node) {
  router_.OnDeparture(node);
  const HostPid pid = parts_.pid;
  std::map<int, FileSystemType> to_cache;
  auto look = [&](int fd) {
    RoutedFile routed = router_.Route(fd, FileAccess::kRead, node);
    if (routed.route.kind == FileRoute::Kind::kCached) {
      to_cache[fd] = routed.facts.file_system;
    }
    return routed.route.kind == FileRoute::Kind::kForwarded
               ? std::nullopt
               : std::optional(std::move(routed.file));
  };
  std::vector<SharedFile> files = FindDevices(pid);
  for (auto& file : FindExclusiveFiles(pid, parts_.front, look)) {
    if (!to_cache.contains(file.fds[0]) || Cache(file, to_cache[file.fds[0]])) {
      OnOffered(file);
      files.push_back(std::move(file));
    }
  }
  return files;
}

std::string HomeFiles::OnBack() {
  OnGuestGone();
  parts_.mapped.Clear();
  reads_.Clear();
  return writes_.TakeUnreportedError();
}

// ---- while the process is remote --------------------------------------------

void HomeFiles::OnFdCreated(int call, int fd, Node node) {
  if (supervisor::FileCallOf(call).use != supervisor::FileUse::kOpens) {
    return;
  }
  if (auto file = Offer(fd, node)) {
    OnOffered(*file);
    wire::SharedFile out;
    migration::SharedFileToWire(*file, out);
    Transmit(session::kSharedFile, out);
    if (file->version == 0 && file->device == Device::kNone) {
      SendUsedFds();
    }
  } else if (auto directory =
                 node.knows_directories
                     ? InspectOpenDirectory(parts_.pid, fd,
                                            router_.UsableDirectories())
                     : std::nullopt) {
    OfferDirectory(*directory);
    SendUsedFds();
  }
}

// The node may resolve paths from it, and list it.
void HomeFiles::OfferDirectory(const wire::OpenDirectory& directory) const {
  Transmit(session::kOpenDirectory, directory);
  const int flags = FdInfo::Read(parts_.pid, directory.number()).flags;
  if ((flags & (O_PATH | O_DIRECTORY)) == O_DIRECTORY) {
    wire::SharedFile out;
    migration::SharedFileToWire({.fds = {directory.number()},
                                 .path = directory.path(),
                                 .inode = directory.inode(),
                                 .flags = flags & ~O_CLOEXEC},
                                out);
    Transmit(session::kSharedFile, out);
  }
}

void HomeFiles::SendUsedFds() {
  if (std::exchange(fds_requested_, false)) {
    const bool may_hold_lock =
        std::ranges::any_of(parts_.directories, &SharedDirectory::IsInMount) &&
        FindFdLockedInMount(parts_.pid);
    Transmit(session::kTakenNumbers, may_hold_lock
                                         ? wire::TakenNumbers()
                                         : DescribeUsedFds(parts_.pid));
  }
}

// Replays the deferred opens one at a time, then reports those that failed.
void HomeFiles::OpenNext(wire::OpenedThere left, wire::OpenedThere failed) {
  if (left.files().empty()) {
    Transmit(session::kOpenedThere, failed);
    return;
  }
  const wire::OpenedThere::File file = *left.files().rbegin();
  left.mutable_files()->RemoveLast();
  auto is_right = [pid = parts_.pid, file] {
    return file.inode() == 0 ||
           FdInfo::Read(pid, file.number()).inode == file.inode();
  };
  parts_.open(file, is_right, [this, file, left, failed](bool opened) mutable {
    if (!opened) {
      *failed.add_files() = file;
    } else if (file.position() != 0) {
      SetPosition({parts_.pid, file.number()}, file.position());
    }
    if (const auto directory =
            opened ? InspectOpenDirectory(parts_.pid, file.number(),
                                          parts_.directories)
                   : std::nullopt) {
      Transmit(session::kOpenDirectory, *directory);
    }
    OpenNext(std::move(left), std::move(failed));
  });
}

std::optional<SharedFile> HomeFiles::Offer(int fd, Node node) {
  const HostPid pid = parts_.pid;
  RoutedFile routed = router_.Route(fd, FileAccess::kRead, node);
  if (routed.route.kind == FileRoute::Kind::kDirect) {
    return routed.file;
  }
  if (routed.route.kind == FileRoute::Kind::kCached &&
      Cache(routed.file, routed.facts.file_system)) {
    if (const auto bytes = reads_.FirstBytes(); !bytes.empty()) {
      parts_.send(session::kFirstBytes, routed.file.version, {bytes});
    }
    return routed.file;
  }
  auto device = InspectDevice(pid, fd);
  return device && HasPrivateFdTable(pid) ? device : std::nullopt;
}

bool HomeFiles::AcceptsAfterReturn(proto::FrameType type) {
  return type == session::kWrite || type == session::kFence;
}

// Memory that the node may own or map directly comes back only with the
// process.
bool HomeFiles::CanSuspendDfsa() const {
  using migration::SharedObject;
  return std::ranges::none_of(parts_.mapped.All(), [this](
                                                       const MappedFile* file) {
    if (file->is_mapped_alike && IsInChannel(parts_.directories, file->path)) {
      return true;
    }
    return file->at_home && SharedObject::Of(file->in_maps.device,
                                             file->in_maps.inode, file->path)
                                    .kind == SharedObject::Kind::kAnonymous;
  });
}

void HomeFiles::UpdateDfsa() {
  const bool was_suspended = !why_no_dfsa().empty();
  router_.OnMappingsChanged();
  if (was_suspended == why_no_dfsa().empty()) {
    parts_.send(session::kSuspendDfsa, was_suspended ? 0 : 1, {{}});
  }
}

void HomeFiles::OnMapFile(const wire::MapFileRequest& request,
                          bool has_direct_files) {
  auto reply = ReplyToMap(parts_.pid, request, parts_.mapped, parts_.hashes);
  const MappedFile* file = parts_.mapped.Get(reply.file().id());
  const Status checked =
      file != nullptr ? CheckMappedPaths({file, 1}) : Status();
  if (!checked) {
    reply.set_come_home(checked.error().message);
  } else if (file != nullptr && why_no_dfsa().empty() &&
             router_.CanOvertakeInvalidation(*file)) {
    if (!has_direct_files && CanSuspendDfsa()) {
      UpdateDfsa();
    } else {
      reply.set_come_home(
          "it maps a data file from the home node while using shared "
          "directories");
    }
  }
  Transmit(session::kMapFileReply, reply);
}

Status HomeFiles::OnFrame(const proto::FrameHeader& header,
                          std::span<const std::byte> payload) {
  if (header.type == session::kWrite) {
    router_.forwarded().OnWriteBehind(payload);
    return writes_.OnWrite(payload);
  }
  if (header.type == session::kMapFile) {
    wire::MapFileRequest request;
    SSI_TRY(proto::DecodeMessage(payload, request));
    OnMapFile(request, header.id != 0);
  } else if (header.type == session::kUnmapped) {
    parts_.mapped.Remove(static_cast<std::uint32_t>(header.id));
    if (!why_no_dfsa().empty()) {
      UpdateDfsa();
    }
  } else if (header.type == session::kFence) {
    OnFence(header.id);
  } else if (header.type == session::kAskWriteBehind) {
    OnAskWriteBehind(static_cast<int>(header.id));
  } else if (header.type == session::kAskNames) {
    OnPathStateRequest(header.id);
  } else if (header.type == session::kAskUsedFds) {
    fds_requested_ = true;
  } else if (header.type == session::kOpenedThere) {
    wire::OpenedThere opened;
    SSI_TRY(proto::DecodeMessage(payload, opened));
    std::ranges::reverse(*opened.mutable_files());
    OpenNext(std::move(opened), {});
  }
  return {};
}

// The deputy has waited for the writes and checked for changes. The round trip
// counts as the call that needed it.
void HomeFiles::OnFence(std::uint64_t call) {
  parts_.loop.EventArrived();
  if (const auto* row = supervisor::FindCall(static_cast<int>(call))) {
    parts_.made(row->nr);
  }
  router_.forwarded().OnFence();
  parts_.after_closes(
      [this, call] { parts_.send(session::kFence, call, {{}}); });
  parts_.loop.Expect();
}

void HomeFiles::OnAskWriteBehind(int fd) {
  reads_.BeforeWriteBehind(fd);
  if (!writes_.Allow(fd)) {
    SendWriteMode(session::kWriteBehindDenied, fd);
    return;
  }
  const std::uint64_t inode = InodeIfReachable(fd);
  parts_.send(session::kWriteBehindAllowed, static_cast<std::uint64_t>(fd),
              {std::as_bytes(std::span(&inode, 1))});
}

// Returns 0 unless the file is in a shared directory, or a link or a rename
// could put it there.
std::uint64_t HomeFiles::InodeIfReachable(int fd) const {
  const std::string link = FdPath(parts_.pid, fd);
  struct stat info{};
  if (parts_.directories.empty() || ::stat(link.c_str(), &info) != 0) {
    return 0;
  }
  const bool is_reachable =
      MayBeShared(parts_.directories, TargetOf(link)) ||
      std::ranges::any_of(parts_.directories, [&info](const auto& directory) {
        return IsChannel(directory) && directory.device == info.st_dev;
      });
  return is_reachable ? info.st_ino : 0;
}

// Sends the state that the node needs to execute path calls in shared
// directories itself.
void HomeFiles::OnPathStateRequest(std::uint64_t question) {
  workers_.Run<wire::Names>(
      [pid = parts_.pid, directories = router_.UsableDirectories()] {
        return DescribePathState(pid, directories);
      },
      [this, question](wire::Names names) {
        names.set_lookups_only(MayRollBack(parts_.recorder));
        router_.OnPathState(names);
        Transmit(session::kNames, names, question);
      });
}

}  // namespace ssi
