#include "base/state_dirs.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/paths.h"

namespace ssi {

namespace {

constexpr const char* kStateLinks = "/state-dirs";

}  // namespace

std::string ChosenStateDir() {
  const char* chosen = std::getenv(kStateDirVariable);
  return chosen == nullptr ? "" : chosen;
}

Result<std::string> UseStateDir(const std::string& chosen) {
  if (chosen.empty()) {
    return StateDir();
  }
  if (!chosen.starts_with('/')) {
    return Fail(ErrorCode::kInvalid, "{}={} is not an absolute path",
                kStateDirVariable, chosen);
  }
  std::string directory =
      (std::filesystem::path(chosen) / "").lexically_normal().parent_path();
  if (const Status made = MakeMissingDirectories(directory); !made) {
    return std::unexpected(made.error().WithContext(kStateDirVariable));
  }
  // The home directory may be read-only here.
  if (const auto own = StateDir();
      own && MakeMissingDirectories(*own + kStateLinks)) {
    const auto link = fmt::format("{}{}/{:x}", *own, kStateLinks,
                                  std::hash<std::string>()(directory));
    (void)!::symlink(directory.c_str(), link.c_str());
  }
  return directory;
}

Result<std::string> DefaultCheckpoints() {
  SSI_ASSIGN(const std::string state, UseStateDir());
  return state + "/saved";
}

std::vector<std::string> AllStateDirs() {
  std::vector<std::string> all;
  const auto add = [&all](const std::filesystem::path& path) {
    std::error_code error;
    const std::string real = std::filesystem::canonical(path, error);
    if (path.is_absolute() && !error && std::ranges::count(all, real) == 0) {
      all.push_back(real);
    }
  };
  add(ChosenStateDir());
  if (const auto own = StateDir()) {
    add(*own);
    std::error_code error;
    for (std::filesystem::directory_iterator at(*own + kStateLinks, error), end;
         !error && at != end; at.increment(error)) {
      add(at->path());
    }
  }
  return all;
}

}  // namespace ssi
