#include "process/cpu/linker_save_mask.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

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

}  // namespace

bool IsGlibcLinker(std::string_view path) {
  return path.contains("/ld-linux") || path.contains("/ld-2.");
}

Status SaveMasks::Narrow(const MemoryFile& memory, const Vma& linker,
                         std::uint64_t xcr0) {
  std::string code(linker.size(), '\0');
  SSI_TRY(memory.Read(RemoteAddr{linker.start},
                      std::as_writable_bytes(std::span(code))));
  for (std::size_t at = 0; at < code.size(); ++at) {
    const std::size_t use = FindMaskUse(std::string_view(code).substr(at));
    if (use == std::string_view::npos) {
      continue;
    }
    const std::uint64_t load = linker.start + at;
    std::uint32_t mask = 0;
    std::memcpy(&mask, &code[at + 1], sizeof mask);
    mask &= static_cast<std::uint32_t>(xcr0);
    SSI_TRY(
        memory.Write(RemoteAddr{load + 1}, std::as_bytes(std::span(&mask, 1))));
    sites_.push_back({load, load + use, mask});
  }
  return {};
}

bool SaveMasks::AreAllFound() const {
  constexpr std::size_t kMinSites = 4;  // save and restore; XSAVE and XSAVEC
  return sites_.size() >= kMinSites;
}

bool SaveMasks::Correct(Registers& registers) const {
  user_regs_struct raw = registers.raw();
  const auto site = std::ranges::find_if(sites_, [&raw](const Site& one) {
    return raw.rip > one.load && raw.rip <= one.use;
  });
  if (site != sites_.end()) {
    raw.rax = site->mask;
    registers = Registers(raw);
  }
  return site != sites_.end();
}

Status NarrowSaveMasks(HostPid pid, ProcessImage& image) {
  const bool has_small_stack =
      std::ranges::any_of(image.threads, [](const ThreadImage& thread) {
        return IsSmallSignalStack(thread.alternate_stack.size);
      });
  SSI_ASSIGN(const auto memory, MemoryFile::Open(pid));
  SaveMasks masks;
  for (const ImageArea& area : image.areas) {
    const auto file =
        std::ranges::find(image.files, area.file, &MappedFile::id);
    if ((area.vma.prot & PROT_EXEC) != 0 && file != image.files.end() &&
        IsGlibcLinker(file->path)) {
      SSI_TRY(masks.Narrow(memory, area.vma, image.home_cpu.xcr0));
    }
  }
  for (ThreadImage& thread : image.threads) {
    masks.Correct(thread.registers);
  }
  if (!masks.AreAllFound() || has_small_stack) {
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
