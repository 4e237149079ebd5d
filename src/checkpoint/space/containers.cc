#include "checkpoint/space/containers.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <thread>

#include "base/container_paths.h"
#include "base/files.h"
#include "checkpoint/processes/process_tree.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

Status CheckNoContainerStarts(std::span<const HostPid> processes) {
  const bool starts = std::ranges::any_of(processes, [](HostPid pid) {
    return ReadThreadName(pid).value_or("") == kContainerClientName &&
           !HasExited(pid);
  });
  return starts ? Fail(ErrorCode::kRetry, "{}", kContainerStarts) : Status();
}

std::string ContainerOf(HostPid thread) {
  std::error_code gone;
  return ContainerRootOf(
      std::filesystem::read_symlink(ProcPath(thread, "root"), gone));
}

Status AwaitStartingContainers(HostPid root) {
  constexpr int kMaxPauses = 100;
  Status started = CheckNoContainerStarts(TreeBelow(root));
  for (int i = 0; i < kMaxPauses && !started; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(30));
    started = CheckNoContainerStarts(TreeBelow(root));
  }
  return started;
}

Status SaveContainers(std::span<const HostPid> processes, Manifest& manifest) {
  if (!manifest.has_task()) {
    return {};
  }
  SSI_TRY(CheckNoContainerStarts(processes));
  std::set<std::string> roots = {""};
  for (const HostPid pid : processes) {
    if (const auto [root, is_new] = roots.insert(ContainerOf(pid)); is_new) {
      SSI_ASSIGN(const std::string record, ReadFile(ContainerRecordOf(*root)));
      Container& container = *manifest.add_containers();
      if (!container.ParseFromString(record)) {
        return Fail(ErrorCode::kInvalid, "{} is damaged",
                    ContainerRecordOf(*root));
      }
      SSI_TRY(CheckImageOf(container));
    }
  }
  return {};
}

Status CheckImageOf(const Container& container) {
  const auto image = StatFile(container.image());
  if (image && (S_ISDIR(image->mode) ||
                (image->size == container.image_size() &&
                 image->modified_at == container.image_modified_at()))) {
    return {};
  }
  return Fail(ErrorCode::kInvalid, "the image {}, in which it runs, {}",
              container.image(), image ? "has changed" : "is gone");
}

}  // namespace ssi::checkpoint
