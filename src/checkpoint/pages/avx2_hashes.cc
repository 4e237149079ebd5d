// Compiled with -mavx2 and XXH_INLINE_ALL. It must not use inline functions of
// the standard library: the linker might give their code to other files.
#include "checkpoint/pages/avx2_hashes.h"

XXH64_hash_t SsiHash64WithAvx2(const void* data, std::size_t size) {
  return XXH3_64bits(data, size);
}

XXH128_hash_t SsiHash128WithAvx2(const void* data, std::size_t size) {
  return XXH3_128bits(data, size);
}
