// The number that stands for a node or a path in inode_numbers.h. It is the
// same on all nodes.
#ifndef SSI_FS_SHARED_NAME_HASH_H_
#define SSI_FS_SHARED_NAME_HASH_H_

#include <cstdint>
#include <string_view>

namespace ssi::mfs {

constexpr std::uint64_t HashOfName(std::string_view name) {
  std::uint64_t number = 0xcbf29ce484222325;
  for (const char letter : name) {
    number = (number ^ static_cast<unsigned char>(letter)) * 0x100000001b3;
  }
  return number;
}

}  // namespace ssi::mfs

#endif  // SSI_FS_SHARED_NAME_HASH_H_
