#include "base/paths.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/name_service.h"
#include "base/shell_quote.h"

namespace ssi {

namespace {

std::string FromEnvironment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string NameOf(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

// Returns true if ssi chose the name of this directory, rather than the user.
bool IsMadeForSsi(const std::string& path) {
  std::string name = NameOf(path);
  return name == "ssi" || name == fmt::format("ssi-{}", ::getuid()) ||
         path == SlurmJobDir();
}

// Returns true if this user can use the runtime directory of a login session.
bool IsUsableSessionDir(const std::string& directory) {
  struct stat info {};
  if (directory.empty() || directory[0] != '/') {
    return false;
  }
  if (::stat(directory.c_str(), &info) == 0) {
    return S_ISDIR(info.st_mode) && info.st_uid == ::getuid();
  }
  // A missing directory is usable if it can be created. Those in /run are only
  // created by a login.
  std::string parent = directory.substr(0, directory.rfind('/') + 1);
  return errno == ENOENT && !directory.starts_with("/run/") &&
         ::access(parent.c_str(), W_OK | X_OK) == 0;
}

// Returns the status that a new private directory gets in `directory`.
std::optional<struct stat> StatusOfNewDirectory(const std::string& directory) {
  std::string probe = directory + "/.ssi-probe-XXXXXX";
  if (::mkdtemp(probe.data()) == nullptr) {
    return std::nullopt;
  }
  struct stat info {};
  const bool is_known = ::lstat(probe.c_str(), &info) == 0;
  ::rmdir(probe.c_str());
  return is_known ? std::optional(info) : std::nullopt;
}

}  // namespace

std::vector<std::string> RuntimeDirs() {
  if (auto dir = FromEnvironment("SSI_RUNTIME_DIR"); !dir.empty()) {
    return {dir};
  }
  if (auto dir = SlurmJobDir(); !dir.empty()) {
    return {dir};
  }
  std::vector<std::string> dirs;
  std::string usual = fmt::format("/run/user/{}", ::getuid());
  std::string session = FromEnvironment("XDG_RUNTIME_DIR");
  if (IsUsableSessionDir(session)) {
    dirs.push_back(session + "/ssi");
  }
  if (session != usual && IsUsableSessionDir(usual)) {
    dirs.push_back(usual + "/ssi");
  }
  dirs.push_back(fmt::format("/tmp/ssi-{}", ::getuid()));
  return dirs;
}

std::string SlurmJobDir() {
  std::string job = FromEnvironment("SLURM_JOB_ID");
  // Unset on the machine where salloc was run, which is not part of the job.
  std::string node = FromEnvironment("SLURMD_NODENAME");
  if (job.empty() || node.empty() || (job + node).find('/') != job.npos) {
    return "";
  }
  // The path of a socket has 107 characters at most (unix(7)).
  constexpr std::size_t kMaxNodeNameLength = 50;
  return fmt::format("/tmp/ssi-{}-slurm-{}-{}", ::getuid(), job,
                     node.substr(0, kMaxNodeNameLength));
}

std::string RuntimeDir() {
  return RuntimeDirs().front();
}

std::vector<std::string> ControlSocketPaths() {
  if (auto path = FromEnvironment("SSI_CONTROL"); !path.empty()) {
    return {path};
  }
  std::vector<std::string> paths;
  for (const auto& dir : RuntimeDirs()) {
    paths.push_back(dir + "/control");
  }
  return paths;
}

std::string ControlSocketPath() {
  return ControlSocketPaths().front();
}

Result<std::string> HomeDir() {
  if (auto home = FromEnvironment("HOME"); !home.empty()) {
    return home;
  }
  auto home = HomeOfThisUser();
  if (home.empty()) {
    return Fail(ErrorCode::kInvalid,
                "HOME is not set, and the password file has no home directory "
                "for user {}",
                ::getuid());
  }
  return home;
}

std::string HomeNote() {
  return FromEnvironment("HOME").empty() ? " (HOME is not set; using the home "
                                           "directory from the password file)"
                                         : "";
}

Result<std::string> DefaultKeyPath() {
  if (auto path = FromEnvironment("SSI_KEY"); !path.empty()) {
    return path;
  }
  if (auto dir = FromEnvironment("XDG_CONFIG_HOME"); !dir.empty()) {
    return dir + "/ssi/key";
  }
  SSI_ASSIGN(std::string home, HomeDir());
  return home + "/.config/ssi/key";
}

Result<std::string> StateDir() {
  if (auto dir = FromEnvironment("XDG_STATE_HOME"); dir.starts_with('/')) {
    return dir + "/ssi";
  }
  SSI_ASSIGN(std::string home, HomeDir());
  return home + "/.local/state/ssi";
}

Result<std::string> CacheDir() {
  if (auto dir = FromEnvironment("XDG_CACHE_HOME"); dir.starts_with('/')) {
    return dir + "/ssi";
  }
  SSI_ASSIGN(std::string home, HomeDir());
  return home + "/.cache/ssi";
}

Status MakeMissingDirectories(const std::string& path) {
  for (std::size_t at = path.find('/', 1); at != std::string::npos;
       at = path.find('/', at + 1)) {
    std::string parent = path.substr(0, at);
    if (::mkdir(parent.c_str(), 0755) != 0 && errno != EEXIST) {
      return FailErrno(errno, "mkdir {}", parent);
    }
  }
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    return FailErrno(errno, "mkdir {}", path);
  }
  return {};
}

Status CheckPrivateDir(const std::string& path) {
  struct stat info {};
  if (::lstat(path.c_str(), &info) != 0) {
    return FailErrno(errno, "stat {}", path);
  }
  if (!S_ISDIR(info.st_mode)) {
    return Fail(ErrorCode::kDenied, "{} is not a directory", path);
  }
  if (info.st_uid != ::getuid()) {
    return Fail(ErrorCode::kDenied,
                "{} belongs to user {}, not to you (user {}); set "
                "SSI_RUNTIME_DIR to another directory",
                path, info.st_uid, ::getuid());
  }
  if ((info.st_mode & 0077) != 0) {
    return Fail(ErrorCode::kDenied,
                "{} must be a directory that only you can access ({})", path,
                IsMadeForSsi(path)
                    ? "chmod 700 " + ShellQuote(path)
                    : fmt::format("use {}/ssi, which ssi will create", path));
  }
  return {};
}

Status CheckTrusted(const std::string& path) {
  constexpr mode_t kOthersWrite = S_IWGRP | S_IWOTH;
  struct stat entry {};
  struct stat info {};
  if (::lstat(path.c_str(), &entry) != 0 || ::stat(path.c_str(), &info) != 0) {
    return FailErrno(errno, "stat {}", path);
  }
  struct stat own {};
  own.st_uid = ::geteuid();
  const auto is_own = [&] {
    return entry.st_uid == own.st_uid && info.st_uid == own.st_uid;
  };
  if (!is_own() || (info.st_mode & kOthersWrite) != 0) {
    own = StatusOfNewDirectory(
              S_ISDIR(info.st_mode)
                  ? path
                  : std::filesystem::path(path).parent_path().string())
              .value_or(own);
  }
  if (!is_own()) {
    return Fail(ErrorCode::kDenied, "{} belongs to another user", path);
  }
  if ((info.st_mode & kOthersWrite & ~own.st_mode) != 0) {
    return Fail(ErrorCode::kInvalid,
                "other users can change {}, so it is not used; if you trust "
                "what it holds, run: chmod -R go-rwx {}",
                path, ShellQuote(path));
  }
  return {};
}

Status MakePrivateDir(const std::string& path) {
  SSI_TRY(MakeMissingDirectories(path));
  return CheckPrivateDir(path);
}

std::optional<std::string> BundledCriuDirectory(const std::string& programs) {
  const std::filesystem::path bin = programs;
  // The first is where `ssictl up` puts it.
  for (const auto& directory :
       {bin / "criu", bin.parent_path() / "lib/ssi/criu"}) {
    if (::access((directory / "criu").c_str(), X_OK) == 0) {
      return directory;
    }
  }
  return std::nullopt;
}

std::string ProgramDirectory() {
  std::error_code failed;
  return std::filesystem::read_symlink("/proc/self/exe", failed).parent_path();
}

}  // namespace ssi
