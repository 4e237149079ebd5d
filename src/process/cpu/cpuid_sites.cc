#include "process/cpu/cpuid_sites.h"

#include <algorithm>

#include "process/cpu/instruction_length.h"

namespace ssi {
namespace {

// Decodings from different starts converge within a few instructions.
constexpr std::size_t kLookBack = 512;

// Decodes from 15 consecutive offsets, one of which must start a real
// instruction.
bool StartsInstruction(std::string_view code, std::size_t site) {
  const std::size_t first = site - std::min(site, kLookBack);
  for (std::size_t start = first; start < first + kMaxInstructionLength;
       ++start) {
    std::size_t at = start;
    while (at < site) {
      at += DecodeInstruction(code.substr(at)).length;
    }
    if (at != site) {
      return false;
    }
  }
  return true;
}

bool IsMove(unsigned opcode) {
  return opcode == 0x89 || opcode == 0x8b;
}

// These opcodes make up about a third of the instructions decoded from random
// bytes, and nearly all of those in programs.
bool IsCommon(unsigned opcode) {
  constexpr std::string_view kOthers =
      "\x01\x09\x0d\x21\x25\x29\x31\x39\x3d\x80\x81\x83\x84\x85\x87\x88\x8d"
      "\x90\xa8\xa9\xc1\xc3\xc6\xc7\xcc\xe8\xe9\xeb\xf6\xf7\xff";
  return IsMove(opcode) || opcode >= kTwoByteOpcodes ||
         (opcode >= 0x50 && opcode <= 0x5f) ||  // push, pop
         (opcode >= 0x72 && opcode <= 0x77) ||  // conditional jumps
         (opcode >= 0xb8 && opcode <= 0xbf) ||  // mov of a constant
         kOthers.contains(static_cast<char>(opcode));
}

// Whether `mov $LEAF, %eax` comes shortly before.
bool SelectsLeaf(std::string_view code, std::size_t site) {
  const std::size_t reach = std::min<std::size_t>(site, 16);
  const auto before = code.substr(site - reach, reach);
  const std::size_t at = before.rfind('\xb8');
  return at != std::string_view::npos && at + 5 <= reach &&
         before[at + 2] == 0 && before[at + 3] == 0 &&
         (before[at + 4] == 0 || before[at + 4] == '\x80');
}

// Searches for a run of common instructions with the site well inside it.
// Requiring some `mov`s rules out text and filler.
bool IsInOrdinaryCode(std::string_view code, std::size_t site) {
  constexpr int kRun = 48;
  const bool selects_leaf = SelectsLeaf(code, site);
  const int min_common = selects_leaf ? 34 : 42;
  const int min_moves = selects_leaf ? 0 : 3;
  constexpr int kMargin = 8;
  std::vector<unsigned> opcodes;
  std::ptrdiff_t index = 0;
  for (std::size_t at = site - std::min(site, kLookBack);
       at < std::min(code.size(), site + kLookBack);) {
    const Instruction instruction = DecodeInstruction(code.substr(at));
    index += at < site ? 1 : 0;
    opcodes.push_back(instruction.opcode);
    at += instruction.length;
  }
  const auto last = std::min(index - kMargin, std::ssize(opcodes) - kRun);
  for (auto first = std::max<std::ptrdiff_t>(0, index + kMargin - kRun);
       first <= last; ++first) {
    const auto run = opcodes.begin() + first;
    if (std::count_if(run, run + kRun, IsCommon) >= min_common &&
        std::count_if(run, run + kRun, IsMove) >= min_moves) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::vector<std::size_t> FindCpuidSites(std::string_view code) {
  std::vector<std::size_t> sites;
  // The second byte is by far the rarer one.
  for (auto at = code.find('\xa2', 1); at != std::string_view::npos;
       at = code.find('\xa2', at + 1)) {
    if (code[at - 1] == '\x0f' && StartsInstruction(code, at - 1) &&
        IsInOrdinaryCode(code, at - 1)) {
      sites.push_back(at - 1);
    }
  }
  return sites;
}

}  // namespace ssi
