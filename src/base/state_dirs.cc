#include "base/state_dirs.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/paths.h"

namespace ssi {

namespace {

constexpr const char* kStateLinks = "/state-dirs";
// The parts with stored work, and the others that have fixed names.
constexpr std::array kWorkParts = {"/queue", "/pools", "/commands"};
constexpr std::array kOtherParts = {"/workers", "/workers/programs", "/saved",
                                    "/batches"};

std::string PrivatePartOf(const std::string& state) {
  return fmt::format("{}/ssi-{}", state, ::geteuid());
}

// Earlier releases used a directory whoever could write to it. It stays in use
// while all in it is this user's, since a job can depend only on those of its
// own queue.
bool IsUsableAsItIs(const std::string& state) {
  const auto is_safe = [&state](const char* part) {
    const Status trusted = CheckTrusted(state + part);
    return trusted || trusted.error().sys_errno == ENOENT;
  };
  const auto is_own = [&state](const char* part) {
    return CheckTrusted(state + part).has_value();
  };
  return !CheckTrusted(PrivatePartOf(state)) &&
         std::ranges::all_of(kWorkParts, is_safe) &&
         std::ranges::all_of(kOtherParts, is_safe) &&
         (is_own("") || std::ranges::any_of(kWorkParts, is_own) ||
          std::ranges::any_of(kOtherParts, is_own));
}

// Creates it if need be.
Result<std::string> TrustedPartOf(const std::string& state) {
  if (IsUsableAsItIs(state)) {
    return state;
  }
  std::string part = PrivatePartOf(state);
  SSI_TRY(MakeMissingDirectories(part));
  SSI_TRY(CheckTrusted(part));
  return part;
}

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
  auto part = TrustedPartOf(directory);
  return part ? part
              : std::unexpected(part.error().WithContext(kStateDirVariable));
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
    if (path.is_absolute() && !error && !std::ranges::contains(all, real)) {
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
  for (const std::string& state : std::vector(all)) {
    add(PrivatePartOf(state));
  }
  return all;
}

std::vector<std::string> IgnoredState() {
  std::vector<std::string> lines;
  for (const std::string& state : AllStateDirs()) {
    for (const char* part : kWorkParts) {
      if (const Status trusted = CheckTrusted(state + part);
          !trusted && trusted.error().code == ErrorCode::kInvalid) {
        lines.push_back(trusted.error().message);
      }
    }
  }
  return lines;
}

}  // namespace ssi
