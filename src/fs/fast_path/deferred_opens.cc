#include "fs/fast_path/deferred_opens.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ranges>

#include <spdlog/spdlog.h>

#include "fs/order/channels.h"
#include "process/descriptors/file_descriptions.h"
#include "process/kernel.h"
#include "process/procfs/fd_info.h"
#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

using fast_path::FdSlot;

namespace {

constexpr std::chrono::milliseconds kLongestDeferral{20};

// Whether the call's effect on home's fd table, if any, can be tracked here.
bool IsFollowed(const Notification& made, supervisor::FileUse use) {
  const int call = made.number;
  using supervisor::FileUse;
  return supervisor::IsDataCall(use) || supervisor::IsPathCall(use) ||
         use == FileUse::kOpens || use == FileUse::kCopies ||
         use == FileUse::kMaps || use == FileUse::kMoves ||
         use == FileUse::kSetsFlags || call == SYS_close ||
         use == FileUse::kLists || call == SYS_getcwd ||
         (call == SYS_fcntl && use == FileUse::kAtHome) ||
         (call == SYS_ioctl &&
          (made.args[1] == TCGETS || made.args[1] == FIOCLEX ||
           made.args[1] == FICLONE));
}

}  // namespace

// ---- fd allocation ----------------------------------------------------------

void DeferredOpens::BeforeOpen() {
  if (used_fds_state_ == UsedFdsState::kKnown) {
    Allow();
  } else if (used_fds_state_ == UsedFdsState::kUnknown &&
             names_.AreInstalled() && guest_.HasOneThread()) {
    used_fds_state_ = UsedFdsState::kAsked;
    guest_.Send(proto::session::kAskUsedFds, 0, {{}});
  }
}

void DeferredOpens::Learn(const wire::TakenNumbers& used_fds) {
  if (used_fds_state_ != UsedFdsState::kAsked) {
    return;
  }
  used_fds_state_ =
      guest_.HasOneThread() ? UsedFdsState::kRefused : UsedFdsState::kUnknown;
  if (used_fds.below() == 0 || !guest_.HasOneThread() ||
      guest_.IsSizeLimited()) {
    return;
  }
  const std::span known(page_->fd_slots);
  std::array<FdSlot, fast_path::kFirstReservedFd> now{};
  now.fill(FdSlot::kFreed);
  for (const std::uint32_t fd : used_fds.taken()) {
    if (fd < now.size()) {
      now.at(fd) =
          known[fd] == FdSlot::kDirectory ? FdSlot::kDirectory : FdSlot::kTaken;
    }
  }
  std::ranges::copy(now, known.begin());
  below_ = std::min<std::uint32_t>(used_fds.below(), now.size());
  used_fds_state_ = UsedFdsState::kKnown;
  Allow();
}

void DeferredOpens::Allow() {
  page_->opens_below = below_;
  has_opened_ = true;
  if (!timer_.running()) {
    timer_.Start(kLongestDeferral,
                 [this, opened = page_->opened] { OnTick(opened); });
  }
}

// Polling stops for a process that no longer opens files; its next open is
// notified.
void DeferredOpens::OnTick(std::uint32_t opened) {
  const bool was_allowed = page_->opens_below != 0;
  if (page_->opened == opened) {
    page_->opens_below = 0;
  }
  if (was_allowed) {
    timer_.Start(kLongestDeferral,
                 [this, now = page_->opened] { OnTick(now); });
  }
  // A process that keeps opening files is likely to close them soon. In the
  // mount only /proc/PID/fd at home waits for the replay, which is slow.
  constexpr int kMaxBusyTicks = 2;
  constexpr int kMaxBusyTicksInMount = 50;
  const bool has_static = std::ranges::any_of(
      std::views::iota(0, fast_path::kFirstReservedFd),
      [this](int fd) { return AreaOf(fd) == Area::kStatic; });
  const bool is_busy = page_->opened != opened;
  busy_ticks_ = is_busy && Any() ? busy_ticks_ + 1 : 0;
  if (!IsReplaying() && Any() &&
      (!is_busy ||
       busy_ticks_ > (has_static ? kMaxBusyTicks : kMaxBusyTicksInMount))) {
    busy_ticks_ = 0;
    hooks_.is_due();
  }
}

void DeferredOpens::Forget(int first, int last) {
  for (int at = std::max(first, 0);
       page_ != nullptr && at <= last && at < fast_path::kFirstReservedFd;
       ++at) {
    FdSlot& slot = page_->fd_slots[at];
    if (slot == FdSlot::kDirectory || slot == FdSlot::kPlaceholder) {
      slot = FdSlot::kTaken;
    }
  }
}

void DeferredOpens::OnMade(const Notification& call,
                           const supervisor::FileCall& does,
                           std::int64_t result) {
  using supervisor::FileUse;
  if (used_fds_state_ == UsedFdsState::kUnknown || IsRestart(result)) {
    return;
  }
  if (!IsFollowed(call, does.use)) {
    InvalidateFds();
    return;
  }
  const bool gives =
      does.use == FileUse::kOpens || does.use == FileUse::kCopies;
  const std::int64_t at = call.number == SYS_close ? does.number
                          : gives                  ? result
                                                   : -1;
  if (0 <= at && at < fast_path::kFirstReservedFd) {
    page_->fd_slots[at] = gives ? FdSlot::kTaken : FdSlot::kFreed;
  }
}

void DeferredOpens::InvalidateFds() {
  if (used_fds_state_ == UsedFdsState::kKnown ||
      used_fds_state_ == UsedFdsState::kRefused) {
    used_fds_state_ = UsedFdsState::kUnknown;
    page_->opens_below = 0;
  }
}

// ---- files ------------------------------------------------------------------

void DeferredOpens::OnDirectory(int fd) {
  if (page_ != nullptr && fd < fast_path::kFirstReservedFd) {
    page_->fd_slots[fd] = FdSlot::kDirectory;
  }
}

Area DeferredOpens::AreaOf(int fd) const {
  if (!MayBeAny() || fd < 0 || fd >= fast_path::kFirstReservedFd ||
      !fast_path::IsDeferred(page_->fd_slots[fd])) {
    return Area::kNone;
  }
  return page_->areas[fd] == Area::kMount ? Area::kMount : Area::kStatic;
}

bool DeferredOpens::IsFile(int fd) const {
  return Has(fd) && page_->fd_slots[fd] == FdSlot::kDeferredFile;
}

bool DeferredOpens::Any() const {
  return MayBeAny() &&
         std::ranges::any_of(page_->fd_slots, fast_path::IsDeferred);
}

std::optional<DeferredOpens::Found> DeferredOpens::Find(int fd) const {
  return Has(fd) ? Inspect(fd) : std::nullopt;
}

std::optional<DeferredOpens::Found> DeferredOpens::Inspect(int fd) const {
  const FdInfo info = FdInfo::Read(guest_.pid(), fd);
  const auto process = PidFdOpen(Raw(guest_.pid()));
  auto file = info.IsOpen() && process
                  ? PidFdGetFd(process->get(), fd)
                  : Fail(ErrorCode::kGone, "it is not open");
  if (!file) {
    return std::nullopt;
  }
  auto named = names_.confined_tree()->NameOf(*file, info.mount);
  if (!named) {
    return std::nullopt;
  }
  const SharedDirectory& directory = named->root->directory;
  Found found{
      std::make_shared<const UniqueFd>(*std::move(file)), {}, &directory};
  found.file.fds = {fd};
  found.file.path = std::move(named->path);
  found.file.inode =
      directory.IsInMount()
          ? directory.InodeAtHome(
                StatFile(found.opened->get()).value_or(FileStat()))
          : info.inode.value_or(0);
  found.file.flags = info.flags;
  found.file.position = info.position;
  return found;
}

std::optional<int> DeferredOpens::OriginalOf(int fd) const {
  const auto original = std::ranges::find_if(replaying_, [&](const auto&
                                                                 entry) {
    return MayShareDescription({guest_.pid(), entry.first}, {guest_.pid(), fd});
  });
  return original != replaying_.end() ? std::optional(original->first)
                                      : std::nullopt;
}

void DeferredOpens::Tell() {
  for (int at = 0; MayBeAny() && at < fast_path::kFirstReservedFd; ++at) {
    const FdSlot slot = page_->fd_slots[at];
    if (!fast_path::IsDeferred(slot)) {
      continue;
    }
    page_->fd_slots[at] = FdSlot::kTaken;
    if (auto found = Inspect(at)) {
      PendingOpen pending{*std::move(found), slot == FdSlot::kDeferredDirectory,
                          OriginalOf(at)};
      replaying_[at] = std::move(pending);
    }
  }
  if (IsReplaying()) {
    Send();
  }
}

void DeferredOpens::Send() {
  wire::OpenedThere opened;
  for (const auto& [fd, one] : replaying_) {
    auto& file = *opened.add_files();
    file.set_number(fd);
    const SharedFile& found = one.found.file;
    if (one.copy_of) {
      file.set_copy_of(*one.copy_of);
      file.set_flags(found.flags & O_CLOEXEC);
    } else if (one.how == Try::kNothing) {
      file.set_path("/");
      file.set_flags(O_PATH | (found.flags & O_CLOEXEC));
    } else {
      file.set_path(one.parked
                        ? one.parked->PathIn(one.found.directory->mount_prefix)
                        : found.path);
      file.set_flags(found.flags);
      file.set_inode(found.inode);
      file.set_position(found.position);
    }
  }
  if (const auto bytes = proto::EncodeMessage(opened)) {
    guest_.Send(proto::session::kOpenedThere, 0, {*bytes});
  }
}

void DeferredOpens::Take(int fd, const PendingOpen& told) {
  SharedFile file = told.found.file;
  file.flags &= ~O_CLOEXEC;
  if (told.how == Try::kNothing) {
    spdlog::error(
        "guest: descriptor {} is lost: {} disappeared before the home node "
        "could open it",
        fd, file.path);
    return;
  }
  if (told.copy_of && table_.IsHere(*told.copy_of)) {
    table_.Copy(*told.copy_of, fd);
  } else if (told.copy_of || (told.parked && (file.flags & O_APPEND) != 0)) {
    return;  // the file host may have taken the description, and changes it
  } else {
    table_.Add(file, told.found.opened, ssi::AreaOf(*told.found.directory),
               told.is_directory ? FileTable::Type::kDirectory
                                 : FileTable::Type::kFile);
  }
  table_.SetCloseOnExec(fd, fd, (told.found.file.flags & O_CLOEXEC) != 0);
  if (told.is_directory) {
    OnDirectory(fd);
  }
}

void DeferredOpens::OnReplayed(const wire::OpenedThere& failed) {
  if (!IsReplaying()) {
    return;
  }
  std::erase_if(replaying_, [&](const auto& entry) {
    const bool has_failed = std::ranges::any_of(
        failed.files(), [&](auto& one) { return one.number() == entry.first; });
    const bool is_over = !has_failed || entry.second.how == Try::kNothing;
    if (is_over) {
      Take(entry.first, entry.second);
    }
    return is_over;
  });
  if (!IsReplaying()) {
    hooks_.told();
    return;
  }
  for (auto& [fd, one] : replaying_) {
    ChooseNextTry(fd, one);
  }
  Send();
}

void DeferredOpens::ChooseNextTry(int fd, PendingOpen& one) {
  auto now = one.how == Try::kByPath ? Inspect(fd) : std::nullopt;
  if (now && now->file.path != one.found.file.path &&
      !now->file.path.ends_with(" (deleted)")) {
    one.how = Try::kByNewPath;
    one.found = *std::move(now);
    return;
  }
  const bool may_park =
      one.how < Try::kByToken && one.found.directory->IsInMount();
  one.parked = may_park
                   ? ParkedFile::Park(loop_, one.found.opened).value_or(nullptr)
                   : nullptr;
  one.how = one.parked ? Try::kByToken : Try::kNothing;
}

}  // namespace ssi
