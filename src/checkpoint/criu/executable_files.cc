#include "checkpoint/criu/executable_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu/saved_tree.h"

namespace ssi::checkpoint {

namespace {

using CopiedFileIds = std::map<std::uint32_t, std::uint32_t>;

// The copy of a deleted file's entry needs the same ghost.
Status CopyRemaps(const std::string& path, const CopiedFileIds& copies) {
  if (::access(path.c_str(), F_OK) != 0) {
    return {};
  }
  SSI_ASSIGN(auto image, ReadImage<criu::Remap>(path));
  const std::vector<criu::Remap> remaps = image.entries;
  for (const criu::Remap& remap : remaps) {
    if (copies.contains(remap.file())) {
      image.entries.emplace_back(remap).set_file(copies.at(remap.file()));
    }
  }
  return WriteImage(path, image);
}

}  // namespace

Status SeparateExecutablesFromFds(const std::string& images) {
  SSI_ASSIGN(auto files, ReadImage<criu::FileEntry>(images + "/files.img"));
  std::uint32_t last_id = 0;
  std::map<std::uint32_t, criu::FileEntry> path_fds;
  for (const criu::FileEntry& file : files.entries) {
    last_id = std::max(last_id, file.id());
    if ((file.named().flags() & O_PATH) != 0) {
      path_fds.emplace(file.id(), file);
    }
  }
  if (path_fds.empty()) {
    return {};
  }
  SSI_ASSIGN(const auto processes, ReadAddressSpaces(images));
  CopiedFileIds copies;
  for (const AddressSpaceImage& process : processes) {
    const std::uint32_t id = process.space.executable();
    if (!path_fds.contains(id)) {
      continue;
    }
    if (copies.try_emplace(id, last_id + 1).second) {
      criu::FileEntry& copy = files.entries.emplace_back(path_fds.at(id));
      copy.set_id(++last_id);
      copy.mutable_named()->set_id(last_id);
      copy.mutable_named()->set_flags(O_RDONLY);
    }
    SSI_TRY(EditImage<criu::AddressSpace>(
        PathOfImage(images, "mm", process.pid),
        [&](criu::AddressSpace& space) { space.set_executable(copies[id]); }));
  }
  SSI_TRY(WriteImage(images + "/files.img", files));
  return CopyRemaps(images + "/remap-fpath.img", copies);
}

}  // namespace ssi::checkpoint
