#include "checkpoint/files/roll_back.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <map>

#include "base/paths.h"
#include "base/unique_fd.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/folder_contents.h"
#include "checkpoint/files/other_entries.h"
#include "checkpoint/files/renamed_files.h"
#include "checkpoint/store/packing.h"
#include "fs/file_hash.h"

namespace ssi::checkpoint {

namespace {

const StoredFile* FindStored(const Manifest& manifest, std::string_view path) {
  for (const auto& file : manifest.stored()) {
    if (file.path() == path) {
      return &file;
    }
  }
  return nullptr;
}

// Whether the user's file still has the saved contents; there may be more after
// them.
bool IsAsSaved(const Manifest& manifest, const JobFile& file) {
  const StoredFile* stored = FindStored(manifest, file.stored());
  auto fd = Open(file.path(), O_RDONLY | O_NONBLOCK);
  if (stored == nullptr || stored->packing() != StoredFile::PLAIN || !fd) {
    return false;
  }
  auto hash = Sha256OfFile(fd->get(), file.size());
  return hash && *hash == stored->sha256();
}

// A new folder DIR/rolled-back/N.
Result<std::string> MakeAside(const std::string& folder) {
  std::string all = folder + "/rolled-back";
  SSI_TRY(MakeMissingFolders(all));
  for (int i = 1;; ++i) {
    std::string one = fmt::format("{}/{}", all, i);
    if (::mkdir(one.c_str(), 0700) == 0) {
      return one;
    }
    if (errno != EEXIST) {
      return FailErrno(errno, "make {}", one);
    }
  }
}

Status MakeFolderOf(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(),
                                      error);
  return error ? FailErrno(error.value(), "make the folder of {}", path)
               : Status();
}

Status MoveAside(const std::string& path, const std::string& aside) {
  std::string to = aside + path;
  SSI_TRY(MakeFolderOf(to));
  if (::rename(path.c_str(), to.c_str()) == 0) {
    return {};
  }
  if (errno != EXDEV) {
    return FailErrno(errno, "move {} to {}", path, to);
  }
  SSI_TRY(CopyFile(path, to));
  if (::unlink(path.c_str()) != 0) {
    return FailErrno(errno, "remove {}", path);
  }
  return {};
}

// A copy of the checkpoint that came from another node has its own.
Status SetModeAndTime(const Difference& difference) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::array<timespec, 2> times = {
      timespec{0, UTIME_OMIT}, timespec{difference.modified_then / kSecond,
                                        difference.modified_then % kSecond}};
  const char* path = difference.path.c_str();
  if (::chmod(path, difference.mode_then) != 0 ||
      ::utimensat(AT_FDCWD, path, times.data(), 0) != 0) {
    return FailErrno(errno, "mode and time of {}", difference.path);
  }
  return {};
}

// What is there is copied aside first, and stays the same file.
Status PutBack(const std::string& saved, const Difference& difference,
               const std::string& aside) {
  if (difference.kind == Difference::Kind::kGone) {
    SSI_TRY(MakeFolderOf(difference.path));
    SSI_TRY(CopyFile(saved, difference.path));
    return SetModeAndTime(difference);
  }
  if (!difference.is_memory) {
    SSI_TRY(MakeFolderOf(aside + difference.path));
    SSI_TRY(CopyFile(difference.path, aside + difference.path));
  }
  SSI_TRY(CopyOver(saved, difference.path));
  return SetModeAndTime(difference);
}

Status RenameBack(const Difference& difference, const std::string& aside) {
  if (difference.kind == Difference::Kind::kChanged) {
    SSI_TRY(MoveAside(difference.path, aside));
  }
  SSI_TRY(MakeFolderOf(difference.path));
  return ::rename(difference.renamed_to.c_str(), difference.path.c_str()) == 0
             ? Status()
             : FailErrno(errno, "rename {} to {}", difference.renamed_to,
                         difference.path);
}

bool IsThere(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

// Where the job's node is lost with its disk, they are not on this one.
std::vector<std::string> MissingFolders(const Manifest& manifest) {
  std::vector<std::string> missing;
  std::copy_if(manifest.watched_folders().begin(),
               manifest.watched_folders().end(), std::back_inserter(missing),
               [](const auto& folder) { return !IsThere(folder); });
  return missing;
}

// Makes those, and says which modes they are to have when all is in them.
Result<std::map<std::string, mode_t>> MakeWatchedFolders(
    const Manifest& manifest) {
  std::map<std::string, mode_t> made;
  for (int i = 0; i < manifest.watched_folders_size(); ++i) {
    const std::string& folder = manifest.watched_folders(i);
    if (IsThere(folder)) {
      continue;
    }
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    if (error) {
      return FailErrno(error.value(), "make {}", folder);
    }
    // Older checkpoints do not know it.
    if (i < manifest.watched_modes_size() && manifest.watched_modes(i) != 0) {
      made[folder] = manifest.watched_modes(i) & 07777;
    }
  }
  return made;
}

}  // namespace

bool BeginsAsSaved(const Manifest& manifest, const std::string& path) {
  auto its = std::find_if(
      manifest.files().begin(), manifest.files().end(),
      [&path](const JobFile& file) { return file.path() == path; });
  return its != manifest.files().end() && IsAsSaved(manifest, *its);
}

Result<std::vector<Difference>> CompareFiles(const Store& store,
                                             const Manifest& manifest) {
  const std::vector<std::string> missing = MissingFolders(manifest);
  std::vector<std::string> folders;
  std::copy_if(manifest.watched_folders().begin(),
               manifest.watched_folders().end(), std::back_inserter(folders),
               [&missing](const auto& folder) {
                 return std::find(missing.begin(), missing.end(), folder) ==
                        missing.end();
               });
  SSI_ASSIGN(auto contents, LookThrough(folders, store.folder()));
  std::vector<FoundFile> now;
  for (auto& [path, file] : contents.files) {
    now.push_back(std::move(file));
  }
  for (const auto& file : manifest.files()) {
    if (auto found = LookAt(file.path())) {
      now.push_back(*std::move(found));  // counts once
    }
  }
  auto differences = FindDifferences(
      manifest, now,
      [&manifest](const JobFile& file) { return IsAsSaved(manifest, file); });
  FindRenames(manifest, now, differences);
  auto others = CompareEntries(manifest, contents.others);
  differences.insert(differences.end(), others.begin(), others.end());
  for (const auto& folder : missing) {
    Difference& difference = differences.emplace_back();
    difference.kind = Difference::Kind::kGone;
    difference.path = folder;
    difference.other_type = S_IFDIR;
    difference.can_be_undone = true;
  }
  return differences;
}

Result<std::string> RollBack(const Store& store, unsigned number,
                             const Manifest& manifest,
                             std::vector<Difference> differences) {
  bool keeps = std::any_of(
      differences.begin(), differences.end(), [](const Difference& difference) {
        return difference.other_type == 0 && difference.can_be_undone &&
               !difference.is_memory &&
               difference.kind != Difference::Kind::kGone;
      });
  std::string aside;
  if (keeps) {
    SSI_ASSIGN(aside, MakeAside(store.folder()));
  }
  SSI_ASSIGN(auto folders, MakeWatchedFolders(manifest));
  SSI_TRY(ParkRenamed(differences));
  SSI_TRY(MakeGoneEntries(manifest, differences));
  for (const auto& difference : differences) {
    if (!difference.can_be_undone || difference.other_type != 0) {
      continue;
    }
    if (difference.kind == Difference::Kind::kNew) {
      SSI_TRY(MoveAside(difference.path, aside));
      continue;
    }
    if (!difference.renamed_to.empty()) {
      SSI_TRY(RenameBack(difference, aside));
      continue;
    }
    const StoredFile* stored = FindStored(manifest, difference.stored);
    if (stored == nullptr) {
      return Fail(ErrorCode::kInvalid, "the manifest has no {}",
                  difference.stored);
    }
    SSI_TRY(Check(store.PathOf(number), *stored));
    SSI_TRY(PutBack(store.PathOf(number) + "/" + NameOf(*stored), difference,
                    aside));
  }
  SSI_TRY(CloseMadeFolders(manifest, differences));
  SSI_TRY(RemoveNewEntries(differences));
  for (const auto& [folder, mode] : folders) {
    if (::chmod(folder.c_str(), mode) != 0) {
      return FailErrno(errno, "permissions of {}", folder);
    }
  }
  return aside;
}

}  // namespace ssi::checkpoint
