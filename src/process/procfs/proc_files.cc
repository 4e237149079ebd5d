#include "process/procfs/proc_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>

#include "base/container_paths.h"
#include "base/fd_reserve.h"
#include "base/files.h"

namespace ssi {

namespace {

std::string ReadLinkAt(int directory, const std::string& link) {
  std::array<char, PATH_MAX> target{};
  const ssize_t size =
      ::readlinkat(directory, link.c_str(), target.data(), target.size());
  return OutsideOfContainer(
      {target.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))});
}

}  // namespace

std::string ProcPath(HostPid pid, std::string_view name) {
  return fmt::format("/proc/{}/{}", Raw(pid), name);
}

Result<std::string> ReadProc(HostPid pid, std::string_view name) {
  return ReadFile(ProcPath(pid, name));
}

std::string ReadStatus(HostPid pid) {
  return ReadProc(pid, "status").value_or("");
}

std::string ProcLink(HostPid pid, std::string_view name) {
  return ReadLinkAt(AT_FDCWD, ProcPath(pid, name));
}

std::string FdPath(HostPid pid, int fd) {
  return fmt::format("/proc/{}/fd/{}", Raw(pid), fd);
}

std::string FdTarget(HostPid pid, int fd) {
  return ReadLinkAt(AT_FDCWD, FdPath(pid, fd));
}

// The kernel lists pids and fds in ascending order.
std::vector<HostPid> AllProcesses() {
  std::vector<HostPid> all;
  (void)ForEachNumericEntry(
      "/proc", [&all](int, int pid) { all.push_back(HostPid{pid}); });
  return all;
}

std::vector<int> DescriptorsOf(HostPid pid) {
  std::vector<int> fds;
  (void)ForEachNumericEntry(ProcPath(pid, "fd"),
                            [&fds](int, int fd) { fds.push_back(fd); });
  return fds;
}

Result<FdLinks> FdLinksOf(HostPid pid) {
  FdLinks links;
  SSI_TRY(ForEachNumericEntry(ProcPath(pid, "fd"), [&links](int fds, int fd) {
    links.push_back({fd, ReadLinkAt(fds, std::to_string(fd))});
  }));
  return links;
}

Status ForEachNumericEntry(const std::string& directory,
                           const std::function<void(int, int)>& each) {
  SSI_ASSIGN(UniqueFd fd, OpenShortLived(directory, O_RDONLY | O_DIRECTORY));
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(fd.get()),
                                                    &::closedir);
  if (!entries) {
    return FailErrno(errno, "{}", directory);
  }
  const int owned_by_entries = fd.Release();
  while (const dirent* entry = ::readdir(entries.get())) {
    if (const auto number = ParseNumber<int>(entry->d_name)) {
      each(owned_by_entries, *number);
    }
  }
  return {};
}

}  // namespace ssi
