// Locates the shared C library in another process and resolves its ELF dynamic
// symbols through /proc/PID/mem. Used by cpu/cpu_numbers.cc and
// time/usage_calls.cc, which patch libc functions.
#ifndef SSI_PROCESS_LIBC_SYMBOLS_H_
#define SSI_PROCESS_LIBC_SYMBOLS_H_

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "process/image.h"
#include "process/memory/memory.h"

namespace ssi {

// Whether `file` is the shared C library, mapped privately.
bool IsLibc(const MappedFile& file);
// Returns the C library's executable mapping, or null.
const Vma* FindLibcCode(const ProcessImage& image);

struct LibcFunction {
  std::uint64_t address = 0;
  std::uint64_t size = 0;  // 0: not found
};

// Looks `name` up in the dynamic symbols (DT_GNU_HASH) of the C library that
// the process of `image` has loaded.
Result<LibcFunction> FindLibcFunction(const MemoryFile& memory,
                                      const ProcessImage& image,
                                      std::string_view name);

}  // namespace ssi

#endif  // SSI_PROCESS_LIBC_SYMBOLS_H_
