// Hashes (node, device, inode) into inode numbers that are unique within an
// `ssictl mount`. Freestanding, since the fast path computes them too.
#ifndef SSI_FS_SHARED_INODE_NUMBERS_H_
#define SSI_FS_SHARED_INODE_NUMBERS_H_

#include <cstdint>

namespace ssi::mfs {

// The mount looks like one file system, so tar, for example, treats equal inode
// numbers as one file. But each node has many file systems, and they all number
// their files alike.

// A bijective mix of all 64 bits.
constexpr std::uint64_t MixBits(std::uint64_t number) {
  number = (number ^ (number >> 30)) * 0xbf58476d1ce4e5b9;
  number = (number ^ (number >> 27)) * 0x94d049bb133111eb;
  return number ^ (number >> 31);
}

// Combines inode `number` with its device or node, `space`. Results never
// collide within one `space`, and almost never between two.
constexpr std::uint64_t UniqueInode(std::uint64_t space, std::uint64_t number) {
  return MixBits(MixBits(number) ^ MixBits(~space));
}

}  // namespace ssi::mfs

#endif  // SSI_FS_SHARED_INODE_NUMBERS_H_
