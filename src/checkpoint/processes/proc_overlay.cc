#include "checkpoint/processes/proc_overlay.h"

#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "base/files.h"
#include "base/unique_fd.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/zombie_status.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

// The text of /proc/PID/status with another parent.
std::string WithParent(std::string status, HostPid parent) {
  std::string_view old = StatusField(status, "PPid");
  auto at = static_cast<std::size_t>(old.data() - status.data());
  return status.replace(at, old.size(), std::to_string(Raw(parent)));
}

// The text of /proc/PID/stat with another exit code (the last field).
std::string WithEnd(const std::string& stat, int end) {
  return stat.substr(0, stat.rfind(' ') + 1) + std::to_string(end) + "\n";
}

std::string ChildrenFile(HostPid process) {
  return ProcPath(process, fmt::format("task/{}/children", Raw(process)));
}

}  // namespace

// Bind-mounts a temporary file with `text` over `path`, and unlinks that file.
Status ProcOverlay::Cover(const std::string& path, const std::string& text) {
  std::string name = std::filesystem::temp_directory_path() / "ssi-XXXXXX";
  UniqueFd file(::mkostemp(name.data(), O_CLOEXEC));
  if (!file.valid()) {
    return FailErrno(errno, "create {}", name);
  }
  Status done = WriteAll(file.get(), text.data(), text.size());
  if (done &&
      ::mount(name.c_str(), path.c_str(), nullptr, MS_BIND, nullptr) != 0) {
    done = FailErrno(errno, "bind-mount over {}", path);
  }
  ::unlink(name.c_str());
  if (done) {
    covered_.push_back(path);
  }
  return done;
}

// CRIU checks the parent of every thread. Threads may exit while the job runs;
// CRIU is restarted before the dump anyway (NeedsProcOverlay).
Status ProcOverlay::Adopt(HostPid orphan, HostPid root) {
  for (HostPid thread : ThreadsOf(orphan).value_or(std::vector<HostPid>())) {
    const std::string path = ProcPath(thread, "status");
    auto status = ReadFile(path);
    auto covered = status ? Cover(path, WithParent(*std::move(status), root))
                          : std::unexpected(status.error());
    if (!covered && !HasExited(thread)) {
      return covered;
    }
  }
  return {};
}

Result<ProcOverlay> ProcOverlay::Show(HostPid guardian,
                                      std::optional<HostPid> root,
                                      const std::map<HostPid, int>& ends) {
  ProcOverlay adopted;
  for (const auto& [pid, end] : ends) {
    const std::string path = ProcPath(pid, "stat");
    SSI_ASSIGN(std::string stat, ReadFile(path));
    SSI_TRY(adopted.Cover(path, WithEnd(stat, end)));
  }
  const std::vector<HostPid> trees = JobTreesOf(guardian);
  if (!root || trees.size() < 2) {
    return adopted;
  }
  const std::string children = ChildrenFile(*root);
  SSI_ASSIGN(std::string all, ReadFile(children));
  for (const HostPid orphan : trees) {
    if (orphan != *root) {
      SSI_TRY(adopted.Adopt(orphan, *root));
      all += fmt::format("{} ", Raw(orphan));
    }
  }
  SSI_TRY(adopted.Cover(children, all));
  return adopted;
}

ProcOverlay::~ProcOverlay() {
  for (const auto& path : covered_) {
    ::umount2(path.c_str(), MNT_DETACH);
  }
}

bool NeedsProcOverlay(HostPid guardian, HostPid root) {
  struct stat proc {};
  struct stat children {};
  const bool covered = ::stat("/proc", &proc) == 0 &&
                       ::stat(ChildrenFile(root).c_str(), &children) == 0 &&
                       proc.st_dev != children.st_dev;
  if (covered || JobTreesOf(guardian).size() > 1) {
    return true;
  }
  auto ends = HiddenExitStatuses(guardian);
  return !ends || !ends->empty();  // on an error, StartCriu fails too
}

}  // namespace ssi::checkpoint
