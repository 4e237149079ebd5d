#include "process/cpu/linker_save_mask.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

#include "process/memory/memory.h"

namespace ssi {
namespace {

// Size of `mov $MASK, %eax; xor %edx, %edx`.
constexpr std::size_t kMaskLoadSize = 7;

// If `code` starts with a mask load, returns the offset of the instruction that
// uses the mask, otherwise npos.
std::size_t FindMaskUse(std::string_view code) {
  constexpr std::size_t kFarthest = 128;
  std::size_t use = std::string_view::npos;
  if (code.size() > kMaskLoadSize && code[0] == '\xb8' &&
      code.substr(5, 2) == "\x31\xd2") {
    // xsave, xsavec and xrstor with an operand on the stack.
    for (const char* opcode :
         {"\x0f\xae\x64\x24", "\x0f\xc7\x64\x24", "\x0f\xae\x6c\x24"}) {
      use = std::min(use, code.substr(0, kFarthest).find(opcode));
    }
  }
  return use;
}

// Returns the number of masks patched.
Result<int> NarrowIn(const MemoryFile& memory, const Vma& linker,
                     ProcessImage& image) {
  std::string code(linker.size(), '\0');
  SSI_TRY(memory.Read(RemoteAddr{linker.start},
                      std::as_writable_bytes(std::span(code))));
  int found = 0;
  for (std::size_t at = 0; at < code.size(); ++at) {
    const std::size_t use = FindMaskUse(std::string_view(code).substr(at));
    if (use == std::string_view::npos) {
      continue;
    }
    ++found;
    const std::uint64_t site = linker.start + at;
    std::uint32_t mask = 0;
    std::memcpy(&mask, &code[at + 1], sizeof mask);
    mask &= static_cast<std::uint32_t>(image.home_cpu.xcr0);
    SSI_TRY(
        memory.Write(RemoteAddr{site + 1}, std::as_bytes(std::span(&mask, 1))));
    for (ThreadImage& thread : image.threads) {
      if (user_regs_struct raw = thread.registers.raw();
          raw.rip > site && raw.rip <= site + use) {
        raw.rax = mask;
        thread.registers = Registers(raw);
      }
    }
  }
  return found;
}

}  // namespace

Status NarrowSaveMasks(HostPid pid, ProcessImage& image) {
  // A signal frame with AVX-512 takes 3.6 KB.
  constexpr std::uint64_t kMinSignalStack = 8192;
  const bool has_small_stack =
      std::ranges::any_of(image.threads, [](const ThreadImage& thread) {
        return thread.alternate_stack.size != 0 &&
               thread.alternate_stack.size < kMinSignalStack;
      });
  SSI_ASSIGN(const auto memory, MemoryFile::Open(pid));
  int found = 0;
  for (const ImageArea& area : image.areas) {
    const auto file =
        std::ranges::find(image.files, area.file, &MappedFile::id);
    if ((area.vma.prot & PROT_EXEC) != 0 && file != image.files.end() &&
        (file->path.contains("/ld-linux") || file->path.contains("/ld-2."))) {
      SSI_ASSIGN(const int sites, NarrowIn(memory, area.vma, image));
      found += sites;
    }
  }
  constexpr int kMinSites = 4;  // save and restore, with XSAVE and with XSAVEC
  if (found < kMinSites || has_small_stack) {
    return Fail(ErrorCode::kUnsupported,
                "this CPU has more registers than the home node's, and saving "
                "them could overwrite the stack of a program {}; start it on a "
                "machine like this one",
                has_small_stack ? "with such a small signal stack"
                                : "without glibc's dynamic linker");
  }
  return {};
}

}  // namespace ssi
