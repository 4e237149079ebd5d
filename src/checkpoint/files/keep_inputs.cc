#include "checkpoint/files/keep_inputs.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "base/path_names.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/streams/saved_streams.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {
namespace {

// For inputs, which are copied while the job is stopped, and again for backups.
constexpr std::uint64_t kCopyBudget = std::uint64_t{64} << 20;
constexpr std::uint64_t kHashBudget = std::uint64_t{1} << 30;
constexpr std::size_t kMaxBackups = 1000;

bool IsOrdinaryPath(const std::string& path) {
  return path.starts_with('/') && !IsInOrBelow(path, "/proc") &&
         !IsInOrBelow(path, "/sys");
}

class InputSearch {
 public:
  explicit InputSearch(Manifest& manifest) : manifest_(manifest) {}

  Status Add(const ProcessFacts& facts) {
    SSI_ASSIGN(const auto files, ReadOpenFiles(facts.pid));
    for (const OpenFile& file : files) {
      AddDescriptor(facts.pid, file);
    }
    for (const Vma& area : facts.areas) {
      if (area.kind == Vma::Kind::kShared && !area.Deleted() &&
          IsOrdinaryPath(area.name)) {
        AddFile(area.name, (area.prot & PROT_WRITE) != 0);
      }
    }
    const std::string directory = ProcLink(facts.pid, "cwd");
    if (const auto look = StatFile(directory);
        look && IsOrdinaryPath(directory)) {
      others_[directory] = look->mode;
    }
    return {};
  }

  Status Keep(KeptPrograms& kept) {
    for (const auto& [path, mode] : others_) {
      OpenPath& open = *manifest_.add_open_paths();
      open.set_path(path);
      open.set_mode(mode);
      read_.erase(path);
    }
    for (const KeptProgram& program : manifest_.programs()) {
      read_.erase(program.path());
    }
    for (const Stream& stream : manifest_.streams()) {
      if (stream.fd() != STDIN_FILENO) {
        read_.erase(stream.path());
        continue;
      }
      // If the job does not have the file open itself, the relay reads it.
      const std::string source =
          !IsFile(stream) && StatRegularFile(stream.path()) ? stream.path()
                                                            : standard_input_;
      if (::access(source.c_str(), R_OK) == 0 &&
          (stream.flags() & O_ACCMODE) == O_RDONLY) {
        SSI_TRY(
            KeepOne(kept, source, stream.path(), KeptProgram::STANDARD_INPUT));
      }
    }
    std::multimap<std::uint64_t, std::string> smallest_first;
    for (const auto& [path, size] : read_) {
      smallest_first.emplace(size, path);
    }
    for (const auto& [size, path] : smallest_first) {
      SSI_TRY(KeepOne(kept, path, path, KeptProgram::READ));
    }
    return {};
  }

 private:
  void AddDescriptor(HostPid pid, const OpenFile& file) {
    if (S_ISREG(file.mode) && AddIfStream(pid, file.fd)) {
      return;
    }
    if (file.deleted || !IsOrdinaryPath(file.name)) {
      return;
    }
    if (S_ISREG(file.mode)) {
      AddFile(file.name, FdInfo::Read(pid, file.fd).IsWritable());
    } else if (S_ISDIR(file.mode) || S_ISFIFO(file.mode)) {
      others_[file.name] = file.mode;
    }
  }

  bool AddIfStream(HostPid pid, int fd) {
    const std::string link = FdPath(pid, fd);
    auto& streams = *manifest_.mutable_streams();
    const auto stream =
        std::find_if(streams.begin(), streams.end(),
                     [key = KeyOfFile(link)](const Stream& one) {
                       return one.key() == key;
                     });
    if (stream != streams.end() && stream->fd() == STDIN_FILENO) {
      standard_input_ = link;
      if (stream->path().empty()) {  // deleted: the relay has no offset
        stream->set_length(
            static_cast<std::uint64_t>(FdInfo::Read(pid, fd).position));
      }
    }
    return stream != streams.end();
  }

  void AddFile(const std::string& path, bool is_written) {
    const auto file = StatRegularFile(path);
    if (file && is_written) {
      others_[path] = S_IFREG | file->mode;
    } else if (file) {
      read_[path] = file->size;
    }
  }

  Status KeepOne(KeptPrograms& kept, const std::string& source,
                 const std::string& path, KeptProgram::Use use) {
    auto file = kept.Keep(source, path, budget_);
    if (!file && file.error().code == ErrorCode::kRetry) {
      file = kept.Keep(source, path, 0);
    }
    SSI_TRY(file);
    file->set_use(use);
    budget_ -= file->sha256().empty() ? 0 : file->size();
    *manifest_.add_programs() = *std::move(file);
    return {};
  }

  Manifest& manifest_;
  std::map<std::string, std::uint64_t> read_;  // with their sizes
  std::map<std::string, mode_t> others_;
  std::string standard_input_;  // a link in /proc
  std::uint64_t budget_ = kCopyBudget;
};

// The smallest first.
std::vector<const JobFile*> BackupCandidates(const Manifest& manifest) {
  std::set<std::string> in_use;
  for (const KeptProgram& program : manifest.programs()) {
    in_use.insert(program.path());
  }
  std::vector<const JobFile*> files;
  for (const JobFile& file : manifest.files()) {
    if (file.copy() == JobFile::NONE && file.size() <= kMaxKeptDataSize &&
        !in_use.contains(file.path())) {
      files.push_back(&file);
    }
  }
  std::ranges::stable_sort(files, {}, &JobFile::size);
  files.resize(std::min(files.size(), kMaxBackups));
  return files;
}

}  // namespace

Status KeepInputs(std::span<const ProcessFacts> job, KeptPrograms& kept,
                  Manifest& manifest) {
  InputSearch search(manifest);
  for (const ProcessFacts& process : job) {
    SSI_TRY(search.Add(process));
  }
  manifest.set_knows_inputs(true);
  return search.Keep(kept);
}

void BackUpAndHash(KeptPrograms& kept, Manifest& manifest) {
  // Opening a file would break the job's lease on it.
  if (!manifest.knows_inputs() || !manifest.leases().empty()) {
    return;
  }
  std::uint64_t budget =
      std::min(kCopyBudget, manifest.settings().save_limit());
  for (const JobFile* file : BackupCandidates(manifest)) {
    auto copy = kept.Keep(file->path(), file->path(), budget);
    if (copy && !copy->sha256().empty() && copy->inode() == file->inode() &&
        copy->size() == file->size() &&
        copy->modified_at() == file->modified_at()) {
      budget -= copy->size();
      copy->set_use(KeptProgram::BACKUP);
      *manifest.add_programs() = *std::move(copy);
    }
  }
  budget = kHashBudget;
  for (KeptProgram& file : *manifest.mutable_programs()) {
    if (file.sha256().empty() && file.size() <= budget) {
      budget -= file.size();
      kept.AddChecksum(file);
    }
  }
}

}  // namespace ssi::checkpoint
