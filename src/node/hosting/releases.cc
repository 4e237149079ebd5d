#include "node/hosting/releases.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/ids.h"
#include "base/paths.h"
#include "base/program_output.h"

namespace ssi {

namespace {

// The number may come from another node.
Result<std::string> LinkOfRelease(const std::string& release) {
  if (release.starts_with('.') ||
      release.find_first_not_of("0123456789.") != std::string::npos) {
    return Fail(ErrorCode::kProtocol, "malformed release number");
  }
  SSI_ASSIGN(const std::string cache, CacheDir());
  return cache + "/releases/" + release;
}

}  // namespace

// Renames a new link into place, since nodes may share the directory.
Status RememberRelease(const std::string& release) {
  SSI_ASSIGN(const std::string link, LinkOfRelease(release));
  SSI_TRY(MakeMissingDirectories(std::filesystem::path(link).parent_path()));
  const std::string draft = fmt::format("{}-{:x}", link, RandomId());
  if (::symlink(ProgramDirectory().c_str(), draft.c_str()) != 0 ||
      ::rename(draft.c_str(), link.c_str()) != 0) {
    return FailErrno(errno, "create {}", link);
  }
  return {};
}

Result<std::string> SsidOfRelease(const std::string& release,
                                  const std::string& node) {
  if (release.empty()) {
    return "/proc/self/exe";
  }
  SSI_ASSIGN(const std::string link, LinkOfRelease(release));
  // A later installation may have overwritten the directory.
  std::string ssid = link + "/ssid";
  const auto version = CaptureProgramOutput({ssid, "--version"});
  if (!version || !version->text.starts_with("ssid " + release + " ")) {
    return Fail(ErrorCode::kUnsupported,
                "the job was started by ssi {}, which {} does not have",
                release, node);
  }
  return ssid;
}

}  // namespace ssi
