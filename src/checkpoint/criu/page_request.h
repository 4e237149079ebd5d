// The protocol between MemoryRefill (memory/memory_refill.h) and the library in
// CRIU that reads pages from it (served_pages_module.cc).
//
// The library connects to a Unix stream socket and sends one request. The reply
// is the data, or its beginning, and then the end of the stream.
#ifndef SSI_CHECKPOINT_CRIU_PAGE_REQUEST_H_
#define SSI_CHECKPOINT_CRIU_PAGE_REQUEST_H_

#include <cstdint>

namespace ssi::checkpoint {

// The environment variable with the socket's abstract name, or "".
inline constexpr const char* kPageServerVariable = "SSI_PAGE_SERVER";

struct PageRequest {
  std::uint64_t image;  // N of pages-N.img
  std::uint64_t offset;
  std::uint64_t size;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PAGE_REQUEST_H_
