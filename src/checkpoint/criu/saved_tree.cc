#include "checkpoint/criu/saved_tree.h"

#include <unistd.h>

#include "checkpoint/criu/edit_image.h"

namespace ssi::checkpoint {

std::string PathOfImage(const std::string& images, std::string_view kind,
                        HostPid pid) {
  return fmt::format("{}/{}-{}.img", images, kind, Raw(pid));
}

Result<std::vector<AddressSpaceImage>> ReadAddressSpaces(
    const std::string& images) {
  SSI_ASSIGN(const auto tree,
             ReadImage<criu::TreeEntry>(images + "/pstree.img"));
  std::vector<AddressSpaceImage> spaces;
  for (const criu::TreeEntry& entry : tree.entries) {
    const HostPid pid{entry.pid()};
    const std::string path = PathOfImage(images, "mm", pid);
    if (::access(path.c_str(), F_OK) != 0) {
      continue;
    }
    SSI_ASSIGN(auto image, ReadImage<criu::AddressSpace>(path));
    if (image.entries.size() != 1) {
      return UnknownImage();
    }
    spaces.push_back({pid, std::move(image.entries.front())});
  }
  return spaces;
}

}  // namespace ssi::checkpoint
