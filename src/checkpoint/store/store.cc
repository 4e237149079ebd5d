#include "checkpoint/store/store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <set>

#include "base/files.h"
#include "base/paths.h"
#include "checkpoint/manifest.h"
#include "checkpoint/pages/page_reader.h"
#include "checkpoint/store/checkpoint_zero.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/packing.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kSharedProgramsLink = "/ssi-kept";
constexpr const char* kStoppedMarker = "/ssi-stopped";

KeptPrograms ProgramsOfStore(const std::string& store) {
  const std::string shared = TargetOf(store + kSharedProgramsLink);
  return shared.empty() ? KeptPrograms(store + "/" + kProgramsName)
                        : KeptPrograms(shared, KeptPrograms::Writers::kMany);
}

}  // namespace

Store::Store(std::string directory)
    : directory_(std::move(directory)),
      programs_(ProgramsOfStore(directory_)) {}

Status Store::SharePrograms(const std::string& directory,
                            const std::string& programs) {
  SSI_TRY(MakeMissingDirectories(programs));
  SSI_TRY(MakeMissingDirectories(directory));
  const std::string link = directory + kSharedProgramsLink;
  if (::symlink(programs.c_str(), link.c_str()) != 0 && errno != EEXIST) {
    return FailErrno(errno, "create {}", link);
  }
  return {};
}

Status Store::MarkStopped(unsigned number) const {
  return WriteFileAtomically(directory_ + kStoppedMarker,
                             std::to_string(number), 0600);
}

bool Store::IsStoppedAt(unsigned number) const {
  return ReadFile(directory_ + kStoppedMarker).value_or("") ==
         std::to_string(number);
}

Status Store::MarkRunning() const {
  const std::string marker = directory_ + kStoppedMarker;
  if (::unlink(marker.c_str()) != 0 && errno != ENOENT) {
    return FailErrno(errno, "remove {}", marker);
  }
  return SyncPath(directory_);
}

Result<Store> Store::OpenToWrite(const std::string& directory) {
  SSI_TRY(MakeMissingDirectories(directory + "/" + kProgramsName));
  return Store(directory);
}

Result<Store> Store::OpenToRead(const std::string& directory) {
  Store store(directory);
  SSI_ASSIGN(auto numbers, store.Numbers());
  if (numbers.empty()) {
    return Fail(ErrorCode::kInvalid, "no complete checkpoint in {}", directory);
  }
  return store;
}

Result<std::vector<unsigned>> Store::Numbers() const {
  return CheckpointsIn(directory_);
}

std::string Store::PathOf(unsigned number) const {
  return fmt::format("{}/{}", directory_, number);
}

Result<Draft> Store::Begin() const {
  SSI_TRY(RemoveLeftovers(directory_));
  SSI_ASSIGN(auto numbers, Numbers());
  unsigned number = numbers.empty() ? 1 : numbers.back() + 1;
  struct stat info {};
  while (::lstat(PathOf(number).c_str(), &info) == 0) {
    ++number;  // the user has an entry of that name
  }
  return Draft::Begin(
      TemporaryPath(directory_, number, std::to_string(::getpid())),
      PathOf(number), previous_);
}

Result<Manifest> Store::Read(unsigned number) const {
  return ReadManifestIn(PathOf(number));
}

Status Store::CheckFiles(unsigned number, const Manifest& manifest) const {
  return CheckCheckpoint(PathOf(number), manifest);
}

Status Store::Prune(unsigned keep) {
  SSI_ASSIGN(auto numbers, Numbers());
  SSI_TRY(numbers.size() < keep ? Status() : RemoveCheckpointZero(directory_));
  if (numbers.size() <= keep) {
    return {};
  }
  numbers.resize(numbers.size() - keep);
  for (unsigned number : numbers) {
    SSI_TRY(RemoveCheckpoint(directory_, number));
  }
  return RemoveUnusedPrograms();
}

Status Store::RemoveUnusedPrograms() {
  SSI_ASSIGN(auto numbers, Numbers());
  std::set<std::string> used;
  for (unsigned number : numbers) {
    // Give up on an unreadable manifest: it may need any of the programs.
    const auto manifest = Read(number);
    if (!manifest) {
      return {};
    }
    for (const auto& program : manifest->programs()) {
      used.insert(program.sha256());
    }
  }
  return programs_.RemoveOthers(used);
}

Status CheckCheckpoint(const std::string& checkpoint,
                       const Manifest& manifest) {
  for (const auto& file : manifest.stored()) {
    if (file.packing() != StoredFile::PAGED) {
      SSI_TRY(Check(checkpoint, file));
    }
  }
  SSI_ASSIGN(const auto pages, PageReader::Open(checkpoint, manifest));
  return pages.Check();
}

}  // namespace ssi::checkpoint
