#include "fs/shared/shared_directories.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/disabled_features.h"
#include "base/file_system_types.h"
#include "base/path_names.h"
#include "fs/shared/answer_question.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/mount_directories.h"
#include "fs/shared/name_hash.h"
#include "fs/shared/same_file.h"
#include "fs/shared/with_timeout.h"

namespace ssi {

namespace {

// A file unchanged for this many seconds is the same on all nodes: NFS caches
// attributes for at most a minute (nfs(5), acregmax).
constexpr std::int64_t kUnchangedFor = 60;

// Uses the canonical path, which is how /proc shows the files inside.
Result<SharedDirectory> InspectDirectory(const std::string& given_path,
                                         const Mounts& mounts) {
  std::error_code unused;
  const std::string path =
      std::filesystem::canonical(given_path, unused).native();
  SSI_ASSIGN(FileStat look, StatFile(path.empty() ? given_path : path));
  if (!S_ISDIR(look.mode)) {
    return Fail(ErrorCode::kInvalid, "{} is not a directory", path);
  }
  auto mounted = mounts.find(look.mount);
  const FileSystemType type =
      FindFileSystemType(mounted == mounts.end() ? "" : mounted->second.type);
  struct statfs system{};
  ::statfs(path.c_str(), &system);
  return SharedDirectory{
      .path = path,
      .mount = look.mount,
      .shows_late = type.IsWeaklyCoherent() || IsFeatureDisabled("coherence"),
      .device = look.file_system,
      .waits = !type.Has(FileSystemType::kReportsChanges) ||
               IsFeatureDisabled("local_disks"),
      .read_only = (system.f_flags & ST_RDONLY) != 0,
      .appends_race = type.Has(FileSystemType::kAppendsRace)};
}

}  // namespace

std::string SharedDirectory::LocalPathOf(const std::string& of) const {
  return of == mount_prefix ? "/" : of.substr(mount_prefix.size());
}

mfs::MountView SharedDirectory::view() const {
  return {mfs::HashOfName(
      std::string_view(mount_prefix).substr(mount_prefix.rfind('/') + 1))};
}

std::uint64_t SharedDirectory::InodeAtHome(const FileStat& file) const {
  return IsInMount() ? view().InodeOf(file.file_system, file.inode)
                     : file.inode;
}

bool IsSeenByAllClients(const FileStat& file) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::int64_t last = std::max(file.modified_at, file.changed_at);
  return ::time(nullptr) - last / kSecond > kUnchangedFor;
}

bool MayBeShared(const SharedDirectories& directories,
                 const std::string& path) {
  return std::ranges::any_of(directories,
                             [&path](const SharedDirectory& directory) {
                               return IsInOrBelow(path, directory.path);
                             });
}

const SharedDirectory* InnermostDirectory(const SharedDirectories& directories,
                                          const std::string& path) {
  const SharedDirectory* innermost = nullptr;
  for (const SharedDirectory& directory : directories) {
    if (IsInOrBelow(path, directory.path) &&
        (innermost == nullptr ||
         directory.path.size() > innermost->path.size())) {
      innermost = &directory;
    }
  }
  return innermost;
}

const SharedDirectory* FindDirectory(const SharedDirectories& directories,
                                     const std::string& path,
                                     std::uint64_t mount) {
  auto found =
      std::ranges::find_if(directories, [&](const SharedDirectory& directory) {
        return directory.mount == mount && IsInOrBelow(path, directory.path);
      });
  return found == directories.end() ? nullptr : &*found;
}

SharedDirectories CoherentDirectories(SharedDirectories directories) {
  std::erase_if(directories, [](const SharedDirectory& directory) {
    return directory.shows_late || directory.is_static;
  });
  return directories;
}

bool AnyMayBlock(const SharedDirectories& directories) {
  return std::ranges::any_of(directories, &SharedDirectory::waits);
}

std::vector<std::string> DirectoriesToShare(
    const std::vector<std::string>& declared, const Mounts& mounts) {
  std::vector<std::string> directories = declared;
  for (const auto& [number, mounted] : mounts) {
    if (FindFileSystemType(mounted.type).IsCluster()) {
      directories.push_back(mounted.point);
    }
  }
  std::ranges::sort(directories);
  auto twice = std::ranges::unique(directories);
  directories.erase(twice.begin(), twice.end());
  return directories;
}

Result<InspectedDirectories> InspectDirectories(
    const std::vector<std::string>& paths, std::chrono::milliseconds limit,
    const std::vector<std::string>& static_paths) {
  using Found = InspectedDirectories;
  auto look = [paths](CurrentPath& at) -> Result<Found> {
    Found found;
    SSI_ASSIGN(Mounts mounts, ReadMounts());
    for (const auto& path : paths) {
      at.Set(path);
      if (auto directory = InspectDirectory(path, mounts)) {
        found.directories.push_back(*std::move(directory));
      } else {
        found.missing.push_back(path);
      }
    }
    return found;
  };
  SSI_ASSIGN(Found found, GetWithTimeout<Found>(limit, std::move(look)));
  for (auto& directory : found.directories) {
    directory.is_static = std::ranges::contains(static_paths, directory.path);
  }
  // A process would not even see its own writes, which are made at home.
  std::erase_if(found.directories, [](const SharedDirectory& directory) {
    return directory.shows_late && !directory.is_static && !directory.read_only;
  });
  return found;
}

Result<DirectoryQuestion> AskForDirectories(
    const std::vector<std::string>& paths, std::chrono::milliseconds limit,
    const std::vector<std::string>& static_paths,
    const std::string& mount_point) {
  SSI_ASSIGN(InspectedDirectories found,
             InspectDirectories(paths, limit, static_paths));
  FileInquiry::Needs needs;
  for (const auto& directory : found.directories) {
    // A local directory requires the same kernel instead of a marker: programs
    // would see the marker, and another kernel has no coherent view of a local
    // disk anyway. For a static one, either will do.
    needs[directory.path] = {AskedFile::SAME,
                             R_OK,
                             !directory.waits || directory.is_static,
                             directory.shows_late,
                             directory.read_only,
                             directory.is_static};
  }
  SSI_ASSIGN(FileInquiry inquiry, FileInquiry::Begin(needs, limit));
  if (auto mount = InspectMount(mount_point, limit)) {
    inquiry.AddMountPoint(mount_point);
    found.directories.push_back(*std::move(mount));
  }
  return DirectoryQuestion{std::move(found.directories),
                           std::move(found.missing), std::move(inquiry)};
}

SharedDirectories FindDirectories(const FileQuestion& question,
                                  std::chrono::milliseconds limit) {
  return FindDirectories(
      question, AnswerFileQuestion(question, limit).value_or(FileAnswer()),
      limit);
}

SharedDirectories FindDirectories(const FileQuestion& question,
                                  const FileAnswer& answer,
                                  std::chrono::milliseconds limit) {
  // Captures by value, because the thread may be abandoned on timeout.
  auto look = [question, answer](CurrentPath& at) -> Result<SharedDirectories> {
    SharedDirectories same;
    SSI_ASSIGN(Mounts mounts, ReadMounts());
    for (int i = 0; i < answer.files_size(); ++i) {
      const std::string& path = question.files(i).path();
      at.Set(path);
      auto directory = answer.files(i).state() == SeenFile::AS_NEEDED
                           ? InspectDirectory(path, mounts)
                           : Fail(ErrorCode::kUnsupported, "{}", path);
      if (!directory) {
        continue;
      }
      // This node may be home's file server.
      const AskedFile& at_home = question.files(i);
      directory->shows_late |= at_home.shows_late();
      directory->is_static =
          at_home.is_static() || (at_home.read_only() && directory->read_only);
      if (!directory->shows_late || directory->is_static) {
        same.push_back(*std::move(directory));
      }
    }
    return same;
  };
  return GetWithTimeout<SharedDirectories>(limit, std::move(look))
      .value_or(SharedDirectories());
}

Result<UniqueFd> OpenShared(const SharedDirectories& directories,
                            const std::string& path, std::uint64_t inode,
                            int flags) {
  auto is_same = [&](const FileStat& look) {
    const SharedDirectory* directory =
        FindDirectory(directories, path, look.mount);
    return directory != nullptr && S_ISREG(look.mode) &&
           directory->InodeAtHome(look) == inode &&
           (!directory->shows_late || IsSeenByAllClients(look));
  };
  const SharedDirectory* innermost = InnermostDirectory(directories, path);
  const std::string local =
      innermost != nullptr ? innermost->LocalPathOf(path) : path;
  // Check by path first: opening a device can have side effects.
  SSI_ASSIGN(FileStat named, StatFile(local));
  if (is_same(named)) {
    SSI_ASSIGN(UniqueFd file,
               Open(local, (flags & kReopenFlags) | O_NOFOLLOW | O_NOCTTY));
    SSI_ASSIGN(FileStat opened, StatFile(file.get()));
    if (is_same(opened)) {
      return file;
    }
  }
  return Fail(ErrorCode::kUnsupported, "{} is a different file here", path);
}

}  // namespace ssi
