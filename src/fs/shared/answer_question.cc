#include "fs/shared/answer_question.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

#include "base/file_system_types.h"
#include "base/mounts.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/unique_fd.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/hash_cache.h"
#include "fs/shared/same_file.h"
#include "fs/shared/with_timeout.h"

namespace ssi {

namespace {

using SteadyTime = std::chrono::steady_clock::time_point;

// NFS caches a directory's state for at least 3 s (nfs(5), acregmin).
constexpr std::chrono::milliseconds kLateLimit{4000};
constexpr std::chrono::milliseconds kPollInterval{100};
// Hashing this much takes some seconds.
constexpr std::uint64_t kMaxHashedSize = std::uint64_t{2} << 30;

// Validates a path received from another node.
bool IsPath(const std::string& path) {
  return path.starts_with('/') && path.find('\0') == std::string::npos;
}

std::optional<FileStat> FindMarker(const AskedMark& asked) {
  if (!IsPath(asked.path()) || asked.contents().empty()) {
    return std::nullopt;
  }
  // Check the type first: opening a device can have side effects.
  auto seen = StatFile(asked.path());
  if (!seen || !S_ISREG(seen->mode)) {
    return std::nullopt;
  }
  auto fd = Open(asked.path(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  std::array<char, 64> contents{};
  ssize_t n = fd ? ::read(fd->get(), contents.data(), contents.size()) : -1;
  if (n < 0 || std::string_view(contents.data(), static_cast<std::size_t>(n)) !=
                   asked.contents()) {
    return std::nullopt;
  }
  auto look = StatFile(fd->get());
  return look ? std::optional(*look) : std::nullopt;
}

class Answerer {
 public:
  Answerer(const FileQuestion& question, Mounts mounts, CurrentPath& at)
      : question_(question),
        mounts_(std::move(mounts)),
        at_(at),
        marks_(static_cast<std::size_t>(question.marks_size())) {}

  // Hashes no more files after `end`.
  FileAnswer Answer(SteadyTime end) {
    const auto late = std::chrono::steady_clock::now() + kLateLimit;
    FileAnswer answer;
    std::vector<int> open;
    for (int i = 0; i < question_.files_size(); ++i) {
      answer.add_files();
      open.push_back(i);
    }
    CheckAll(open, answer);
    while (!open.empty() && std::chrono::steady_clock::now() < late) {
      std::this_thread::sleep_for(kPollInterval);
      CheckAll(open, answer);
    }
    Hash(end, answer);
    return answer;
  }

 private:
  // Keeps in `open` only the files that do not match yet but may later.
  void CheckAll(std::vector<int>& open, FileAnswer& answer) {
    for (int i = 0; i < question_.marks_size(); ++i) {
      auto& mark = marks_[static_cast<std::size_t>(i)];
      if (!mark) {
        at_.Set(question_.marks(i).path());
        mark = FindMarker(question_.marks(i));
      }
    }
    std::erase_if(open, [&](int i) {
      const AskedFile& file = question_.files(i);
      at_.Set(file.path());
      const auto state = CheckFile(file);
      answer.mutable_files(i)->set_state(state);
      return state == SeenFile::AS_NEEDED || state == SeenFile::HASHED ||
             state == SeenFile::NO_ACCESS || !MayShowLate(file);
    });
  }

  SeenFile::State CheckFile(const AskedFile& file) {
    if (!IsPath(file.path()) ||
        file.file_system() >=
            static_cast<unsigned>(question_.file_systems_size())) {
      return SeenFile::MISSING;
    }
    auto here = StatFile(file.path());
    if (!here) {
      return here.error().code == ErrorCode::kDenied ? SeenFile::NO_ACCESS
                                                     : SeenFile::MISSING;
    }
    const bool same =
        IsSameFile(question_, file, *here, marks_, mounts_[here->mount]);
    const auto state =
        Judge(file, *here, same, HasMark(question_, file.file_system()));
    const int access = static_cast<int>(file.access()) & (R_OK | W_OK | X_OK);
    const bool fits = state == SeenFile::AS_NEEDED || state == SeenFile::HASHED;
    return fits && ::faccessat(AT_FDCWD, file.path().c_str(), access,
                               AT_EACCESS) != 0
               ? SeenFile::NO_ACCESS
               : state;
  }

  // Opening a directory makes NFS revalidate it with the server (close-to-open
  // consistency, nfs(5)).
  bool MayShowLate(const AskedFile& file) {
    std::string directory = DirectoryOf(file.path());
    auto look = StatFile(directory);
    while (!look && directory != "/") {
      directory = DirectoryOf(directory);
      look = StatFile(directory);
    }
    if (!look ||
        !FindFileSystemType(mounts_[look->mount].type).IsWeaklyCoherent()) {
      return false;
    }
    (void)Open(directory, O_RDONLY | O_DIRECTORY);
    return true;
  }

  void Hash(SteadyTime end, FileAnswer& answer) {
    HashCache hashes(RuntimeDir() + "/hashes");
    for (int i = 0; i < question_.files_size(); ++i) {
      SeenFile& seen = *answer.mutable_files(i);
      if (seen.state() != SeenFile::HASHED) {
        continue;
      }
      at_.Set(question_.files(i).path());
      auto fd =
          Open(question_.files(i).path(), O_RDONLY | O_NONBLOCK | O_NOCTTY);
      auto hash = fd && std::chrono::steady_clock::now() < end
                      ? hashes.HashOf(fd->get(), kMaxHashedSize)
                      : Fail(ErrorCode::kRetry, "out of time");
      if (hash) {
        seen.set_sha256(*hash);
      } else {
        seen.set_state(SeenFile::NOT_COMPARED);
      }
    }
  }

  const FileQuestion& question_;
  Mounts mounts_;
  CurrentPath& at_;
  FoundMarks marks_;
};

}  // namespace

Result<FileAnswer> AnswerFileQuestion(const FileQuestion& question,
                                      std::chrono::milliseconds limit) {
  const auto end = std::chrono::steady_clock::now() + limit / 2;
  return GetWithTimeout<FileAnswer>(
      limit, [question, end](CurrentPath& at) -> Result<FileAnswer> {
        SSI_ASSIGN(Mounts mounts, ReadMounts());
        return Answerer(question, std::move(mounts), at).Answer(end);
      });
}

}  // namespace ssi
