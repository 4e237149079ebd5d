#include "job/wide/library.h"

#include <sys/statvfs.h>

#include <string_view>

#include <fmt/format.h>
#include <xxhash.h>

#include "base/files.h"
#include "base/paths.h"

// NOLINTBEGIN(readability-identifier-naming): symbols of the assembler
extern "C" const char ssi_wide_64[], ssi_wide_64_end[];
extern "C" const char ssi_wide_32[], ssi_wide_32_end[];
// NOLINTEND(readability-identifier-naming)

namespace ssi::wide {

namespace {

Status WriteUnlessEqual(const std::string& path, std::string_view contents) {
  if (ReadFile(path).value_or("") == contents) {
    return {};
  }
  return WriteFileAtomically(path, contents, 0700);
}

Result<std::string> InstallBelow(const std::string& parent) {
  if (parent.find_first_of(" :$") != std::string::npos) {
    return Fail(ErrorCode::kInvalid, "LD_PRELOAD cannot name {}", parent);
  }
  SSI_TRY(MakePrivateDir(parent));
  struct statvfs system {};
  if (::statvfs(parent.c_str(), &system) == 0 &&
      (system.f_flag & ST_NOEXEC) != 0) {
    return Fail(ErrorCode::kInvalid, "{} is mounted noexec", parent);
  }
  const std::string_view library(ssi_wide_64, ssi_wide_64_end);
  const std::string_view empty(ssi_wide_32, ssi_wide_32_end);
  const std::string directory = fmt::format(
      "{}/{:016x}", parent, XXH3_64bits(library.data(), library.size()));
  SSI_TRY(MakeMissingDirectories(directory));
  // ld.so(8) expands $PLATFORM to one of these names. Given a fixed path, the
  // 32-bit loader would complain of a 64-bit library.
  for (const char* platform : {"x86_64", "haswell", "xeon_phi", "i686"}) {
    SSI_TRY(WriteUnlessEqual(
        fmt::format("{}/{}.so", directory, platform),
        std::string_view(platform) == "i686" ? empty : library));
  }
  return directory + "/$PLATFORM.so";
}

Result<std::string> InstallInCache() {
  SSI_ASSIGN(const std::string cache, CacheDir());
  return InstallBelow(cache + "/wide");
}

}  // namespace

Result<std::string> InstallLibrary() {
  auto cached = InstallInCache();
  if (cached) {
    return cached;
  }
  if (MakePrivateDir(RuntimeDir())) {
    if (auto temporary = InstallBelow(RuntimeDir() + "/wide")) {
      return temporary;
    }
  }
  return Fail(ErrorCode::kSystem,
              "--wide cannot install its library: {}; set XDG_CACHE_HOME to "
              "another directory",
              cached.error().message);
}

}  // namespace ssi::wide
