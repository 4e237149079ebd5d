// Patches the XSAVE mask in a process's dynamic linker, through /proc/PID/mem,
// so that it can run on a CPU whose extra registers would overflow the linker's
// save area (linker_save_area.h). Used for guests and for restored processes.
#ifndef SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_
#define SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "process/image.h"
#include "process/memory/memory.h"

namespace ssi {

bool IsGlibcLinker(std::string_view path);

// A signal frame with AVX-512 takes 3.6 KB. A `size` of 0 means no stack.
constexpr bool IsSmallSignalStack(std::uint64_t size) {
  return size != 0 && size < 8192;
}

// The linker's trampolines load a constant mask into EAX for XSAVE and XRSTOR.
// This narrows the masks, in a stopped process's private copy of that code, to
// the registers of its first CPU, which are all that the C library will use.
class SaveMasks {
 public:
  Status Narrow(const MemoryFile& memory, const Vma& linker,
                std::uint64_t xcr0);
  [[nodiscard]] bool AreAllFound() const;
  // For a thread that has loaded a mask and not used it yet. Returns whether
  // it has changed the registers.
  bool Correct(Registers& registers) const;

 private:
  struct Site {
    std::uint64_t load = 0;
    std::uint64_t use = 0;
    std::uint32_t mask = 0;
  };
  std::vector<Site> sites_;
};

// Does that for a guest: `pid` has the memory of `image` and is not running
// yet. Returns kUnsupported, with a message for the user, if the trampolines
// are not found or a signal stack is too small.
Status NarrowSaveMasks(HostPid pid, ProcessImage& image);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_LINKER_SAVE_MASK_H_
