#include "node/local_view.h"

#include <fcntl.h>
#include <link.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>

#include "base/files.h"
#include "base/paths.h"
#include "base/unique_fd.h"
#include "base/user_namespace.h"

namespace ssi {

namespace {

constexpr std::array kHidden = {"/tmp", "/home", "/var/tmp"};

Status MakeDirectories(const std::string& path) {
  for (std::size_t at = path.find('/', 1);; at = path.find('/', at + 1)) {
    std::string part = path.substr(0, at);
    if (::mkdir(part.c_str(), 0755) != 0 && errno != EEXIST) {
      return FailErrno(errno, "mkdir {}", part);
    }
    if (at == std::string::npos) {
      return {};
    }
  }
}

// Adds the directories that a dynamically linked build needs to execute ssid:
// those of its libraries, and its own, to which its RPATH is relative.
void AddLibraryDirectories(std::vector<std::string>& keep) {
  const auto add = [](dl_phdr_info* library, std::size_t /*size*/, void* to) {
    const std::filesystem::path path = library->dlpi_name;
    if (path.is_absolute()) {  // not the program or the vDSO
      auto& directories = *static_cast<std::vector<std::string>*>(to);
      directories.push_back(path.parent_path().lexically_normal());
      directories.push_back(ProgramDirectory());
    }
    return 0;
  };
  ::dl_iterate_phdr(add, &keep);
}

Status HideDirectories(std::vector<std::string> keep) {
  AddLibraryDirectories(keep);
  // Outer directories first: the mount point of an inner one would otherwise
  // make the outer one look as if it had never been hidden.
  std::ranges::sort(keep);
  keep.erase(std::ranges::unique(keep).begin(), keep.end());
  struct Kept {
    std::string path;
    UniqueFd directory;
  };
  std::vector<Kept> kept;
  for (const auto& path : keep) {
    SSI_ASSIGN(UniqueFd directory, Open(path, O_PATH | O_DIRECTORY));
    kept.push_back({path, std::move(directory)});
  }
  if (::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    return FailErrno(errno, "private mounts");
  }
  for (const char* directory : kHidden) {
    struct stat info {};
    if (::stat(directory, &info) == 0 &&
        ::mount("none", directory, "tmpfs", MS_NOSUID | MS_NODEV,
                "mode=1777") != 0) {
      return FailErrno(errno, "an empty {}", directory);
    }
  }
  for (const auto& directory : kept) {
    struct stat info {};
    if (::stat(directory.path.c_str(), &info) == 0) {
      continue;  // it was not hidden
    }
    SSI_TRY(MakeDirectories(directory.path));
    std::string from =
        fmt::format("/proc/self/fd/{}", directory.directory.get());
    if (::mount(from.c_str(), directory.path.c_str(), nullptr, MS_BIND | MS_REC,
                nullptr) != 0) {
      return FailErrno(errno, "bind {}", directory.path);
    }
  }
  return {};
}

}  // namespace

Status EnterLocalView(const LocalView& view) {
  if (const Status entered =
          EnterUserNamespace(CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWTIME);
      !entered) {
    return FailErrno(entered.error().sys_errno,
                     "namespaces for a second node on this machine (try "
                     "`ssictl check`)");
  }
  SSI_TRY(WriteProcFile("/proc/self/timens_offsets",
                        fmt::format("monotonic {0} 0\nboottime {0} 0\n",
                                    view.clock_ahead.count())));
  SSI_TRY(HideDirectories(view.keep));
  if (::sethostname(view.host_name.c_str(), view.host_name.size()) != 0) {
    return FailErrno(errno, "host name {}", view.host_name);
  }
  return {};
}

}  // namespace ssi
