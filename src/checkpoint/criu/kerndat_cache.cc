#include "checkpoint/criu/kerndat_cache.h"

#include <unistd.h>

#include <fmt/format.h>

#include "base/paths.h"
#include "checkpoint/store/directories.h"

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
  (void)RemoveDirectory(Directory());
}

}  // namespace ssi::checkpoint
