#include "checkpoint/manifest.h"

#include <algorithm>
#include <array>

#include "base/files.h"
#include "base/strings.h"
#include "base/version.h"
#include "fs/shared/file_hash.h"

namespace ssi::checkpoint {

namespace {

constexpr std::string_view kMagic = "ssi-checkpoint";

// Removes and returns the first word of `line`.
std::string_view TakeWord(std::string_view& line) {
  std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(line.size(), word.size() + 1));
  return word;
}

}  // namespace

std::string WriteManifest(const Manifest& manifest) {
  std::string body = manifest.SerializeAsString();
  return fmt::format("{} {} {} {}\n", kMagic, kManifestFormat, SSI_VERSION,
                     ToHex(Sha256Of(body.data(), body.size()))) +
         body;
}

Result<Manifest> ReadManifest(std::string_view bytes) {
  auto end = bytes.find('\n');
  std::string_view line = bytes.substr(0, end);
  if (end == std::string_view::npos || TakeWord(line) != kMagic) {
    return Fail(ErrorCode::kInvalid, "not a checkpoint manifest");
  }
  auto format = ParseNumber<unsigned>(TakeWord(line));
  std::string_view release = TakeWord(line);
  if (!format || *format == 0) {
    return Fail(ErrorCode::kInvalid, "the manifest is damaged");
  }
  if (*format > kManifestFormat) {
    return Fail(ErrorCode::kUnsupported,
                "written by ssi {} in format {}, but this release ({}) reads "
                "only formats up to {}: restart it with ssi {} or later",
                release, *format, SSI_VERSION, kManifestFormat, release);
  }
  std::string_view body = bytes.substr(end + 1);
  Manifest manifest;
  if (ToHex(Sha256Of(body.data(), body.size())) != line ||
      !manifest.ParseFromArray(body.data(), static_cast<int>(body.size()))) {
    return Fail(ErrorCode::kInvalid, "the manifest is damaged");
  }
  return manifest;
}

Result<Manifest> ReadManifestIn(const std::string& checkpoint) {
  const std::string path = checkpoint + "/" + kManifestName;
  SSI_ASSIGN(const std::string bytes, ReadFile(path, INT32_MAX));
  auto manifest = ReadManifest(bytes);
  return manifest ? manifest
                  : std::unexpected(manifest.error().WithContext(path));
}

}  // namespace ssi::checkpoint
