#include "checkpoint/criu/kept_answers.h"

#include <unistd.h>

#include <fmt/format.h>

#include "base/paths.h"
#include "checkpoint/store/folders.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kVariable = "XDG_RUNTIME_DIR";

// Not the user's own runtime folder: a criu with other rights gets other
// answers.
std::string Folder() {
  return fmt::format("/dev/shm/ssi-{}", ::getuid());
}

}  // namespace

KeptAnswers::KeptAnswers() {
  const std::string folder = Folder();
  if (MakePrivateDir(folder)) {
    folder_.emplace(kVariable, folder);
  }
}

void KeptAnswers::Forget() {
  (void)RemoveFolder(Folder());
}

}  // namespace ssi::checkpoint
