// Finds the images that CRIU has written for each process of a job. Used before
// a restore and after a dump.
#ifndef SSI_CHECKPOINT_CRIU_SAVED_TREE_H_
#define SSI_CHECKPOINT_CRIU_SAVED_TREE_H_

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu_images.pb.h"

namespace ssi::checkpoint {

// Returns "IMAGES/KIND-PID.img".
std::string PathOfImage(const std::string& images, std::string_view kind,
                        HostPid pid);

struct AddressSpaceImage {
  HostPid pid{};
  criu::AddressSpace space;
};

// Omits zombies.
Result<std::vector<AddressSpaceImage>> ReadAddressSpaces(
    const std::string& images);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_SAVED_TREE_H_
