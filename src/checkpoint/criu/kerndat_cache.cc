#include "checkpoint/criu/kerndat_cache.h"

#include <unistd.h>

#include <fmt/format.h>

#include "base/paths.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kVariable = "XDG_RUNTIME_DIR";

// Not the user's own runtime directory: a CRIU with different privileges gets
// different results.
std::string Directory() {
  return fmt::format("/dev/shm/ssi-{}", ::getuid());
}

}  // namespace

KerndatCache::KerndatCache() {
  const std::string directory = Directory();
  if (MakePrivateDir(directory)) {
    directory_.emplace(kVariable, directory);
  }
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
