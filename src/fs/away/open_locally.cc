#include "fs/away/open_locally.h"

#include <unistd.h>

#include <chrono>
#include <memory>
#include <utility>

#include "fs/shared/with_timeout.h"

namespace ssi {

FileTable::Opened AtPosition(Result<UniqueFd> opened, const SharedFile& file) {
  return opened && ::lseek(opened->get(), file.position, SEEK_SET) >= 0
             ? std::make_shared<const UniqueFd>(*std::move(opened))
             : nullptr;
}

FileTable::Opened OpenLocally(const SharedDirectories& directories,
                              const SharedFile& file) {
  if (file.version != 0) {
    return nullptr;
  }
  return AtPosition(
      file.device != Device::kNone
          ? OpenDevice(file.device, file.flags)
          : OpenShared(directories, file.path, file.inode, file.flags),
      file);
}

std::vector<FileTable::Opened> OpenAllLocally(
    const SharedDirectories& directories, std::span<const SharedFile> files) {
  constexpr std::chrono::milliseconds kOpenLimit{1000};
  using All = std::vector<FileTable::Opened>;
  if (files.empty()) {
    return {};
  }
  auto open = [directories, files = std::vector(files.begin(), files.end())](
                  CurrentPath& at) -> Result<All> {
    All opened;
    for (const auto& file : files) {
      at.Set(file.path);
      opened.push_back(OpenLocally(directories, file));
    }
    return opened;
  };
  return GetWithTimeout<All>(kOpenLimit, std::move(open))
      .value_or(All(files.size()));
}

}  // namespace ssi
