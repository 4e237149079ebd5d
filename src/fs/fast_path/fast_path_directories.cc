#include "fs/fast_path/fast_path_directories.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <time.h>

#include <algorithm>
#include <atomic>
#include <cstring>

#include <spdlog/spdlog.h>

#include "fs/away/path_calls.h"
#include "fs/order/channels.h"
#include "process/memory/memory.h"

namespace ssi {

namespace {

// Reads back the output of a stat call: at least identity, ctime and owner.
std::optional<struct stat> StatOf(const Notification& call) {
  if (call.number == SYS_statx) {
    const auto more =
        ReadObject<struct statx>(call.thread, RemoteAddr{call.args[4]});
    constexpr unsigned kNeeded =
        STATX_UID | STATX_GID | STATX_CTIME | STATX_INO;
    if (!more || (more->stx_mask & kNeeded) != kNeeded) {
      return std::nullopt;
    }
    struct stat info {};
    info.st_dev = ::makedev(more->stx_dev_major, more->stx_dev_minor);
    info.st_ino = more->stx_ino;
    info.st_ctim = {more->stx_ctime.tv_sec, more->stx_ctime.tv_nsec};
    info.st_uid = more->stx_uid;
    info.st_gid = more->stx_gid;
    return info;
  }
  if (call.number != SYS_newfstatat && call.number != SYS_fstat) {
    return std::nullopt;
  }
  const auto info = ReadObject<struct stat>(
      call.thread, RemoteAddr{call.args[call.number == SYS_fstat ? 1 : 2]});
  return info ? std::optional(*info) : std::nullopt;
}

}  // namespace

void FastPathDirectories::CreateTree() {
  using Made = std::shared_ptr<const ConfinedTree>;
  auto take = [this](const Made& made) {
    guest_.sandbox().confined_tree() = confined_tree_ = made;
    state_ = made ? State::kMade : State::kNone;
  };
  if (const Made known = guest_.sandbox().confined_tree();
      known && known->directories() == directories_) {
    take(known);
    return;
  }
  state_ = State::kMaking;
  // Covering a mount point may block on its file server.
  RunMaybeBlocking<Made>(
      AnyMayBlock(directories_) ||
          std::ranges::any_of(directories_, &SharedDirectory::IsInMount),
      workers_,
      [directories = directories_]() -> Made {
        auto made = ConfinedTree::Make(directories);
        if (!made) {
          spdlog::debug("guest: fast path unavailable for path lookups: {}",
                        made.error().message);
          return nullptr;
        }
        return std::make_shared<const ConfinedTree>(*std::move(made));
      },
      take);
}

bool FastPathDirectories::InstallRoots(GuestThreadInterface& thread) {
  roots_ = 0;
  const std::span roots(page_->roots);
  for (const ConfinedTree::Root& root : confined_tree_->roots()) {
    const std::string& path = root.directory.path;
    const auto* place = names_.RootAt(path);
    if (place == nullptr || path.size() > sizeof roots[0].path || path == "/" ||
        roots_ == roots.size()) {
      continue;
    }
    if (!thread.AddFd(root.opened.get(),
                      fast_path::kFirstReservedFd + static_cast<int>(roots_))) {
      return false;
    }
    page_->may_change |= !place->in.lookups_only;
    fast_path::Root& shown = roots[roots_];
    shown = {place->in.device,
             place->in.home_device,
             place->in.home_mount,
             static_cast<std::uint32_t>(path.size()),
             0,
             place->has_fixed_path,
             AreaOf(root.directory),
             {}};
    if (root.directory.IsInMount()) {
      page_->node = root.directory.view().node;
    }
    std::ranges::copy(path, std::begin(shown.path));
    for (fast_path::Root& other : roots.first(roots_++)) {
      if (other.home_device == shown.home_device &&
          other.home_mount != shown.home_mount) {
        other.home_mount = 0;
      }
    }
  }
  return true;
}

bool FastPathDirectories::Give(GuestThreadInterface& thread, int directory,
                               int at) {
  const auto place = names_.FindOpenDirectory(directory);
  if (!place) {
    return false;
  }
  using Opened = std::shared_ptr<const UniqueFd>;
  const Opened outside = place->at.directory;
  if (confined_[directory].of.lock() != outside) {
    confined_[directory] = {outside, nullptr};
    RunMaybeBlocking<Opened>(
        place->in.waits, workers_,
        [confined_tree = confined_tree_, outside,
         prefix = place->in.mount_prefix]() -> Opened {
          auto opened = confined_tree->Open(*outside, prefix);
          return opened ? std::make_shared<const UniqueFd>(*std::move(opened))
                        : nullptr;
        },
        [this, directory, outside](Opened opened) {
          if (confined_[directory].of.lock() == outside) {
            confined_[directory].opened = std::move(opened);
          }
        });
  }
  const Opened twin = confined_[directory].opened;
  const bool given = twin && thread.AddFd(twin->get(), at);
  if (given) {
    confined_.erase(directory);
  }
  return given;
}

void FastPathDirectories::ShowWayFromWorkingDirectory() {
  const std::string& working = names_.working_outside();
  const std::string above = working == "/" ? working : working + "/";
  for (fast_path::Root& root : std::span(page_->roots).first(roots_)) {
    const std::string_view path(
        std::data(root.path),
        std::min<std::size_t>(root.size, sizeof root.path));
    root.relative_start = !working.empty() && path.starts_with(above)
                              ? static_cast<std::uint32_t>(above.size())
                              : 0;
  }
}

void FastPathDirectories::InstallDirectories(GuestThreadInterface& thread,
                                             int directory) {
  if (page_ == nullptr || !names_.AreKnown() || !guest_.AllowsPathCalls()) {
    return;
  }
  if (state_ == State::kUnasked) {
    CreateTree();
  }
  if (state_ == State::kMade && InstallRoots(thread)) {
    state_ = State::kGiven;
  }
  if (state_ != State::kGiven) {
    return;
  }
  page_->umask = names_.umask();
  ShowWayFromWorkingDirectory();
  if (page_->working == Area::kNone &&
      Give(thread, AT_FDCWD, fast_path::kWorkingDirectory)) {
    page_->working = names_.AreaOfDirectory(AT_FDCWD);
  }
  if (0 <= directory && directory < fast_path::kFirstReservedFd &&
      page_->fd_slots[directory] != fast_path::FdSlot::kDirectory &&
      Give(thread, directory, directory)) {
    page_->areas[directory] = names_.AreaOfDirectory(directory);
    page_->fd_slots[directory] = fast_path::FdSlot::kDirectory;
  }
  std::atomic_ref(page_->root_count).store(roots_);
}

void FastPathDirectories::Follow() {
  if (page_ != nullptr && !names_.AreKnown()) {
    page_->root_count = 0;
    page_->working = Area::kNone;
  }
}

void FastPathDirectories::OnLost() {
  if (state_ == State::kGiven) {
    state_ = State::kMade;
    page_->root_count = 0;
    page_->working = Area::kNone;
  }
}

// Skips recently changed files, which could change again with the same ctime.
void FastPathDirectories::OnStatResult(const Notification& call) {
  const auto info = AreInstalled() ? StatOf(InAtForm(call)) : std::nullopt;
  if (!info || info->st_ctim.tv_sec + 1 >= ::time(nullptr)) {
    return;
  }
  const std::uint64_t key = fast_path::KeyOf(
      info->st_dev, info->st_ino, info->st_ctim.tv_sec, info->st_ctim.tv_nsec);
  fast_path::Owner& owner = page_->owners[fast_path::OwnerSlotOf(key)];
  std::atomic_ref(owner.key).store(0);
  owner.user = info->st_uid;
  owner.group = info->st_gid;
  std::atomic_ref(owner.key).store(key);
}

}  // namespace ssi
