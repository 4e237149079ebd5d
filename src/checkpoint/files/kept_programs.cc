#include "checkpoint/files/kept_programs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <limits>
#include <string_view>

#include "base/paths.h"
#include "base/unique_fd.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/store/folders.h"
#include "checkpoint/store/hex.h"

namespace ssi::checkpoint {

namespace {

constexpr std::string_view kHashesName = "hashes";

// Larger files that a job has mapped are only kept where they are programs.
constexpr std::uint64_t kMostData = std::uint64_t{16} << 20;

bool IsProgram(int fd) {
  constexpr std::string_view kStart = "\177ELF";
  std::array<char, kStart.size()> start{};
  return ::pread(fd, start.data(), start.size(), 0) ==
             static_cast<ssize_t>(start.size()) &&
         std::string_view(start.data(), start.size()) == kStart;
}

std::string DraftOf(const std::string& path) {
  return path + ".new";
}

}  // namespace

bool IsWorthKeeping(int fd, std::uint64_t size) {
  return size <= kMostData || IsProgram(fd);
}

KeptPrograms::KeptPrograms(std::string folder)
    : folder_(std::move(folder)),
      hashes_(fmt::format("{}/{}", folder_, kHashesName)) {}

Result<KeptProgram> KeptPrograms::Keep(const std::string& source,
                                       const std::string& path) {
  SSI_ASSIGN(UniqueFd fd, Open(source, O_RDONLY));
  SSI_ASSIGN(FileIdentity identity, IdentifyFile(fd.get()));
  KeptProgram program;
  program.set_path(path);
  program.set_size(identity.size);
  program.set_modified_at(identity.mtime_ns);
  if (!IsWorthKeeping(fd.get(), identity.size)) {
    return program;
  }
  SSI_ASSIGN(
      *program.mutable_sha256(),
      hashes_.HashOf(fd.get(), std::numeric_limits<std::int64_t>::max()));
  std::string target = PathOf(program);
  if (!fresh_.contains(target) && ::access(target.c_str(), F_OK) != 0) {
    ::unlink(DraftOf(target).c_str());  // of a writer that was killed
    // By its descriptor: the name may be another file's by now.
    SSI_TRY(
        CopyFile(fmt::format("/proc/self/fd/{}", fd.get()), DraftOf(target)));
    fresh_.insert(target);
  }
  return program;
}

Status KeptPrograms::Settle() {
  if (fresh_.empty()) {
    return {};
  }
  SSI_ASSIGN(UniqueFd folder, Open(folder_, O_RDONLY));
  // One wait for all of them.
  if (::syncfs(folder.get()) != 0) {
    return FailErrno(errno, "write {} to the disk", folder_);
  }
  for (const auto& path : fresh_) {
    if (::rename(DraftOf(path).c_str(), path.c_str()) != 0) {
      return FailErrno(errno, "rename {}", DraftOf(path));
    }
  }
  fresh_.clear();
  return SyncPath(folder_);
}

std::string KeptPrograms::PathOf(const KeptProgram& program) const {
  return folder_ + "/" + ToHex(program.sha256());
}

Status KeptPrograms::RemoveOthers(const std::set<std::string>& used) const {
  std::set<std::string> names = {std::string(kHashesName)};
  for (const auto& hash : used) {
    names.insert(ToHex(hash));
  }
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(folder_, error)) {
    if (!names.contains(entry.path().filename())) {
      std::filesystem::remove(entry.path(), error);
    }
  }
  return error ? FailErrno(error.value(), "{}", folder_) : Status();
}

}  // namespace ssi::checkpoint
