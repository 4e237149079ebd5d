// A length decoder for x86-64 instructions, by the opcode maps of the Intel SDM
// (volume 2, appendix A). cpuid_sites.h uses it to find instruction boundaries.
#ifndef SSI_PROCESS_CPU_INSTRUCTION_LENGTH_H_
#define SSI_PROCESS_CPU_INSTRUCTION_LENGTH_H_

#include <cstddef>
#include <string_view>

namespace ssi {

constexpr std::size_t kMaxInstructionLength = 15;
// Added to the opcodes of all maps but the first.
constexpr unsigned kTwoByteOpcodes = 0x100;

struct Instruction {
  std::size_t length = 0;  // at least 1, even if invalid
  unsigned opcode = 0;
};

// Decodes the start of `code`, as if zeros followed its end.
Instruction DecodeInstruction(std::string_view code);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_INSTRUCTION_LENGTH_H_
