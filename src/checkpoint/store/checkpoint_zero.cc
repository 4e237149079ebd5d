#include "checkpoint/store/checkpoint_zero.h"

#include <unistd.h>

#include <cerrno>

#include "base/files.h"
#include "base/path_names.h"
#include "checkpoint/manifest.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

namespace {

std::string CheckpointZeroPath(const std::string& store) {
  return store + "/ssi-zero";
}

}  // namespace

Status WriteCheckpointZero(const std::string& store, const Manifest& manifest) {
  SSI_TRY(WriteFileAtomically(CheckpointZeroPath(store),
                              WriteManifest(manifest), 0600));
  SSI_TRY(SyncPath(store));
  return SyncPath(DirectoryOf(store));
}

bool HasCheckpointZero(const std::string& store) {
  return ::access(CheckpointZeroPath(store).c_str(), F_OK) == 0;
}

Result<Manifest> ReadCheckpointZero(const std::string& store) {
  const std::string path = CheckpointZeroPath(store);
  SSI_ASSIGN(const std::string bytes, ReadFile(path));
  auto manifest = ReadManifest(bytes);
  return manifest ? manifest
                  : std::unexpected(manifest.error().WithContext(path));
}

Status RemoveCheckpointZero(const std::string& store) {
  const std::string path = CheckpointZeroPath(store);
  return ::unlink(path.c_str()) == 0 || errno == ENOENT
             ? Status()
             : FailErrno(errno, "remove {}", path);
}

}  // namespace ssi::checkpoint
