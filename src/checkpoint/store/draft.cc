#include "checkpoint/store/draft.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "base/files.h"
#include "checkpoint/criu/ghost_pages.h"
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

Result<Draft> Draft::Begin(std::string directory, std::string target,
                           const std::string& previous) {
  if (::mkdir(directory.c_str(), 0700) != 0) {
    return FailErrno(errno, "create {}", directory);
  }
  return Draft(std::move(directory), std::move(target), previous);
}

Draft::Draft(Draft&& other) noexcept
    : directory_(std::exchange(other.directory_, {})),
      target_(std::move(other.target_)),
      pages_(std::move(other.pages_)) {}

Draft::~Draft() {
  pages_.reset();  // NFS cannot remove a directory with an open file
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

Status Draft::MoveImagesToPages() const {
  const std::string images = directory_ + "/" + kImagesName;
  SSI_ASSIGN(const auto names, FilesBelow(images));
  for (const std::string& name : names) {
    const bool is_ghost = name.starts_with("ghost-file-");
    if (!is_ghost && !name.starts_with("pages-") &&
        !name.starts_with("segment-")) {
      continue;
    }
    const std::string path = fmt::format("{}/{}", images, name);
    const std::string stored = fmt::format("{}/{}", kImagesName, name);
    SSI_TRY(CheckWrittenByCriu(path));
    SSI_TRY(is_ghost ? AddGhostImage(*pages_, stored, path)
                     : pages_->AddFile(stored, path, Pace::kThorough));
    if (::unlink(path.c_str()) != 0) {
      return FailErrno(errno, "remove {}", path);
    }
  }
  return {};
}

Status Draft::Finish(Manifest manifest) {
  SSI_TRY(pages_->Finish(manifest));
  SSI_ASSIGN(auto files, FilesBelow(directory_));
  for (const auto& file : files) {
    if (!file.starts_with(kPagesName) || file == kPageMapPath) {
      SSI_ASSIGN(*manifest.add_stored(),
                 Pack(directory_, file, PackingOf(file)));
    }
  }
  SSI_TRY(WriteFileAtomically(directory_ + "/" + kManifestName,
                              WriteManifest(manifest), 0600));
  // A checkpoint that cannot be read must not displace older ones.
  SSI_TRY(ReadManifestIn(directory_));
  SSI_TRY(SyncDirectories(directory_));
  if (::rename(directory_.c_str(), target_.c_str()) != 0) {
    return FailErrno(errno, "rename {} to {}", directory_, target_);
  }
  directory_.clear();
  return SyncPath(target_.substr(0, target_.rfind('/')));
}

}  // namespace ssi::checkpoint
