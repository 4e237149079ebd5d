#include "checkpoint/objects/directory_listings.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <vector>

#include "base/path_names.h"
#include "base/unique_fd.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/objects/job_fds.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// For each listing: "PID FD ", then the read and the unread names. A name ends
// with a null byte, and a set with an empty name.
constexpr const char* kListingsImage = "/listings";

// Leaves the offset at the end.
Result<std::vector<ListedEntry>> ReadOnward(const UniqueFd& directory) {
  std::vector<ListedEntry> entries;
  std::vector<dirent64> buffer(256);
  for (;;) {
    const ssize_t size = ::getdents64(directory.get(), buffer.data(),
                                      buffer.size() * sizeof(dirent64));
    if (size < 0) {
      return FailErrno(errno, "read a directory that the job has open");
    }
    if (size == 0) {
      return entries;
    }
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(
          reinterpret_cast<const char*>(buffer.data()) + at);
      entries.push_back({entry->d_name, entry->d_off});
      at += entry->d_reclen;
    }
  }
}

Status SeekInDirectory(const UniqueFd& directory, std::int64_t offset) {
  return ::lseek(directory.get(), offset, SEEK_SET) >= 0
             ? Status()
             : FailErrno(errno, "seek in a directory that the job has open");
}

Result<std::vector<ListedEntry>> ReadFromOffset(const UniqueFd& directory,
                                                std::int64_t offset) {
  SSI_TRY(SeekInDirectory(directory, offset));
  return ReadOnward(directory);
}

std::set<std::string> NamesOfListed(std::span<const ListedEntry> entries) {
  std::set<std::string> names;
  for (const ListedEntry& entry : entries) {
    if (entry.name != "." && entry.name != "..") {
      names.insert(entry.name);
    }
  }
  return names;
}

// Returns false if no offset fits. Prefers `former`.
Result<bool> GoOnListing(const UniqueFd& directory, std::int64_t former,
                         const ListingProgress& progress) {
  SSI_ASSIGN(const auto all, ReadFromOffset(directory, 0));
  if (const auto rest = ReadFromOffset(directory, former)) {
    const std::set<std::string> ahead = NamesOfListed(*rest);
    if (std::ranges::none_of(all, [&](const ListedEntry& entry) {
          return (ahead.contains(entry.name) ? progress.read : progress.unread)
              .contains(entry.name);
        })) {
      SSI_TRY(SeekInDirectory(directory, former));
      return true;
    }
  }
  const auto offset = OffsetToGoOn(all, progress);
  SSI_TRY(SeekInDirectory(directory, offset.value_or(former)));
  return offset.has_value();
}

// Reads through the job's own description: before Linux 6.6, tmpfs has a cursor
// there, and its offset is wrong once entries have been removed.
Result<ListingProgress> ProgressOf(const JobFd& fd, std::int64_t offset) {
  SSI_ASSIGN(const UniqueFd directory, DuplicateJobFd(fd.Location()));
  const auto rest = ReadOnward(directory);
  const auto all = rest ? ReadFromOffset(directory, 0) : rest;
  SSI_TRY(SeekInDirectory(directory, offset));
  SSI_TRY(all);
  ListingProgress progress{NamesOfListed(*all), NamesOfListed(*rest)};
  std::erase_if(progress.read, [&progress](const std::string& name) {
    return progress.unread.contains(name);
  });
  SSI_TRY(GoOnListing(directory, offset, progress));
  return progress;
}

// Creates the entries anew, those of `first` first. XFS, Btrfs and tmpfs list
// them in that order or its reverse. An emptied directory has no free slots.
Status RelinkInOrder(const UniqueFd& directory,
                     const std::set<std::string>& first,
                     const std::set<std::string>& second) {
  constexpr const char* kAside = ".ssi-listing";
  const int fd = directory.get();
  if (::mkdirat(fd, kAside, 0700) != 0) {
    return FailErrno(errno, "reorder a directory that the job has open");
  }
  SSI_ASSIGN(const UniqueFd aside, OpenAt(fd, kAside, O_PATH | O_DIRECTORY));
  std::vector<const char*> moved;
  for (const auto* names : {&first, &second}) {
    for (const std::string& name : *names) {
      if (::renameat(fd, name.c_str(), aside.get(), name.c_str()) == 0) {
        moved.push_back(name.c_str());
      }
    }
  }
  for (const char* name : moved) {
    if (::renameat(aside.get(), name, fd, name) != 0) {
      return FailErrno(errno, "move {} back", name);
    }
  }
  ::unlinkat(fd, kAside, AT_REMOVEDIR);
  return {};
}

Status RestoreListing(const Manifest& manifest, const FdLocation& location,
                      const ListingProgress& progress) {
  const HostPid pid{location.pid()};
  const std::string path = TargetOf(FdPath(pid, location.fd()));
  const std::int64_t offset = FdInfo::Read(pid, location.fd()).position;
  SSI_ASSIGN(const UniqueFd directory, DuplicateJobFd(location));
  SSI_ASSIGN(bool fits, GoOnListing(directory, offset, progress));
  const std::string& temporary = manifest.temporary_directory();
  const bool is_private = IsPrivatePath(manifest.task(), path) ||
                          (!temporary.empty() && IsInOrBelow(path, temporary));
  for (const bool is_reversed : {false, true}) {
    if (!fits && is_private) {
      SSI_TRY(is_reversed
                  ? RelinkInOrder(directory, progress.unread, progress.read)
                  : RelinkInOrder(directory, progress.read, progress.unread));
      SSI_ASSIGN(fits, GoOnListing(directory, offset, progress));
    }
  }
  if (fits) {
    return {};
  }
  auto refusal =
      Fail(ErrorCode::kUnsupported,
           "it was in the middle of listing {} on {}, and would skip "
           "or repeat entries, since they have another order here",
           path, manifest.node());
  refusal.error().sys_errno = kListingHasOtherOrder;
  return refusal;
}

void WriteNameSet(std::ostream& out, const std::set<std::string>& names) {
  for (const std::string& name : names) {
    out << name << '\0';
  }
  out << '\0';
}

std::set<std::string> ReadNameSet(std::istream& in) {
  std::set<std::string> names;
  for (std::string name; std::getline(in, name, '\0') && !name.empty();) {
    names.insert(name);
  }
  return names;
}

}  // namespace

std::optional<std::int64_t> OffsetToGoOn(std::span<const ListedEntry> entries,
                                         const ListingProgress& progress) {
  std::int64_t offset = 0;
  bool has_passed_unread = false;
  for (const ListedEntry& entry : entries) {
    has_passed_unread |= progress.unread.contains(entry.name);
    if (!has_passed_unread) {
      offset = entry.next;
    } else if (progress.read.contains(entry.name)) {
      return std::nullopt;
    }
  }
  return offset;
}

Status SaveListings(std::span<const HostPid> processes,
                    const std::string& images) {
  SSI_ASSIGN(const JobFds fds, ReadJobFds(processes));
  std::ofstream out;
  for (const JobFd& fd : DistinctFds(fds, [](const OpenFile& file) {
         return S_ISDIR(file.mode) && !file.deleted &&
                !IsInOrBelow(file.name, "/proc") &&
                !IsInOrBelow(file.name, "/sys");
       })) {
    const std::int64_t offset = FdInfo::Read(fd.pid, fd.file.fd).position;
    if (offset == 0) {
      continue;
    }
    SSI_ASSIGN(const ListingProgress progress, ProgressOf(fd, offset));
    if (!out.is_open()) {
      out.open(images + kListingsImage);
    }
    out << Raw(fd.pid) << ' ' << fd.file.fd << ' ';
    WriteNameSet(out, progress.read);
    WriteNameSet(out, progress.unread);
    if (!out.flush()) {
      return FailErrno(errno, "write {}{}", images, kListingsImage);
    }
  }
  return {};
}

Status RestoreListings(const Manifest& manifest, const std::string& images) {
  std::ifstream in(images + kListingsImage);
  for (int pid = 0, fd = 0; in >> pid >> fd && in.ignore();) {
    FdLocation location;
    location.set_pid(pid);
    location.set_fd(fd);
    const ListingProgress progress{ReadNameSet(in), ReadNameSet(in)};
    SSI_TRY(RestoreListing(manifest, location, progress));
  }
  return {};
}

}  // namespace ssi::checkpoint
