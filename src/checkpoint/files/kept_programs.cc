#include "checkpoint/files/kept_programs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <limits>
#include <string_view>

#include "base/clock.h"
#include "base/paths.h"
#include "base/strings.h"
#include "base/this_machine.h"
#include "base/unique_fd.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

constexpr std::string_view kHashesName = "hashes";
constexpr const char* kCommonLink = "/common";
constexpr const char* kDraftSuffix = ".new";

bool IsProgram(int fd) {
  constexpr std::string_view kStart = "\177ELF";
  std::array<char, kStart.size()> start{};
  return ::pread(fd, start.data(), start.size(), 0) ==
             static_cast<ssize_t>(start.size()) &&
         std::string_view(start.data(), start.size()) == kStart;
}

// Cuts off what was appended after the file had been hashed.
bool TrimToHashed(const std::string& copy, const KeptProgram& program) {
  const auto fd = Open(copy, O_RDWR);
  return fd &&
         ::ftruncate(fd->get(), static_cast<off_t>(program.size())) == 0 &&
         Sha256OfFile(fd->get(), program.size()).value_or("") ==
             program.sha256();
}

// Whether `name` is that of a copy or of its draft.
bool IsNameOfCopy(const std::string& name) {
  const std::string hash =
      name.substr(0, name.find_first_not_of("0123456789abcdef"));
  return hash.size() == 2 * kSha256Size &&
         (name == hash || name == hash + kDraftSuffix);
}

// Each node has its own, since NFS clients cannot append to one file.
std::string PathOfSharedHashes(const std::string& directory) {
  const std::string common = directory + kCommonLink;
  return fmt::format("{}/{}-{}",
                     ::access(common.c_str(), W_OK) == 0 ? common : directory,
                     kHashesName, BootId().substr(0, 8));
}

}  // namespace

bool IsWorthKeeping(int fd, std::uint64_t size) {
  return size <= kMaxKeptDataSize || IsProgram(fd);
}

KeptPrograms::KeptPrograms(std::string directory, Writers writers)
    : directory_(std::move(directory)),
      writers_(writers),
      draft_suffix_(writers == Writers::kMany
                        ? fmt::format(".{:x}{}", RandomId(), kDraftSuffix)
                        : kDraftSuffix),
      hashes_(writers == Writers::kMany
                  ? PathOfSharedHashes(directory_)
                  : fmt::format("{}/{}", directory_, kHashesName)) {}

Status KeptPrograms::Join(const std::string& directory,
                          const std::string& common) {
  SSI_TRY(MakeMissingDirectories(common));
  SSI_TRY(MakeMissingDirectories(directory));
  const std::string link = directory + kCommonLink;
  return ::symlink(common.c_str(), link.c_str()) == 0 || errno == EEXIST
             ? Status()
             : FailErrno(errno, "create {}", link);
}

void KeptPrograms::RemoveUnlinked(const std::string& common, Nanos age) {
  const Nanos newest = SystemClock().Real() - age;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(common, error), end;
       !error && entry != end; entry.increment(error)) {
    if (struct stat info{}; ::lstat(entry->path().c_str(), &info) == 0 &&
                            info.st_nlink == 1 &&
                            std::chrono::seconds(info.st_ctime) <= newest) {
      ::unlink(entry->path().c_str());
    }
  }
}

std::string KeptPrograms::CommonPathOf(const std::string& path) const {
  return directory_ + kCommonLink + path.substr(directory_.size());
}

// Makes it the draft of `path`. A damaged one leaves the common directory.
bool KeptPrograms::LinkCommonCopy(const std::string& path,
                                  std::uint64_t size) const {
  const std::string common = CommonPathOf(path);
  const auto found = StatRegularFile(common);
  if (found && found->size != size) {
    ::unlink(common.c_str());
    return false;
  }
  if (found && ::link(common.c_str(), DraftOf(path).c_str()) == 0) {
    return true;
  }
  ::unlink(DraftOf(path).c_str());  // NFS may have made it all the same
  return false;
}

Result<KeptProgram> KeptPrograms::Keep(const std::string& source,
                                       const std::string& path,
                                       std::uint64_t limit) {
  SSI_ASSIGN(UniqueFd fd, Open(source, O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(FileIdentity identity, IdentifyFile(fd.get()));
  KeptProgram program;
  program.set_path(path);
  program.set_size(identity.size);
  program.set_modified_at(identity.mtime_ns);
  program.set_changed_at(identity.ctime_ns);
  program.set_inode(identity.inode);
  program.set_born_at(BirthTime(source));
  if (identity.size > limit || !IsWorthKeeping(fd.get(), identity.size)) {
    return program;
  }
  SSI_ASSIGN(
      *program.mutable_sha256(),
      hashes_.HashOf(fd.get(), std::numeric_limits<std::int64_t>::max()));
  std::string target = PathOf(program);
  if (!fresh_.contains(target) && ::access(target.c_str(), F_OK) != 0) {
    ::unlink(DraftOf(target).c_str());  // left by a killed writer
    if (LinkCommonCopy(target, identity.size)) {
      fresh_.insert(target);
      return program;
    }
    // Copy through the fd: the path may refer to another file by now.
    SSI_TRY(
        CopyFile(fmt::format("/proc/self/fd/{}", fd.get()), DraftOf(target)));
    // The copy must match its hash even if the file was being written.
    if (IdentifyFile(fd.get()).value_or(FileIdentity()) != identity &&
        !TrimToHashed(DraftOf(target), program)) {
      ::unlink(DraftOf(target).c_str());
      return Fail(ErrorCode::kRetry, "{} changed while it was copied", path);
    }
    fresh_.insert(target);
  }
  return program;
}

void KeptPrograms::AddChecksum(KeptProgram& file) {
  const auto fd = Open(file.path(), O_RDONLY | O_NONBLOCK);
  if (!fd) {
    return;
  }
  const auto hash = hashes_.HashOf(fd->get(), file.size());
  const auto now = IdentifyFile(fd->get());
  if (hash && now && now->inode == file.inode() && now->size == file.size() &&
      now->mtime_ns == file.modified_at()) {
    file.set_checked_sha256(*hash);
  }
}

// On NFS, replacing a copy would break the jobs that have it mapped.
Status KeptPrograms::Publish(const std::string& path) const {
  const std::string draft = DraftOf(path);
  const auto links = [](const std::string& from, const std::string& to) {
    return ::link(from.c_str(), to.c_str()) == 0 || errno == EEXIST;
  };
  // Another job may have made a copy meanwhile. Inputs differ from job to job.
  const auto links_common = [&] {
    return IsProgram(Open(draft, O_RDONLY).value_or(UniqueFd()).get()) &&
           links(draft, CommonPathOf(path)) && links(CommonPathOf(path), path);
  };
  if (writers_ == Writers::kMany && (links_common() || links(draft, path))) {
    ::unlink(draft.c_str());
    return {};
  }
  return ::rename(draft.c_str(), path.c_str()) == 0
             ? Status()
             : FailErrno(errno, "rename {}", draft);
}

Status KeptPrograms::Settle() {
  if (fresh_.empty()) {
    return {};
  }
  SSI_ASSIGN(UniqueFd directory, Open(directory_, O_RDONLY));
  // A single sync for all copies.
  if (::syncfs(directory.get()) != 0) {
    return FailErrno(errno, "sync {}", directory_);
  }
  while (!fresh_.empty()) {
    SSI_TRY(Publish(fresh_.extract(fresh_.begin()).value()));
  }
  return SyncPath(directory_);
}

std::string KeptPrograms::PathOf(const KeptProgram& program) const {
  return directory_ + "/" + ToHex(program.sha256());
}

Status KeptPrograms::RemoveOthers(const std::set<std::string>& used) const {
  if (writers_ == Writers::kMany) {
    return {};
  }
  std::set<std::string> names;
  for (const auto& hash : used) {
    names.insert(ToHex(hash));
  }
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(directory_, error)) {
    const std::string name = entry.path().filename();
    if (IsNameOfCopy(name) && !names.contains(name)) {
      std::filesystem::remove(entry.path(), error);
    }
  }
  return error ? FailErrno(error.value(), "{}", directory_) : Status();
}

}  // namespace ssi::checkpoint
