#include "checkpoint/criu/find_criu.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <vector>

#include "base/files.h"
#include "base/paths.h"
#include "base/program_output.h"
#include "checkpoint/space/setup_report.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

constexpr const char* kHowToGetIt = "run `ssictl get-criu`";

Result<Criu> CheckCriuVersion(const std::string& path) {
  SSI_ASSIGN(auto answer,
             CaptureProgramOutput(CriuCommand(path, {"--version"})));
  auto version = ParseCriuVersion(answer.text);
  if (!version) {
    return Fail(ErrorCode::kUnsupported, "{} does not report its version",
                path);
  }
  if (*version < kOldestCriu) {
    return Fail(ErrorCode::kUnsupported,
                "{} is criu {}, and {} or newer is needed", path,
                ToText(*version), ToText(kOldestCriu));
  }
  return Criu{path, *version};
}

// Returns the bundled CRIU and the builds of scripts/get-criu, which are
// CACHE/ssi/criu-VERSION/criu.
std::vector<std::string> OwnCriuPaths() {
  std::vector<std::string> paths;
  if (const auto bundle = BundledCriuDirectory(ProgramDirectory())) {
    paths.push_back(*bundle + "/criu");
  }
  std::error_code failed;
  for (fs::directory_iterator at(CacheDir().value_or(""), failed), end;
       !failed && at != end; at.increment(failed)) {
    if (at->path().filename().string().starts_with("criu-")) {
      paths.push_back(at->path() / "criu");
    }
  }
  return paths;
}

// An ordinary user's PATH seldom includes the sbin directories.
std::vector<std::string> InstalledCriuPaths() {
  const char* path = std::getenv("PATH");
  std::istringstream directories(std::string(path != nullptr ? path : "") +
                                 ":/usr/local/sbin:/usr/sbin");
  std::vector<std::string> paths;
  for (std::string directory; std::getline(directories, directory, ':');) {
    if (directory.starts_with('/')) {
      paths.push_back(directory + "/criu");
    }
  }
  return paths;
}

}  // namespace

std::optional<CriuVersion> ParseCriuVersion(std::string_view text) {
  constexpr std::string_view kBefore = "Version: ";
  auto at = text.find(kBefore);
  if (at == std::string_view::npos) {
    return std::nullopt;
  }
  text.remove_prefix(at + kBefore.size());
  text = text.substr(0, text.find_first_not_of("0123456789."));
  CriuVersion version;
  std::array parts = {&version.major, &version.minor, &version.patch};
  for (int* part : parts) {
    auto dot = text.find('.');
    auto number = ParseNumber<int>(text.substr(0, dot));
    if (!number) {
      return std::nullopt;
    }
    *part = *number;
    if (dot == std::string_view::npos) {
      // The minor version is required, as in "4.1".
      return part == parts[0] ? std::nullopt : std::optional(version);
    }
    text.remove_prefix(dot + 1);
  }
  return version;
}

std::string ToText(const CriuVersion& version) {
  return fmt::format(
      "{}.{}{}", version.major, version.minor,
      version.patch != 0 ? fmt::format(".{}", version.patch) : "");
}

std::vector<std::string> CriuCommand(
    const std::string& path, const std::vector<std::string>& arguments) {
  const fs::path directory = fs::path(path).parent_path();
  const fs::path loader = directory / "ld-linux-x86-64.so.2";
  std::vector<std::string> command = {path};
  if (::access(loader.c_str(), X_OK) == 0) {
    command = {loader, "--library-path", directory, path};
  }
  command.insert(command.end(), arguments.begin(), arguments.end());
  return command;
}

Result<Criu> FindCriu() {
  if (const char* named = std::getenv("SSI_CRIU");
      named != nullptr && *named != '\0') {
    auto criu = CheckCriuVersion(named);
    return criu ? criu
                : Fail(ErrorCode::kUnsupported, "SSI_CRIU: {}",
                       criu.error().message);
  }
  std::optional<Criu> newest;
  for (const auto& path : OwnCriuPaths()) {
    auto criu = CheckCriuVersion(path);
    if (criu && (!newest || criu->version > newest->version)) {
      newest = *criu;
    }
  }
  if (newest) {
    return *newest;
  }
  std::string found = "criu not found";
  for (const auto& path : InstalledCriuPaths()) {
    if (::access(path.c_str(), X_OK) != 0) {
      continue;
    }
    auto criu = CheckCriuVersion(path);
    if (criu) {
      return criu;
    }
    found = criu.error().message;
  }
  return Fail(ErrorCode::kUnsupported, "{}: {}", found, kHowToGetIt);
}

}  // namespace ssi::checkpoint
