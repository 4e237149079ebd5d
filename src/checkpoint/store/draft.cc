#include "checkpoint/store/draft.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <limits>
#include <utility>

#include "base/files.h"
#include "checkpoint/manifest.h"
#include "checkpoint/store/folders.h"
#include "checkpoint/store/packing.h"

namespace ssi::checkpoint {

namespace {

// The user's files share their blocks with the originals, where that is
// possible; packed they would take space of their own.
StoredFile::Packing PackingOf(const std::string& path) {
  return path.starts_with(fmt::format("{}/", kFilesName)) ? StoredFile::PLAIN
                                                          : StoredFile::ZSTD;
}

}  // namespace

Result<Draft> Draft::Begin(std::string folder, std::string target) {
  if (::mkdir(folder.c_str(), 0700) != 0) {
    return FailErrno(errno, "make {}", folder);
  }
  return Draft(std::move(folder), std::move(target));
}

Draft::Draft(Draft&& other) noexcept
    : folder_(std::exchange(other.folder_, {})),
      target_(std::move(other.target_)) {}

Draft::~Draft() {
  if (!folder_.empty()) {
    (void)RemoveFolder(folder_);  // what stays, the next one removes
  }
}

Result<std::string> Draft::Subfolder(const std::string& name) const {
  std::string folder = folder_ + "/" + name;
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return FailErrno(errno, "make {}", folder);
  }
  return folder;
}

Status Draft::Finish(Manifest manifest) {
  SSI_ASSIGN(auto files, FilesBelow(folder_));
  for (const auto& file : files) {
    SSI_ASSIGN(*manifest.add_stored(), Pack(folder_, file, PackingOf(file)));
  }
  SSI_TRY(WriteFileAtomically(folder_ + "/" + kManifestName,
                              WriteManifest(manifest), 0600));
  // A checkpoint that cannot be read must not displace older ones.
  SSI_ASSIGN(const std::string written,
             ReadFile(folder_ + "/" + kManifestName,
                      std::numeric_limits<std::int32_t>::max()));
  SSI_TRY(ReadManifest(written));
  SSI_TRY(SyncFolders(folder_));
  if (::rename(folder_.c_str(), target_.c_str()) != 0) {
    return FailErrno(errno, "rename {} to {}", folder_, target_);
  }
  folder_.clear();
  return SyncPath(target_.substr(0, target_.rfind('/')));
}

}  // namespace ssi::checkpoint
