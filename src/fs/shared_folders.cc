#include "fs/shared_folders.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/taken_away.h"
#include "fs/answer_question.h"
#include "fs/local_file_system.h"
#include "fs/look_at_file.h"
#include "fs/same_file.h"
#include "fs/within.h"

namespace ssi {

namespace {

// How a file is used, and not how it was made.
constexpr int kFlagsOfUse =
    O_ACCMODE | O_APPEND | O_NONBLOCK | O_SYNC | O_DSYNC | O_DIRECT | O_NOATIME;

// A file that has not changed for so long is the same everywhere: NFS knows
// what is new after a minute at most (nfs(5), acregmax).
constexpr std::int64_t kUnchangedFor = 60;

bool IsOld(const FileLook& file) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::int64_t last = std::max(file.modified_at, file.changed_at);
  return ::time(nullptr) - last / kSecond > kUnchangedFor;
}

// By the name that /proc has for what is in it.
Result<SharedFolder> LookAtFolder(const std::string& name,
                                  const Mounts& mounts) {
  std::error_code unused;
  const std::string path = std::filesystem::canonical(name, unused).native();
  SSI_ASSIGN(FileLook look, LookAtFile(path.empty() ? name : path));
  if (!S_ISDIR(look.mode)) {
    return Fail(ErrorCode::kInvalid, "{} is no folder", path);
  }
  auto mounted = mounts.find(look.mount);
  struct statfs system {};
  const bool is_local = ::statfs(path.c_str(), &system) == 0 && IsLocal(system);
  return SharedFolder{
      path,
      look.mount,
      mounted == mounts.end() || ShowsLate(mounted->second.type) ||
          IsTakenAway("coherence"),
      look.file_system,
      !is_local,
      (system.f_flags & ST_RDONLY) != 0,
      false,
      mounted != mounts.end() && mounted->second.type == "ceph"};
}

}  // namespace

bool MayBeShared(const SharedFolders& folders, const std::string& path) {
  return std::ranges::any_of(folders, [&path](const SharedFolder& folder) {
    return IsInOrBelow(path, folder.path);
  });
}

const SharedFolder* FindFolder(const SharedFolders& folders,
                               const std::string& path, std::uint64_t mount) {
  auto found = std::ranges::find_if(folders, [&](const SharedFolder& folder) {
    return folder.mount == mount && IsInOrBelow(path, folder.path);
  });
  return found == folders.end() ? nullptr : &*found;
}

SharedFolders CoherentFolders(SharedFolders folders) {
  std::erase_if(folders, [](const SharedFolder& folder) {
    return folder.shows_late || folder.is_static;
  });
  return folders;
}

bool AnyWaits(const SharedFolders& folders) {
  return std::ranges::any_of(folders, &SharedFolder::waits);
}

std::vector<std::string> FoldersToShare(
    const std::vector<std::string>& declared, const Mounts& mounts) {
  std::vector<std::string> folders = declared;
  for (const auto& [number, mounted] : mounts) {
    if (IsOfManyNodes(mounted.type)) {
      folders.push_back(mounted.point);
    }
  }
  std::ranges::sort(folders);
  auto twice = std::ranges::unique(folders);
  folders.erase(twice.begin(), twice.end());
  return folders;
}

Result<FolderQuestion> AskForFolders(
    const std::vector<std::string>& paths, std::chrono::milliseconds limit,
    const std::vector<std::string>& static_paths) {
  struct Found {
    SharedFolders folders;
    std::vector<std::string> missing;
  };
  auto look = [paths](LookedAt& at) -> Result<Found> {
    Found found;
    SSI_ASSIGN(Mounts mounts, ReadMounts());
    for (const auto& path : paths) {
      at.Set(path);
      if (auto folder = LookAtFolder(path, mounts)) {
        found.folders.push_back(*std::move(folder));
      } else {
        found.missing.push_back(path);
      }
    }
    return found;
  };
  SSI_ASSIGN(Found found, GetWithin<Found>(limit, std::move(look)));
  FileInquiry::Needs needs;
  for (auto& folder : found.folders) {
    folder.is_static = std::ranges::count(static_paths, folder.path) != 0;
  }
  // A process would not even see its own writes, which are made at home.
  std::erase_if(found.folders, [](const SharedFolder& folder) {
    return folder.shows_late && !folder.is_static && !folder.read_only;
  });
  for (const auto& folder : found.folders) {
    // Programs would find a mark in the folder, and another kernel has no
    // coherent view of a local disk anyway.
    needs[folder.path] = {AskedFile::SAME,
                          R_OK,
                          !folder.waits && !folder.is_static,
                          folder.shows_late,
                          folder.read_only,
                          folder.is_static};
  }
  SSI_ASSIGN(FileInquiry inquiry, FileInquiry::Begin(needs, limit));
  return FolderQuestion{std::move(found.folders), std::move(found.missing),
                        std::move(inquiry)};
}

SharedFolders FindFolders(const FileQuestion& question,
                          std::chrono::milliseconds limit) {
  auto answer = AnswerFileQuestion(question, limit);
  // It has all that it looks at: it may be left alone.
  auto look = [question, answer](LookedAt& at) -> Result<SharedFolders> {
    SharedFolders same;
    SSI_ASSIGN(Mounts mounts, ReadMounts());
    for (int i = 0; answer && i < answer->files_size(); ++i) {
      const std::string& path = question.files(i).path();
      at.Set(path);
      auto folder = answer->files(i).state() == SeenFile::AS_NEEDED
                        ? LookAtFolder(path, mounts)
                        : Fail(ErrorCode::kUnsupported, "{}", path);
      if (!folder) {
        continue;
      }
      // This node may be home's file server.
      const AskedFile& at_home = question.files(i);
      folder->shows_late |= at_home.shows_late();
      if (!folder->shows_late || at_home.is_static() ||
          (at_home.read_only() && folder->read_only)) {
        same.push_back(*std::move(folder));
      }
    }
    return same;
  };
  return GetWithin<SharedFolders>(limit, std::move(look))
      .value_or(SharedFolders());
}

Result<UniqueFd> OpenShared(const SharedFolders& folders,
                            const std::string& path, std::uint64_t inode,
                            int flags) {
  auto is_same = [&](const FileLook& look) {
    const SharedFolder* folder = FindFolder(folders, path, look.mount);
    return folder != nullptr && S_ISREG(look.mode) && look.inode == inode &&
           (!folder->shows_late || IsOld(look));
  };
  // First by its name: to open a device can do something to it.
  SSI_ASSIGN(FileLook named, LookAtFile(path));
  if (is_same(named)) {
    SSI_ASSIGN(UniqueFd file,
               Open(path, (flags & kFlagsOfUse) | O_NOFOLLOW | O_NOCTTY));
    SSI_ASSIGN(FileLook opened, LookAtFile(file.get()));
    if (is_same(opened)) {
      return file;
    }
  }
  return Fail(ErrorCode::kUnsupported, "{} is another file here", path);
}

}  // namespace ssi
