// Invalid pointers of every kind (null, unmapped, partly mapped, protected,
// kernel, non-canonical), for the guests that pass bad system call arguments.
#ifndef SSI_TEST_GUESTS_HOSTILE_PLACES_H_
#define SSI_TEST_GUESTS_HOSTILE_PLACES_H_

#include "hostile_table.h"

namespace hostile {

// A region with valid memory followed by holes and protected pages.
class Places {
 public:
  Places() {
    // 64 pages; unmapped; a page that cannot be written; one that cannot
    // even be read; unmapped.
    void* area = mmap(nullptr, 70 * kPage, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    SSI_TRUE(area != MAP_FAILED);
    base_ = static_cast<unsigned char*>(area);
    SSI_OK(munmap(base_ + 64 * kPage, kPage));
    SSI_OK(munmap(base_ + 69 * kPage, kPage));
  }

  static constexpr const char* kNames[] = {
      "null", "low",  "unmapped", "edge",    "read-only", "none",
      "top",  "past", "kernel",   "strange", "minus-one"};

  // Returns a bad address of `kind`, after copying as much of `bytes` as fits.
  long Put(std::size_t kind, const std::vector<unsigned char>& bytes) {
    unsigned char* edge = base_ + 64 * kPage;
    unsigned char* read_only = base_ + 65 * kPage;
    switch (kind) {
      case 0:
        return 0;
      case 1:
        return 8;
      case 2:
        return Address(edge);
      case 3: {  // only the first half is mapped
        const std::size_t half = bytes.size() / 2;
        memcpy(edge - half, bytes.data(), half);
        return Address(edge - half);
      }
      case 4:
        SSI_OK(mprotect(read_only, 4 * kPage, PROT_READ | PROT_WRITE));
        memcpy(read_only, bytes.data(), Fitting(bytes));
        SSI_OK(mprotect(read_only, 4 * kPage, PROT_READ));
        return Address(read_only);
      case 5:
        SSI_OK(mprotect(read_only, 4 * kPage, PROT_NONE));
        return Address(read_only);
      case 6:
        return 0x7fffffffeff8;  // the last mappable byte is at ...efff
      case 7:
        return 0x7ffffffff000;
      case 8:
        return static_cast<long>(0xffff888000000000);
      case 9:
        return static_cast<long>(0x8000000000000000);
      default:
        return -1;
    }
  }

  long Good(const std::vector<unsigned char>& bytes, std::size_t argument) {
    // 300 KiB at the most for the one large buffer, at the front.
    unsigned char* at =
        heap_.data() + (bytes.size() > 8192 ? 0 : (40 + argument) * 8192);
    memcpy(at, bytes.data(), bytes.size());
    return Address(at);
  }

 private:
  static long Address(const unsigned char* at) {
    return reinterpret_cast<long>(at);
  }
  static std::size_t Fitting(const std::vector<unsigned char>& bytes) {
    return bytes.size() < 4 * kPage ? bytes.size() : 4 * kPage;
  }

  unsigned char* base_ = nullptr;
  std::vector<unsigned char> heap_ = std::vector<unsigned char>(46UL * 8192);
};

// The exceptions for partly accessible arguments that docs/migration/limits.md
// lists
// ("Partly accessible arguments").
inline bool IsExcluded(const Row& row, const char* kind) {
  constexpr long kHalf[] = {SYS_capget,
                            SYS_capset,
                            SYS_sched_setaffinity,
                            SYS_open_by_handle_at,
                            SYS_rt_sigqueueinfo,
                            SYS_rt_tgsigqueueinfo};
  const bool edge = strcmp(kind, "edge") == 0;
  for (const long number : kHalf) {
    if (edge && row.number == number) {
      return true;
    }
  }
  return (edge && strcmp(row.name, "read pipe") == 0) ||
         ((row.number == SYS_waitid || row.number == SYS_capget) &&
          strcmp(kind, "read-only") == 0);
}

}  // namespace hostile

#endif  // SSI_TEST_GUESTS_HOSTILE_PLACES_H_
