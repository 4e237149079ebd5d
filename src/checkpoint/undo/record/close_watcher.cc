#include "checkpoint/undo/record/close_watcher.h"

#include <sys/inotify.h>
#include <unistd.h>

#include "checkpoint/undo/log/file_info.h"
#include "process/memory/vmas.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::undo {

namespace {

bool IsOpenAs(FdOfThread holder, const FileInfo& file, bool for_writing) {
  const auto info = ReadCachedInfo(FdPath(holder.thread, holder.fd));
  return info && KeyOf(*info) == KeyOf(file) &&
         (!for_writing || FdInfo::Read(holder.thread, holder.fd).IsWritable());
}

// Some file systems show another device number in /proc/PID/maps.
bool IsMapped(HostPid process, const FileInfo& file, bool only_shared) {
  return std::ranges::any_of(
      ReadVmaRanges(process).value_or(std::vector<Vma>()),
      [&](const Vma& area) {
        return area.inode == file.inode() &&
               (!only_shared || area.kind == Vma::Kind::kShared);
      });
}

// An exiting process loses this link before it closes its files.
bool IsDying(HostPid process) {
  return ProcLink(LivingThread(process), "exe").empty();
}

// For a file that only this process has opened. Returns false if in doubt.
bool HasClosed(HostPid process, const FileInfo& file) {
  const auto has_fd = [&] {
    const HostPid thread = LivingThread(process);
    return std::ranges::any_of(DescriptorsOf(thread), [&](int fd) {
      return IsOpenAs({thread, fd}, file, /*for_writing=*/true);
    });
  };
  const bool is_found = has_fd();  // one scan may miss a new duplicate
  return !is_found && !has_fd() && ChildrenOf(Raw(process)).empty() &&
         !IsDying(process);
}

}  // namespace

bool IsMappedShared(HostPid process, const FileInfo& file) {
  return IsMapped(process, file, /*only_shared=*/true);
}

// This process counts as a reader, since it holds the files that guests have
// mapped.
bool IsOpenInJob(const FileInfo& file, bool for_writing) {
  return std::ranges::any_of(AllProcesses(), [&](HostPid process) {
    const HostPid thread = LivingThread(process);
    return std::ranges::any_of(
               DescriptorsOf(thread),
               [&](int fd) {
                 return IsOpenAs({thread, fd}, file, for_writing);
               }) ||
           IsMapped(thread, file, for_writing);
  });
}

std::vector<FdOfThread> WritersInJob(const FileInfo& file) {
  std::vector<FdOfThread> writers;
  for (const HostPid process : AllProcesses()) {
    const HostPid thread = LivingThread(process);
    for (const int fd : DescriptorsOf(thread)) {
      if (IsOpenAs({thread, fd}, file, /*for_writing=*/true)) {
        writers.push_back({thread, fd});
      }
    }
  }
  return writers;
}

CloseWatcher::CloseWatcher(Loop& loop, std::function<void()> on_ready)
    : inotify_(::inotify_init1(IN_CLOEXEC | IN_NONBLOCK)) {
  if (inotify_.valid()) {
    ready_.emplace(loop, inotify_.get(), std::move(on_ready));
  }
}

void CloseWatcher::Add(const FilePtr& file, const std::string& access,
                       FdOfThread holder, bool can_map) {
  const auto [entry, is_new] =
      open_.try_emplace(file, OpenFile{holder, can_map});
  OpenFile& open = entry->second;
  open.opens += holder.fd < 0 ? 2 : 1;
  if (is_new) {
    open.watch =
        ::inotify_add_watch(inotify_.get(), access.c_str(), IN_CLOSE_WRITE);
  }
  if (open.watch >= 0) {
    watches_[open.watch] = file;
  }
}

// It counts as an open: a node on the same kernel causes events too.
void CloseWatcher::AddGuest(const FilePtr& file, FdOfThread holder) {
  Add(file, FdPath(holder.thread, holder.fd), holder, /*can_map=*/false);
  file->guests.insert(holder.thread);
}

void CloseWatcher::RemoveGuest(HostPid process) {
  for (const auto& [file, open] : open_) {
    file->guests.erase(process);
  }
}

void CloseWatcher::Remove(const FilePtr& file) {
  file->guests.clear();
  if (const auto entry = open_.extract(file);
      entry && watches_.erase(entry.mapped().watch) > 0) {
    ::inotify_rm_watch(inotify_.get(), entry.mapped().watch);
  }
}

void CloseWatcher::Clear() {
  while (!open_.empty()) {
    Remove(FilePtr(open_.begin()->first));
  }
}

bool CloseWatcher::IsOnlyOpen(const FilePtr& file, FdOfThread holder) const {
  const auto found = open_.find(file);
  return found != open_.end() && found->second.opens == 1 &&
         found->second.can_map && found->second.holder.fd == holder.fd &&
         found->second.holder.thread == holder.thread;
}

std::vector<FilePtr> CloseWatcher::TakeClosed(bool polls) {
  std::set<FilePtr> candidates = ReadEvents();
  for (auto at = open_.begin(); polls && at != open_.end(); ++at) {
    if (at->second.watch < 0) {
      candidates.insert(at->first);
    }
  }
  std::vector<FilePtr> closed;
  for (const FilePtr& file : candidates) {
    if (!IsStillOpen(*file, open_.at(file))) {
      closed.push_back(file);
      Remove(file);
    }
  }
  return closed;
}

// Events about files have no name. One that is lost leaves its file open.
std::set<FilePtr> CloseWatcher::ReadEvents() {
  constexpr std::size_t kInts =
      sizeof(inotify_event) / sizeof(int);  // wd is first
  std::array<int, 64 * kInts> events{};
  std::set<FilePtr> files;
  for (ssize_t size = sizeof events; size == sizeof events;) {
    size = ::read(inotify_.get(), events.data(), sizeof events);
    for (std::size_t i = 0; static_cast<ssize_t>(i * sizeof(int)) < size;
         i += kInts) {
      if (const auto found = watches_.find(events.at(i));
          found != watches_.end()) {
        files.insert(found->second);
      }
    }
  }
  return files;
}

// An event may be about another description of the file, even another
// program's.
bool CloseWatcher::IsStillOpen(const TrackedFile& file, const OpenFile& open) {
  if (IsOpenAs(open.holder, file.info, /*for_writing=*/true)) {
    return true;
  }
  if (!file.IsUntrapped()) {
    return false;  // further writes would be trapped anyway
  }
  if (open.opens == 1 && open.watch >= 0) {
    return open.can_map && IsMappedShared(open.holder.thread, file.info);
  }
  // A guest's own open and its node's. Spares a large job the scans below.
  if (open.opens == 2 && open.watch >= 0 && !open.can_map &&
      file.guests.contains(open.holder.thread) &&
      HasClosed(open.holder.thread, file.info)) {
    return false;
  }
  // One scan misses an fd that the job duplicates and closes meanwhile.
  const bool is_found = IsOpenInJob(file.info, /*for_writing=*/true);
  return is_found || IsOpenInJob(file.info, /*for_writing=*/true) ||
         std::ranges::any_of(file.guests, IsDying);
}

}  // namespace ssi::undo
