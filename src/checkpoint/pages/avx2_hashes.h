// XXH3 for CPUs with AVX2, where it is about twice as fast. The static library
// does not choose by the CPU. Used by page_index.cc and pack_file.cc.
#ifndef SSI_CHECKPOINT_PAGES_AVX2_HASHES_H_
#define SSI_CHECKPOINT_PAGES_AVX2_HASHES_H_

#include <cstddef>

#include <xxhash.h>

// With C linkage, since XXH_INLINE_ALL renames the types.
extern "C" {
XXH64_hash_t SsiHash64WithAvx2(const void* data, std::size_t size);
XXH128_hash_t SsiHash128WithAvx2(const void* data, std::size_t size);
}

#endif  // SSI_CHECKPOINT_PAGES_AVX2_HASHES_H_
