#include "checkpoint/files/roll_back.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <map>
#include <set>
#include <tuple>

#include "base/path_names.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/other_entries.h"
#include "checkpoint/files/renamed_files.h"
#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/files/saved_permissions.h"
#include "checkpoint/pages/page_reader.h"
#include "checkpoint/store/packing.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {
namespace {

Status MakeDirectoryOf(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(),
                                      error);
  return error ? FailErrno(error.value(), "create the directory of {}", path)
               : Status();
}

// The files of a replica from another node do not have the original mode and
// mtime.
Status SetModeAndTime(const Difference& difference) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::array<timespec, 2> times = {
      timespec{0, UTIME_OMIT}, timespec{difference.modified_then / kSecond,
                                        difference.modified_then % kSecond}};
  const char* path = difference.path.c_str();
  if (::chmod(path, difference.mode_then) != 0 ||
      ::utimensat(AT_FDCWD, path, times.data(), 0) != 0) {
    return FailErrno(errno, "set mode and time of {}", difference.path);
  }
  return {};
}

// The steps of a rollback for regular files.
class FileRollback {
 public:
  FileRollback(const Store& store, unsigned number, const Manifest& manifest,
               const std::vector<Difference>& differences, RollbackBackup aside)
      : checkpoint_(store.PathOf(number)),
        manifest_(manifest),
        aside_(std::move(aside)),
        permissions_(SavedPermissions(manifest)) {
    for (const StoredFile& stored : manifest.stored()) {
      if (stored.packing() == StoredFile::PAGED) {
        paged_.insert(stored.path());
      }
    }
    std::set<std::string> differing;
    for (const Difference& difference : differences) {
      differing.insert(difference.path);
    }
    for (const JobFile& file : manifest.files()) {
      if (!differing.contains(file.path())) {
        intact_[{file.inode(), file.size(), file.modified_at()}] = file.path();
      }
    }
  }

  // Preserves the current file. If it is still the same inode it stays, to be
  // overwritten in place; any other file may be a link to unrelated data.
  Status Clear(const Difference& difference) {
    if (difference.kind == Difference::Kind::kGone ||
        difference.kind == Difference::Kind::kMode) {
      return {};
    }
    const auto now = StatRegularFile(difference.path);
    if (!now) {
      return {};
    }
    if (difference.kind == Difference::Kind::kChanged &&
        difference.renamed_to.empty() &&
        (difference.inode_then == 0 || difference.inode_then == now->inode)) {
      (void)::chmod(difference.path.c_str(), now->mode | S_IRUSR | S_IWUSR);
      return difference.is_disposable ? Status() : aside_.Copy(difference.path);
    }
    return difference.is_disposable ? Remove(difference.path)
                                    : aside_.Move(difference.path);
  }

  // Preserves a symbolic link, or a file that has replaced an entry of another
  // type, before RemoveEntries would delete it.
  Status ClearEntry(const Difference& difference) {
    struct stat now{};
    const bool has_data = (difference.kind == Difference::Kind::kNew ||
                           difference.kind == Difference::Kind::kChanged) &&
                          ::lstat(difference.path.c_str(), &now) == 0 &&
                          (S_ISREG(now.st_mode) || S_ISLNK(now.st_mode));
    return has_data && !difference.is_disposable ? aside_.Move(difference.path)
                                                 : Status();
  }

  // Gives what has just been made anew its group and ACL, before it gets any
  // contents. Its owner keeps full access for now.
  [[nodiscard]] Status Protect(const std::string& path) const {
    const auto saved = permissions_.find(path);
    if (saved == permissions_.end()) {
      return {};
    }
    Permissions wanted = saved->second;
    wanted.mode |= S_ISDIR(wanted.mode) ? S_IRWXU : S_IRUSR | S_IWUSR;
    return RestorePermissions(path, wanted);
  }

  Status Restore(const Difference& difference) {
    if (difference.kind == Difference::Kind::kNew) {
      return {};
    }
    if (difference.kind != Difference::Kind::kMode) {
      SSI_TRY(MakeDirectoryOf(difference.path));
      SSI_TRY(RestoreContents(difference));
    }
    intact_[IdentityOf(difference)] = difference.path;
    // Only the owner may set the mode and times.
    const auto now = StatFile(difference.path);
    return now && now->owner != ::geteuid() ? Status()
                                            : SetModeAndTime(difference);
  }

  [[nodiscard]] const std::string& aside() const { return aside_.directory(); }

 private:
  // Equal for the hard links of a file: inode, size and modification time.
  using Identity = std::tuple<std::uint64_t, std::uint64_t, std::int64_t>;
  static Identity IdentityOf(const Difference& one) {
    return {one.inode_then, one.size_then, one.modified_then};
  }

  static Status Remove(const std::string& path) {
    return ::unlink(path.c_str()) == 0 ? Status()
                                       : FailErrno(errno, "remove {}", path);
  }

  Status RestoreContents(const Difference& difference) {
    const char* path = difference.path.c_str();
    // The comparison may have missed it, e.g. in an unreadable directory.
    if (difference.kind == Difference::Kind::kGone &&
        !difference.is_disposable && StatRegularFile(difference.path)) {
      SSI_TRY(aside_.Copy(difference.path));
    }
    if (!difference.renamed_to.empty()) {
      return ::rename(difference.renamed_to.c_str(), path) == 0
                 ? Status()
                 : FailErrno(errno, "rename {} to {}", difference.renamed_to,
                             path);
    }
    const auto twin = intact_.find(IdentityOf(difference));
    if (difference.inode_then != 0 && twin != intact_.end() &&
        ::link(twin->second.c_str(), path) == 0) {
      return {};
    }
    if (paged_.contains(difference.stored)) {
      return ExtractPrivateFile(difference);
    }
    SSI_ASSIGN(const std::string copy, CopyOf(difference));
    if (permissions_.contains(difference.path) &&
        Open(difference.path, O_WRONLY | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR)) {
      SSI_TRY(Protect(difference.path));
    }
    if (StatRegularFile(difference.path)) {
      return CopyOver(copy, difference.path);
    }
    SSI_TRY(CopyFile(
        copy, difference.path, CopyMethod::kCopied,
        difference.is_disposable ? Durability::kFlushed : Durability::kSynced));
    return {};
  }

  Status ExtractPrivateFile(const Difference& difference) {
    if (!pages_) {
      SSI_ASSIGN(pages_, PageReader::Open(checkpoint_, manifest_));
    }
    return pages_->Extract(difference.stored, difference.path);
  }

  [[nodiscard]] Result<std::string> CopyOf(const Difference& difference) const {
    if (!difference.kept.empty()) {
      return difference.kept;
    }
    const StoredFile* stored = FindStored(manifest_, difference.stored);
    if (stored == nullptr) {
      return Fail(ErrorCode::kInvalid, "the manifest has no {}",
                  difference.stored);
    }
    SSI_TRY(Check(checkpoint_, *stored));
    return checkpoint_ + "/" + NameOf(*stored);
  }

  std::string checkpoint_;
  const Manifest& manifest_;
  RollbackBackup aside_;
  std::map<std::string, Permissions> permissions_;
  std::map<Identity, std::string> intact_;
  std::set<std::string_view> paged_;
  std::optional<PageReader> pages_;
};

// Makes write-protected directories writable, and returns their former modes.
std::map<std::string, mode_t> UnprotectDirectories(
    const std::vector<Difference>& differences) {
  std::map<std::string, mode_t> modes;
  for (const Difference& difference : differences) {
    for (const std::string& path : {difference.path, difference.renamed_to}) {
      const std::string directory = path.empty() ? "" : DirectoryOf(path);
      const auto look = StatFile(directory);
      if (look && S_ISDIR(look->mode) && (look->mode & S_IWUSR) == 0 &&
          ::chmod(directory.c_str(), look->mode | S_IWUSR) == 0) {
        modes[directory] = look->mode;
      }
    }
  }
  return modes;
}

}  // namespace

Result<std::string> RollBack(const Store& store, unsigned number,
                             const Manifest& manifest,
                             std::vector<Difference> differences,
                             const std::optional<RollbackBackup>& aside) {
  FileRollback files(store, number, manifest, differences,
                     aside.value_or(RollbackBackup(store.directory())));
  std::erase_if(differences,
                [](const Difference& one) { return !one.can_be_undone; });
  const auto protections = UnprotectDirectories(differences);
  // Remove conflicting entries first: a path may have changed its type.
  SSI_TRY(ParkRenamed(differences));
  for (const Difference& difference : differences) {
    SSI_TRY(difference.other_type == 0 ? files.Clear(difference)
                                       : files.ClearEntry(difference));
  }
  SSI_TRY(RemoveEntries(differences, Difference::Kind::kNew));
  SSI_TRY(RemoveEntries(differences, Difference::Kind::kChanged));
  SSI_TRY(RecreateEntries(manifest, differences));
  for (const Difference& one : differences) {
    const bool is_recreated =
        (S_ISDIR(one.other_type) || S_ISFIFO(one.other_type)) &&
        (one.kind == Difference::Kind::kGone ||
         one.kind == Difference::Kind::kChanged);
    SSI_TRY(is_recreated ? files.Protect(one.path) : Status());
  }
  for (const Difference& difference : differences) {
    SSI_TRY(difference.other_type == 0 ? files.Restore(difference) : Status());
  }
  for (const auto& [directory, mode] : protections) {
    (void)::chmod((directory + "/.").c_str(), mode);
  }
  SSI_TRY(RestoreEntryModes(differences));
  return files.aside();
}

}  // namespace ssi::checkpoint
