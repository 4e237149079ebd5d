#include "checkpoint/files/needed_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <thread>

#include "base/mounts.h"
#include "base/path_names.h"
#include "checkpoint/files/kept_programs.h"
#include "checkpoint/objects/relinked_files.h"
#include "fs/shared/same_file.h"
#include "fs/shared/with_timeout.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

// More lines would not help the user.
constexpr std::size_t kMaxObstacleLines = 10;

// Major number of /dev/null, /dev/zero, /dev/urandom etc. Terminals are private
// to the job, and other devices cannot be saved at all (obstacles.h).
constexpr unsigned kMemoryDevices = 1;

FileNeed Same(unsigned access) {
  return {AskedFile::SAME, access};
}

class FileSearch {
 public:
  explicit FileSearch(const std::vector<std::string>& left_out)
      : left_out_(left_out) {}

  // Adds nothing for a process that has exited.
  void Add(HostPid pid) {
    user_ = {pid, std::string(StatusField(ReadStatus(pid), "Name")), {}};
    AddOpenFiles(pid);
    AddAreas(pid);
    for (const char* name : {"cwd", "root"}) {
      const std::string directory = ProcLink(pid, name);
      if (!directory.empty()) {
        // Each node has its own root directory, with its own entries.
        const bool writes =
            directory != "/" && ::access(directory.c_str(), W_OK) == 0;
        Add(directory,
            writes ? Same(W_OK | X_OK) : FileNeed{AskedFile::THERE, X_OK});
      }
    }
  }

  NeededFiles::Uses Take() { return std::move(uses_); }

 private:
  void Add(const std::string& path, const FileNeed& need,
           bool only_mapped = false) {
    const bool travels =
        !path.starts_with('/') || IsInOrBelow(path, "/proc") ||
        std::any_of(left_out_.begin(), left_out_.end(),
                    [&](const auto& directory) {
                      return !directory.empty() && IsInOrBelow(path, directory);
                    });
    if (!travels) {
      user_.need = need;
      user_.only_mapped = only_mapped;
      checkpoint::Add(path, user_, uses_);
    }
  }

  void AddOpenFiles(HostPid pid) {
    auto files = ReadOpenFiles(pid);
    if (!files) {
      return;
    }
    std::map<std::uint64_t, std::string> sockets;
    if (std::any_of(files->begin(), files->end(),
                    [](const auto& file) { return S_ISSOCK(file.mode); })) {
      sockets = NamesOfSockets(pid);
    }
    for (const auto& file : *files) {
      if (auto socket = sockets.find(file.inode);
          S_ISSOCK(file.mode) && socket != sockets.end()) {
        Add(socket->second, Same(0));
      } else if (file.name.starts_with('/')) {
        const FdInfo info = FdInfo::Read(pid, file.fd);
        if (auto need = NeedOf(file, info)) {
          user_.only_stream = S_ISREG(file.mode) && IsFromOutside(info);
          Add(FindRemainingLink(pid, file).value_or(file.name), *need);
          user_.only_stream = false;
        }
      }
    }
  }

  // Whether the fd is a standard stream inherited from the user, i.e. was
  // opened on a mount outside the job's mount namespace.
  [[nodiscard]] bool IsFromOutside(const FdInfo& info) const {
    return info.IsOpen() && !mounts_.empty() && !mounts_.contains(info.mount);
  }

  // Columns of /proc/net/unix: Num RefCount Protocol Flags Type St Inode Path
  static std::map<std::uint64_t, std::string> NamesOfSockets(HostPid pid) {
    std::map<std::uint64_t, std::string> names;
    const fs::path directory = ProcLink(pid, "cwd");
    std::istringstream lines(ReadProc(pid, "net/unix").value_or(""));
    for (std::string line; std::getline(lines, line);) {
      std::istringstream fields(line);
      std::string skipped;
      std::uint64_t inode = 0;
      for (int i = 0; i < 6; ++i) {
        fields >> skipped;
      }
      std::string name;
      // '@' marks an abstract socket.
      if (fields >> inode && fields.get() == ' ' &&
          std::getline(fields, name) && !name.starts_with('@')) {
        names[inode] = directory / name;
      }
    }
    return names;
  }

  void AddAreas(HostPid pid) {
    auto areas = ReadVmaRanges(pid);
    if (!areas) {
      return;
    }
    for (const auto& area : *areas) {
      if (auto need = NeedOf(area)) {
        // Use the path under which it will be saved.
        Add(OtherLinkOf(area).value_or(area.name), *need, true);
      }
    }
  }

  const std::vector<std::string>& left_out_;
  const Mounts mounts_ = ReadMounts().value_or(Mounts());
  NeededFiles::Use user_;  // the process being scanned
  NeededFiles::Uses uses_;
};

bool CanBeCarried(const std::string& path) {
  auto fd = Open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY);
  auto identity = fd ? IdentifyFile(fd->get()) : std::unexpected(fd.error());
  return identity && IsWorthKeeping(fd->get(), identity->size);
}

// Files that are open for less than this do not count: a starting program
// briefly opens the files and directories of its language runtime.
constexpr std::chrono::milliseconds kMinOpenTime{10};

}  // namespace

std::optional<FileNeed> NeedOf(const OpenFile& file, const FdInfo& info) {
  if (!file.name.starts_with('/') || file.deleted) {
    return std::nullopt;
  }
  const unsigned access =
      (info.IsReadable() ? R_OK : 0U) | (info.IsWritable() ? W_OK : 0U);
  if (S_ISCHR(file.mode) || S_ISBLK(file.mode)) {
    return ::major(file.device) == kMemoryDevices && S_ISCHR(file.mode)
               ? std::optional(FileNeed{AskedFile::THERE, access})
               : std::nullopt;
  }
  if (file.name.starts_with("/sys/")) {
    return FileNeed{AskedFile::THERE, access};
  }
  const bool only_read =
      S_ISREG(file.mode) && !info.IsWritable() && !info.HasLock();
  return FileNeed{only_read ? AskedFile::CONTENTS : AskedFile::SAME, access};
}

std::optional<FileNeed> NeedOf(const Vma& area) {
  const bool of_file =
      area.kind == Vma::Kind::kFile || area.kind == Vma::Kind::kShared;
  if (!of_file || area.inode == 0 || !area.name.starts_with('/')) {
    return std::nullopt;
  }
  const bool written =
      area.kind == Vma::Kind::kShared && (area.prot & PROT_WRITE) != 0;
  return written ? Same(R_OK | W_OK) : FileNeed{AskedFile::CONTENTS, R_OK};
}

void Add(const std::string& path, const NeededFiles::Use& use,
         NeededFiles::Uses& uses) {
  auto [at, is_new] = uses.try_emplace(path, use);
  if (is_new) {
    return;
  }
  NeededFiles::Use& known = at->second;
  const unsigned access = known.need.access | use.need.access;
  // A file that is sent with the job appears under its path, so it also serves
  // processes that have it open.
  const bool mapped = known.only_mapped || use.only_mapped;
  const bool only_stream = known.only_stream && use.only_stream;
  if (use.need.need > known.need.need) {
    known = use;
  }
  known.need.access = access;
  known.only_mapped = mapped && known.need.need == AskedFile::CONTENTS;
  known.only_stream = only_stream;
}

std::string Describe(const FileInquiry::Unseen& unseen,
                     const NeededFiles::Use& use, const std::string& node) {
  const std::string what = fmt::format("{} (process {}, {})", unseen.path,
                                       Raw(use.pid), use.program);
  std::string line;
  switch (unseen.state) {
    case SeenFile::NO_ACCESS:
      line = fmt::format("{} does not let this user open {}", node, what);
      break;
    case SeenFile::NOT_COMPARED:
      line = fmt::format(
          "{} has a file of the same size as {}, but it is too large to "
          "compare: open files must be visible on all nodes",
          node, what);
      break;
    case SeenFile::UNPROVEN:
      line = fmt::format(
          "cannot determine whether {} sees {}: this user cannot write "
          "anywhere on its file system",
          node, what);
      break;
    case SeenFile::OTHER:
      if (use.need.need == AskedFile::CONTENTS) {
        line = fmt::format(
            "{} has a different {}: open files must be identical on all nodes",
            node, what);
        break;
      }
      [[fallthrough]];
    default:
      line = fmt::format(
          "{} does not see {}: open files must be visible on all nodes", node,
          what);
  }
  // Paths may contain any bytes.
  std::replace(line.begin(), line.end(), '\n', '?');
  return ValidUtf8(std::move(line));
}

Result<NeededFiles> NeededFiles::Ask(std::span<const HostPid> processes,
                                     const std::vector<std::string>& left_out,
                                     std::chrono::milliseconds limit) {
  const std::vector<HostPid> pids(processes.begin(), processes.end());
  SSI_ASSIGN(
      Uses uses, GetWithTimeout<Uses>(limit, [pids, left_out](CurrentPath& at) {
        auto look = [&] {
          FileSearch search(left_out);
          for (HostPid pid : pids) {
            at.Set(fmt::format("the open files of process {}", Raw(pid)));
            search.Add(pid);
          }
          return search.Take();
        };
        const Uses before = look();
        std::this_thread::sleep_for(kMinOpenTime);
        Uses now = look();
        std::erase_if(now, [&before](const auto& use) {
          return !before.contains(use.first);
        });
        return Result<Uses>(std::move(now));
      }));
  FileInquiry::Needs needs;
  for (const auto& [path, use] : uses) {
    needs.emplace(path, use.need);
  }
  SSI_ASSIGN(FileInquiry inquiry, FileInquiry::Begin(needs, limit));
  return NeededFiles(std::move(uses), std::move(inquiry));
}

Result<NeededFiles::Comparison> NeededFiles::Compare(
    const FileAnswer& answer, const std::string& node,
    std::chrono::milliseconds limit) const {
  SSI_ASSIGN(auto unseen, inquiry_.FindUnseen(answer, limit));
  Comparison comparison;
  std::size_t more = 0;
  for (const auto& file : unseen) {
    const Use& use = uses_.at(file.path);
    if (use.only_stream) {
      comparison.relayed.push_back(file.path);
    } else if (use.only_mapped && CanBeCarried(file.path)) {
      comparison.other_programs.push_back(file.path);
    } else if (comparison.obstacles.size() < kMaxObstacleLines) {
      comparison.obstacles.push_back(Describe(file, use, node));
    } else {
      ++more;
    }
  }
  if (more > 0) {
    comparison.obstacles.push_back(
        fmt::format("{} does not see {} more files of the job", node, more));
  }
  return comparison;
}

}  // namespace ssi::checkpoint
