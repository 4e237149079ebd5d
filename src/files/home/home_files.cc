#include "files/home/home_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "files/home/directory_watchers.h"
#include "files/home/map_replies.h"
#include "files/home/open_files.h"
#include "files/home/path_state.h"
#include "fs/same_file.h"
#include "migration/image_wire.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "supervisor/file_use.h"

namespace ssi {

namespace session = proto::session;

HomeFiles::HomeFiles(Parts parts)
    : parts_(std::move(parts)),
      writes_(
          parts_.loop, parts_.pid, parts_.name,
          {parts_.made,
           [this](int fd) { SendWriteMode(session::kWriteBehindDenied, fd); },
           [this](int fd) {
             return Route(fd, FileAccess::kWrite, {}).route.kind ==
                    FileRoute::Kind::kWriteBehind;
           }}),
      workers_(parts_.loop) {
  if (parts_.watch != nullptr) {
    leases_ = std::make_unique<FileLeases>(
        *parts_.watch, [this](auto type, std::uint32_t file, auto bytes) {
          parts_.send(type, file, {bytes});
        });
  }
}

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

// A writer could change a file of which the node has a copy, and announce that
// in a shared directory. The process would see the announcement before the
// invalidation arrives.
bool HomeFiles::CanOvertakeInvalidation(const MappedFile& file) const {
  const SharedDirectories coherent = CoherentDirectories(parts_.directories);
  auto is_static = [&file](const SharedDirectory& directory) {
    return directory.is_static && IsInOrBelow(file.path, directory.path);
  };
  return !coherent.empty() &&
         std::ranges::none_of(parts_.directories, is_static) &&
         file.check != FileCheck::kTimes &&
         (file.inode == 0 || file.path.ends_with(" (deleted)") ||
          (!MayBeShared(coherent, file.path) &&
           ::access(file.path.c_str(), W_OK) == 0));
}

std::string HomeFiles::WhyNoDfsa() const {
  for (const MappedFile* file : parts_.mapped.All()) {
    if (CanOvertakeInvalidation(*file)) {
      return fmt::format("it has mapped {}, which exists only on the home node",
                         file->path);
    }
  }
  const SharedDirectories coherent = CoherentDirectories(parts_.directories);
  return !coherent.empty() && AreWatched(coherent)
             ? "a process at home may be watching them (inotify)"
             : "";
}

bool HomeFiles::HasRenamedMapping() const {
  const SharedDirectories coherent = CoherentDirectories(parts_.directories);
  return std::ranges::any_of(parts_.mapped.All(), [&](const MappedFile* file) {
    struct stat now {};
    return file->check != FileCheck::kTimes && file->inode != 0 &&
           MayBeShared(coherent, file->path) &&
           !file->path.ends_with(" (deleted)") &&
           (::stat(file->path.c_str(), &now) != 0 || now.st_ino != file->inode);
  });
}

// A lease revocation could be overtaken too; see CanOvertakeInvalidation.
HomeFiles::Node HomeFiles::Restrict(Node node) const {
  return {.knows_directories = node.knows_directories && why_no_dfsa_.empty(),
          .supports_leases = node.supports_leases &&
                             CoherentDirectories(parts_.directories).empty()};
}

RoutedFile HomeFiles::Route(int fd, FileAccess access, Node node) const {
  return RouteOpenFile(
      parts_.pid, fd, access, parts_.directories,
      {.read_cache = leases_ != nullptr,
       .write_behind = parts_.write_behind_enabled,
       .node_has_fuse = node.supports_leases,
       .no_dfsa =
           node.knows_directories ? SlowCause::kNone : SlowCause::kNotShared});
}

std::vector<SharedFile> HomeFiles::FilesToMigrate(Node node) {
  why_no_dfsa_ = WhyNoDfsa();
  node = Restrict(node);
  const HostPid pid = parts_.pid;
  std::set<int> to_lease;
  auto look = [&](int fd) {
    RoutedFile routed = Route(fd, FileAccess::kRead, node);
    if (routed.route.kind == FileRoute::Kind::kCached) {
      to_lease.insert(fd);
    }
    return routed.route.kind == FileRoute::Kind::kForwarded
               ? std::nullopt
               : std::optional(std::move(routed.file));
  };
  std::vector<SharedFile> files = FindDevices(pid);
  for (auto& file : FindExclusiveFiles(pid, parts_.front, look)) {
    if (!to_lease.contains(file.fds[0]) || leases_->Grant(pid, file)) {
      files.push_back(std::move(file));
    }
  }
  return files;
}

void HomeFiles::OnArrived() {
  if (leases_) {
    leases_->ResendRevocations();
  }
}

std::string HomeFiles::OnBack() {
  parts_.mapped.Clear();
  if (leases_) {
    leases_->TakeBack();
  }
  return writes_.TakeUnreportedError();
}

// ---- while the process is remote --------------------------------------------

void HomeFiles::OnFdCreated(int call, int fd, Node node) {
  if (supervisor::FileCallOf(call).use != supervisor::FileUse::kOpens) {
    return;
  }
  node = Restrict(node);
  if (auto file = Offer(fd, node)) {
    wire::SharedFile out;
    migration::SharedFileToWire(*file, out);
    Transmit(session::kSharedFile, out);
    if (file->lease == 0 && file->device == Device::kNone) {
      SendUsedFds();
    }
  } else if (auto directory =
                 node.knows_directories
                     ? InspectOpenDirectory(parts_.pid, fd, parts_.directories)
                     : std::nullopt) {
    Transmit(session::kOpenDirectory, *directory);
    SendUsedFds();
  }
}

void HomeFiles::SendUsedFds() {
  if (std::exchange(fds_requested_, false)) {
    Transmit(session::kTakenNumbers, DescribeUsedFds(parts_.pid));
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
  RoutedFile routed = Route(fd, FileAccess::kRead, node);
  if (routed.route.kind == FileRoute::Kind::kDirect) {
    return routed.file;
  }
  if (routed.route.kind == FileRoute::Kind::kCached &&
      leases_->Grant(pid, routed.file)) {
    leases_->SendFirstBytes(routed.file);
    return routed.file;
  }
  auto device = InspectDevice(pid, fd);
  return device && HasPrivateFdTable(pid) ? device : std::nullopt;
}

void HomeFiles::ReleaseClosed() {
  if (leases_) {
    leases_->DropClosed(LivingThread(parts_.pid));
  }
}

bool HomeFiles::AcceptsAfterReturn(proto::FrameType type) {
  return type == session::kWrite;
}

ExportedFile HomeFiles::FindExported(std::uint32_t file) const {
  return leases_ ? leases_->FindExported(file) : ExportedFile();
}

void HomeFiles::OnMapFile(const wire::MapFileRequest& request) {
  auto reply = ReplyToMap(parts_.pid, request, parts_.mapped, parts_.hashes);
  const MappedFile* file = parts_.mapped.Get(reply.file().id());
  if (file != nullptr && why_no_dfsa_.empty() &&
      CanOvertakeInvalidation(*file)) {
    reply.set_come_home(
        "it maps a data file from the home node while using shared "
        "directories");
  }
  Transmit(session::kMapFileReply, reply);
}

Status HomeFiles::OnFrame(const proto::FrameHeader& header,
                          std::span<const std::byte> payload) {
  if (header.type == session::kWrite) {
    return writes_.OnWrite(payload);
  }
  if (header.type == session::kMapFile) {
    wire::MapFileRequest request;
    SSI_TRY(proto::DecodeMessage(payload, request));
    OnMapFile(request);
  } else if (header.type == session::kUnmapped) {
    parts_.mapped.Remove(static_cast<std::uint32_t>(header.id));
  } else if (header.type == session::kAskWriteBehind) {
    const int fd = static_cast<int>(header.id);
    const bool allowed = !CanOvertakeWrites(fd) && writes_.Allow(fd);
    SendWriteMode(
        allowed ? session::kWriteBehindAllowed : session::kWriteBehindDenied,
        fd);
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

// Write-behind is ordered only with the process's later messages to home.
// Shared memory, files in a shared directory and the process's own mapping of
// the file bypass home, so a reader could learn of a write through them and
// then read the old data.
bool HomeFiles::CanOvertakeWrites(int fd) const {
  const std::string link = FdPath(parts_.pid, fd);
  struct stat file {};
  return !parts_.directories.empty() ||
         parts_.mapped.HasWritableSharedMemory() ||
         ::stat(link.c_str(), &file) != 0 ||
         parts_.mapped.Has(file.st_dev, file.st_ino);
}

// Sends the state that the node needs to execute path calls in shared
// directories itself.
void HomeFiles::OnPathStateRequest(std::uint64_t question) {
  workers_.Run<wire::Names>(
      [pid = parts_.pid, directories = why_no_dfsa_.empty()
                                           ? parts_.directories
                                           : SharedDirectories()] {
        return DescribePathState(pid, directories);
      },
      [this, question](const wire::Names& names) {
        Transmit(session::kNames, names, question);
      });
}

}  // namespace ssi
