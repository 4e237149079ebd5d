#include "fs/away/remote_files.h"

#include <fcntl.h>
#include <sched.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/path_names.h"
#include "fs/away/local_files.h"
#include "fs/away/open_locally.h"
#include "fs/cache/node_cache.h"
#include "fs/order/channels.h"
#include "migration/image_wire.h"
#include "process/procfs/fd_info.h"
#include "proto/message.h"
#include "proto/order_frames.h"
#include "proto/session_frames.h"
#include "supervisor/file_filter.h"

namespace ssi {

namespace session = proto::session;

namespace {

Change NewPosition(int fd, std::int64_t position) {
  Change change;
  change.kind = Change::Kind::kPosition;
  change.descriptor = fd;
  change.position = position;
  return change;
}

}  // namespace

RemoteFiles::RemoteFiles(Loop& loop, GuestProcessInterface& guest,
                         const SharedDirectories& directories)
    : guest_(guest),
      directories_(directories),
      mapper_(guest, table_),
      fast_path_(guest,
                 [this](fast_path::Page& page) {
                   table_.MirrorTo(page.files, page.areas);
                   order_.MirrorTo(page.order);
                   fast_path_directories_.OnOpen(page);
                   deferred_.OnOpen(page);
                   ring_.OnOpen(page);
                 }),
      fast_path_directories_(loop, guest, directories, names_),
      deferred_(loop, guest, table_, fast_path_directories_,
                {[this] { Leave(FileTable::kNone, HostPid{}, nullptr); },
                 [this] { OnThreadQuiescent(); }}),
      ring_(loop, guest, table_, order_),
      fences_({loop, guest, directories, table_, order_, ring_}),
      workers_(loop) {}

// ---- arrival ----------------------------------------------------------------

std::span<const FileTable::Opened> RemoteFiles::Arrive(
    std::vector<SharedFile> files, std::vector<FileTable::Opened> opened) {
  arriving_ = std::move(files);
  opened_ = std::move(opened);
  opened_.resize(arriving_.size());
  fences_.OnMappingsChanged();
  for (std::size_t i = 0; i < arriving_.size(); ++i) {
    if (std::ranges::any_of(arriving_[i].fds, supervisor::IsReservedFd)) {
      opened_[i] = nullptr;
    } else if (arriving_[i].version != 0) {
      opened_[i] = OpenCached(arriving_[i]);
    }
  }
  return opened_;
}

bool RemoteFiles::WouldLetThrough(int fd) const {
  return max_let_through_ != 0 &&
         (table_.StateOf(fd) != FileState::kCached || !order_.HasAcquired());
}

// Of acquires and cached reads, at least one kind must be trapped.
std::vector<int> RemoteFiles::ToLetThrough() const {
  const bool acquires =
      order_.HasAcquired() ||
      std::ranges::any_of(arriving_, [this](const SharedFile& file) {
        return file.version == 0 && IsInChannel(directories_, file.path);
      });
  std::vector<int> fds;
  for (std::size_t i = 0; i < opened_.size(); ++i) {
    if (opened_[i] && !(acquires && arriving_[i].version != 0)) {
      const auto& more = arriving_[i].fds;
      fds.insert(fds.end(), more.begin(), more.end());
    }
  }
  std::ranges::sort(fds);
  fds.resize(std::min(fds.size(), max_let_through_));
  return fds;
}

void RemoteFiles::OnInstalled(const std::set<int>& placed) {
  const std::vector<int> let_through = ToLetThrough();
  table_.LetThrough(let_through);
  auto is_placed = [&placed](int fd) {
    return placed.contains(fd);
  };
  std::vector<SharedFile> homes;
  for (std::size_t i = 0; i < opened_.size(); ++i) {
    const SharedFile& file = arriving_[i];
    if (opened_[i] && std::ranges::all_of(file.fds, is_placed)) {
      Add(file, opened_[i]);
      continue;
    }
    for (int fd : file.fds) {
      (void)table_.MayChange(fd, fd);
    }
    homes.push_back(file);
  }
  opened_.clear();
  arriving_ = std::move(homes);
  fences_.OnLetThrough(let_through);
}

void RemoteFiles::Add(const SharedFile& file, FileTable::Opened opened) {
  for (const SharedDirectory& directory : directories_) {
    if (directory.waits && (file.flags & O_ACCMODE) != O_RDONLY &&
        IsInOrBelow(file.path, directory.path)) {
      guest_.sandbox().written_directories().insert(directory.path);
    }
  }
  table_.Add(file, std::move(opened), AreaOf(directories_, file.path),
             (file.flags & O_DIRECTORY) != 0 ? FileTable::Type::kDirectory
                                             : FileTable::Type::kFile);
  fences_.Update();
}

// Sends home the offsets of the files that could not be installed here.
void RemoteFiles::OnStarted() {
  for (const SharedFile& file : std::exchange(arriving_, {})) {
    guest_.TellHome(NewPosition(file.fds[0], file.position));
  }
}

// ---- fork and departure -----------------------------------------------------

// Home keeps the offset of any file that several processes hold. A device can
// stay local as long as each kernel fd table has its own FileTable.
std::optional<FileTable::Selection> RemoteFiles::FilesToReturnForClone(
    std::uint64_t flags) {
  const bool is_thread = (flags & CLONE_THREAD) != 0;
  const bool one_table = (flags & CLONE_FILES) != 0;
  if (is_thread && one_table) {
    return std::nullopt;
  }
  return is_thread || one_table ? FileTable::kAll : FileTable::kWithPosition;
}

void RemoteFiles::BeforeClone(std::uint64_t flags) {
  deferred_.InvalidateFds();
  if ((flags & (CLONE_THREAD | CLONE_FILES)) == CLONE_THREAD) {
    names_.LeaveToHome();  // only some threads would get the fast path's fds
    fast_path_directories_.Follow();
  }
}

RemoteFiles::Inherited RemoteFiles::ForChild(std::uint64_t flags) {
  Inherited child{table_.ForChild(), names_.ForChild(),
                  fast_path_.ForChild((flags & CLONE_VM) != 0),
                  fences_.IsSuspended()};
  if ((flags & (CLONE_FS | CLONE_FILES)) != 0) {
    names_.LeaveToHome();
    child.names.LeaveToHome();
    fast_path_directories_.Follow();
  }
  return child;
}

void RemoteFiles::Inherit(Inherited inherited) {
  table_ = std::move(inherited.table);
  names_ = std::move(inherited.names);
  fences_.SetSuspended(inherited.is_dfsa_suspended);
  fences_.OnMappingsChanged();
  if (inherited.fast_path.vfork_token) {
    fences_.OnVforkChild();
  }
  fast_path_.Inherit(std::move(inherited.fast_path));
}

void RemoteFiles::OnFreezing() {
  if (deferred_.MayBeAny()) {
    Leave(FileTable::kNone, HostPid{}, nullptr);
  }
}

std::vector<SharedFile> RemoteFiles::Describe() const {
  std::vector<SharedFile> files;
  for (int fd : table_.Files()) {
    SharedFile& file = files.emplace_back(table_.FileOf(fd));
    file.position = table_.HasPosition(fd) ? PositionOf(fd).position : 0;
  }
  return files;
}

// Reads fdinfo: lseek would block behind another thread's read, which may be
// waiting for a file server.
Change RemoteFiles::PositionOf(int fd) const {
  return NewPosition(fd, FdInfo::ReadOwn(table_.OpenedOf(fd)->get()).position);
}

void RemoteFiles::SendOffsets() {
  for (int fd : table_.Files()) {
    if (table_.HasPosition(fd)) {
      guest_.TellHome(PositionOf(fd));
    }
  }
}

// ---- frames from home -------------------------------------------------------

bool RemoteFiles::Takes(proto::FrameType type) {
  return type == session::kSharedFile || type == session::kOpenDirectory ||
         type == session::kNames || type == session::kFirstBytes ||
         type == session::kMapFileReply ||
         type == session::kWriteBehindAllowed ||
         type == session::kWriteBehindDenied ||
         type == session::kTakenNumbers || type == session::kOpenedThere ||
         type == session::kFence || type == session::kSuspendDfsa;
}

Status RemoteFiles::OnFrame(const proto::FrameHeader& header,
                            std::span<const std::byte> payload) {
  if (header.type == session::kSharedFile) {
    wire::SharedFile file;
    SSI_TRY(proto::DecodeMessage(payload, file));
    SSI_ASSIGN(offered_, migration::SharedFileFromWire(file));
  } else if (header.type == session::kFence) {
    fences_.OnReply(leaving_.empty() && !guest_.IsFreezing()
                        ? AccessOrder::Cache::kCurrent
                        : AccessOrder::Cache::kStale);
  } else if (header.type == session::kSuspendDfsa) {
    SuspendDfsa(header.id != 0);
  } else if (header.type == session::kOpenDirectory) {
    wire::OpenDirectory directory;
    SSI_TRY(proto::DecodeMessage(payload, directory));
    OnOpenDirectory(directory);
  } else if (header.type == session::kNames) {
    wire::Names names;
    SSI_TRY(proto::DecodeMessage(payload, names));
    OnNames(header.id, names);
  } else if (header.type == session::kTakenNumbers) {
    wire::TakenNumbers used_fds;
    SSI_TRY(proto::DecodeMessage(payload, used_fds));
    deferred_.Learn(used_fds);
  } else if (header.type == session::kOpenedThere) {
    wire::OpenedThere failed;
    SSI_TRY(proto::DecodeMessage(payload, failed));
    deferred_.OnReplayed(failed);
  } else if (header.type == session::kMapFileReply) {
    wire::MapFileReply reply;
    SSI_TRY(proto::DecodeMessage(payload, reply));
    return mapper_.OnReply(reply);
  } else if (header.type == session::kFirstBytes) {
    guest_.local_files().cache().SetFirstBytes(
        static_cast<std::uint32_t>(header.id), payload);
  } else if (header.type == session::kWriteBehindAllowed && !mapper_.Busy()) {
    // During an mmap the grant could be for the very file being mapped.
    OnWriteBehindAllowed(static_cast<int>(header.id), payload);
  } else {
    table_.OnWriteBehindDenied(static_cast<int>(header.id));
  }
  return {};
}

void RemoteFiles::OnWriteBehindAllowed(int fd,
                                       std::span<const std::byte> payload) {
  std::uint64_t inode = 0;
  if (payload.size() == sizeof inode) {
    std::memcpy(&inode, payload.data(), sizeof inode);
  }
  if (inode != 0) {
    order_.OnReachableWrites();
  }
  table_.OnWriteBehindAllowed(fd, inode);
}

void RemoteFiles::SuspendDfsa(bool suspends) {
  fences_.SetSuspended(suspends);
  if (!suspends) {
    names_.BeginChange();  // home may have left out the coherent directories
    names_.EndChange();
    fast_path_directories_.Follow();
  } else if (!guest_.HasOneThread() || table_.HasChannel()) {
    // Another thread may be in a lookup, or may just have opened a file.
    Leave(table_.HasChannel() ? FileTable::kWithPosition : FileTable::kNone,
          HostPid{}, nullptr);
  }
}

std::optional<SharedFile> RemoteFiles::TakeOffer(std::int64_t fd) {
  auto offered = std::exchange(offered_, std::nullopt);
  return offered && offered->fds[0] == fd ? offered : std::nullopt;
}

bool RemoteFiles::MayUseDirectly(const SharedFile& file) const {
  return !table_.WritesBehindTo(file.inode) &&
         !(fences_.IsSuspended() && IsInChannel(directories_, file.path));
}

void RemoteFiles::OnOpenDirectory(const wire::OpenDirectory& directory) {
  names_.Await(directory);
  RunMaybeBlocking<std::optional<SharedPaths::Directory>>(
      AnyMayBlock(directories_), workers_,
      [directories = directories_, directory] {
        return SharedPaths::Open(directories, directory);
      },
      [this, directory](auto opened) {
        names_.Add(directory, std::move(opened));
      });
}

void RemoteFiles::OnNames(std::uint64_t question, const wire::Names& names) {
  RunMaybeBlocking<std::optional<SharedPaths::Opened>>(
      AnyMayBlock(directories_), workers_,
      [directories = directories_, names] {
        return SharedPaths::Open(directories, names);
      },
      [this, question](auto opened) {
        names_.Learn(question, std::move(opened));
        fences_.Update();
      });
}

FileTable::Opened RemoteFiles::OpenCached(const SharedFile& file) {
  const LocalFiles& local = guest_.local_files();
  return local.IsStale(file.version)
             ? nullptr
             : AtPosition(local.cache().Open(file.version, file.cached_size),
                          file);
}

// ---- handing files back to home ---------------------------------------------

// Later messages from home may depend on the file's new contents, so no thread
// resumes until the file has been handed back. A process that is migrating does
// this at its destination.
void RemoteFiles::HandBackStale() {
  if (guest_.IsFreezing()) {
    return;
  }
  for (int fd : table_.Files()) {
    if (table_.IsHere(fd) &&
        guest_.local_files().IsStale(table_.FileOf(fd).version)) {
      Leave(FileTable::File(fd), HostPid{}, nullptr);
    }
  }
}

void RemoteFiles::Leave(FileTable::Selection some, HostPid asker,
                        std::function<void()> then) {
  guest_.HoldThreads(table_.MayChange(some) ? asker : HostPid{});
  leaving_.push_back({some, asker, std::move(then)});
  OnThreadQuiescent();
}

void RemoteFiles::OnThreadQuiescent() {
  fences_.OnThreadQuiescent();
  if (leaving_.empty() || !guest_.IsStill() || deferred_.IsReplaying()) {
    return;
  }
  deferred_.Tell();
  if (deferred_.IsReplaying()) {
    return;
  }
  fast_path_.PatchWaiting();
  const auto leaving = std::exchange(leaving_, {});
  if (std::ranges::any_of(leaving, [](const Leaving& one) {
        return one.some.kind != FileTable::Selection::Kind::kNone;
      })) {
    SendOffsets();
  }
  for (const Leaving& one : leaving) {
    for (int fd : table_.FdsOf(one.some)) {
      table_.Leave(fd, fd);
    }
  }
  for (const Leaving& one : leaving) {
    if (guest_.HasThread(one.asker)) {
      one.then();
    }
  }
  if (leaving_.empty()) {
    guest_.ReleaseThreads();
  }
}

}  // namespace ssi
