#include "checkpoint/store/draft.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <limits>
#include <utility>

#include "base/files.h"
#include "checkpoint/manifest.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/packing.h"

namespace ssi::checkpoint {

namespace {

// The user's files are reflinked where possible; compressing them would take
// additional space.
StoredFile::Packing PackingOf(const std::string& path) {
  return path.starts_with(fmt::format("{}/", kFilesName)) ? StoredFile::PLAIN
                                                          : StoredFile::ZSTD;
}

}  // namespace

Result<Draft> Draft::Begin(std::string directory, std::string target) {
  if (::mkdir(directory.c_str(), 0700) != 0) {
    return FailErrno(errno, "create {}", directory);
  }
  return Draft(std::move(directory), std::move(target));
}

Draft::Draft(Draft&& other) noexcept
    : directory_(std::exchange(other.directory_, {})),
      target_(std::move(other.target_)) {}

Draft::~Draft() {
  if (!directory_.empty()) {
    (void)RemoveDirectory(directory_);  // Store::Begin removes leftovers
  }
}

Result<std::string> Draft::Subdirectory(const std::string& name) const {
  std::string directory = directory_ + "/" + name;
  if (::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) {
    return FailErrno(errno, "create {}", directory);
  }
  return directory;
}

Status Draft::Finish(Manifest manifest) {
  SSI_ASSIGN(auto files, FilesBelow(directory_));
  for (const auto& file : files) {
    SSI_ASSIGN(*manifest.add_stored(), Pack(directory_, file, PackingOf(file)));
  }
  SSI_TRY(WriteFileAtomically(directory_ + "/" + kManifestName,
                              WriteManifest(manifest), 0600));
  // A checkpoint that cannot be read must not displace older ones.
  SSI_ASSIGN(const std::string written,
             ReadFile(directory_ + "/" + kManifestName,
                      std::numeric_limits<std::int32_t>::max()));
  SSI_TRY(ReadManifest(written));
  SSI_TRY(SyncDirectories(directory_));
  if (::rename(directory_.c_str(), target_.c_str()) != 0) {
    return FailErrno(errno, "rename {} to {}", directory_, target_);
  }
  directory_.clear();
  return SyncPath(target_.substr(0, target_.rfind('/')));
}

}  // namespace ssi::checkpoint
