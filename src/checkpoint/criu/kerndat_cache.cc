#include "checkpoint/criu/kerndat_cache.h"

#include <unistd.h>

#include <fmt/format.h>

#include "base/paths.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kVariable = "XDG_RUNTIME_DIR";

std::string& SharedMemoryPath() {
  static std::string path = "/dev/shm";
  return path;
}

// Not the user's own runtime directory: a CRIU with different privileges gets
// different results.
std::string Directory() {
  return fmt::format("{}/ssi-{}", SharedMemoryPath(), ::getuid());
}

}  // namespace

KerndatCache::KerndatCache() {
  const std::string directory = Directory();
  if (MakePrivateDir(directory)) {
    directory_.emplace(kVariable, directory);
  }
}

void KerndatCache::SetSharedMemory(std::string path) {
  SharedMemoryPath() = std::move(path);
}

void KerndatCache::Forget() {
  // The user may have chosen the same name, e.g. for SSI_RUNTIME_DIR.
  const std::string directory = Directory();
  if (CheckPrivateDir(directory)) {
    for (const char* name : {"/criu.kdat", "/criu.kdat.tmp"}) {
      ::unlink((directory + name).c_str());
    }
    ::rmdir(directory.c_str());
  }
}

}  // namespace ssi::checkpoint
