#include "process/tracing/remote_access.h"

#include <algorithm>
#include <optional>

#include "process/cpu/instruction_length.h"

namespace ssi {

namespace {

constexpr std::uint64_t kArithmetic = 0x8d5;  // CF PF AF ZF SF OF

using Raws = user_regs_struct;
constexpr std::array kGeneral = {&Raws::rax, &Raws::rcx, &Raws::rdx, &Raws::rbx,
                                 &Raws::rbp, &Raws::rsi, &Raws::rdi, &Raws::r8,
                                 &Raws::r9,  &Raws::r10, &Raws::r11, &Raws::r12,
                                 &Raws::r13, &Raws::r14, &Raws::r15};

// Opcodes from `first` to `last`, of the Intel manual's maps (volume 2, A.3).
struct Opcodes {
  enum class Immediate : std::uint8_t { kNone, kByte, kFull };
  unsigned first;
  unsigned last;
  // If the reg field of ModRM extends the opcode, a bit mask of its allowed
  // values. 0 if it names a register.
  unsigned kinds = 0;
  Immediate immediate = Immediate::kNone;
};
using enum Opcodes::Immediate;
constexpr unsigned kTwo = 0x100;  // after the 0f escape
constexpr std::array<Opcodes, 28> kOpcodes = {{
    {0x63, 0x63},                             // movsxd
    {0x69, 0x69, 0, kFull},                   // imul
    {0x6b, 0x6b, 0, kByte},                   //
    {0x80, 0x80, 0xff, kByte},                // add to cmp
    {0x81, 0x81, 0xff, kFull},                //
    {0x83, 0x83, 0xff, kByte},                //
    {0x84, 0x8b},                             // test, xchg, mov
    {0xc0, 0xc1, 0xbf, kByte},                // shifts
    {0xc6, 0xc6, 0x01, kByte},                // mov
    {0xc7, 0xc7, 0x01, kFull},                //
    {0xd0, 0xd3, 0xbf},                       // shifts
    {0xf6, 0xf6, 0x01, kByte},                // test
    {0xf7, 0xf7, 0x01, kFull},                //
    {0xf6, 0xf7, 0xfc},                       // not, neg, mul, div
    {0xfe, 0xff, 0x03},                       // inc, dec
    {kTwo | 0x40, kTwo | 0x4f},               // cmov
    {kTwo | 0x90, kTwo | 0x9f, 0x01},         // set
    {kTwo | 0xa3, kTwo | 0xa3},               // bt
    {kTwo | 0xab, kTwo | 0xab},               // bts
    {kTwo | 0xaf, kTwo | 0xb1},               // imul, cmpxchg
    {kTwo | 0xb3, kTwo | 0xb3},               // btr
    {kTwo | 0xb6, kTwo | 0xb7},               // movzx
    {kTwo | 0xba, kTwo | 0xba, 0xf0, kByte},  // bt to btc
    {kTwo | 0xbb, kTwo | 0xbb},               // btc
    {kTwo | 0xbe, kTwo | 0xbf},               // movsx
    {kTwo | 0xc0, kTwo | 0xc1},               // xadd
    {kTwo | 0xc3, kTwo | 0xc3},               // movnti
    {kTwo | 0xc7, kTwo | 0xc7, 0x02},         // cmpxchg8b, cmpxchg16b
}};

std::optional<Opcodes> Find(unsigned opcode, unsigned kind) {
  if (opcode < 0x40 && (opcode & 7) < 4) {
    return Opcodes{opcode, opcode};  // add to cmp
  }
  const auto* found = std::ranges::find_if(kOpcodes, [=](const Opcodes& some) {
    return some.first <= opcode && opcode <= some.last &&
           (some.kinds == 0 || (some.kinds >> kind & 1) != 0);
  });
  return found == kOpcodes.end() ? std::nullopt : std::optional(*found);
}

// Returns the size of the SIB byte and the displacement, or nullopt if the
// operand is a register or is relative to rsp or rip.
std::optional<std::size_t> SizeOfAddress(unsigned modrm, unsigned index,
                                         unsigned rex) {
  const unsigned mode = modrm >> 6;
  const bool has_index = (modrm & 7) == 4;
  const unsigned base = (has_index ? index : modrm) & 7;
  const bool has_no_base = mode == 0 && base == 5;
  if (mode == 3 || (has_no_base && !has_index) ||
      (base == 4 && (rex & 1) == 0)) {
    return std::nullopt;
  }
  const std::size_t offset = mode == 2 || has_no_base ? 4 : mode;
  return offset + (has_index ? 1 : 0);
}

// Reads an instruction byte by byte, as if nops followed the end of `code`.
struct CodeCursor {
  [[nodiscard]] unsigned Peek() const {
    return at < code.size() ? code[at] : 0x90;
  }
  unsigned Next() {
    const unsigned byte = Peek();
    ++at;
    return byte;
  }
  unsigned NextIfRex() { return (Peek() & 0xf0) == 0x40 ? Next() : 0; }

  std::span<const std::uint8_t> code;
  std::size_t at = 0;
};

std::optional<RemoteInstruction> DecodeGeneral(CodeCursor code) {
  bool is_word = false;
  while (code.Peek() == 0xf0 || code.Peek() == 0x66) {
    is_word |= code.Next() == 0x66;
  }
  const unsigned rex = code.NextIfRex();
  unsigned opcode = code.Next();
  opcode = opcode == 0x0f ? kTwo | code.Next() : opcode;
  const unsigned modrm = code.Next();
  const unsigned middle = modrm >> 3 & 7;
  const auto known = Find(opcode, middle);
  const auto address = SizeOfAddress(modrm, code.Peek(), rex);
  if (!known || !address ||
      (known->kinds == 0 && middle == 4 && (rex & 4) == 0)) {
    return std::nullopt;
  }
  const std::size_t full = is_word && (rex & 8) == 0 ? 2 : 4;
  return RemoteInstruction{code.at + *address +
                           (known->immediate == kFull
                                ? full
                                : std::size_t{known->immediate == kByte})};
}

// Opcodes of the maps 0f (0x1xx), 0f 38 (0x2xx) and 0f 3a (0x3xx) whose reg
// field names no general register. Gathers and scatters are left out, since
// some of their addresses may be private.
struct VectorOpcodes {
  unsigned first;
  unsigned last;
  Opcodes::Immediate immediate = kNone;
  bool needs_prefix = true;  // without 66, f2 or f3 it is an MMX instruction
};
constexpr auto kVectorOpcodes = std::to_array<VectorOpcodes>({
    {0x110, 0x117, kNone, false},  // movups, movsd, movhps
    {0x128, 0x129, kNone, false},  // movaps
    {0x12b, 0x12b, kNone, false},  // movntps
    {0x12e, 0x12f, kNone, false},  // ucomisd
    {0x151, 0x15f, kNone, false},  // floating-point arithmetic
    {0x160, 0x16f},                // punpck, movd, movdqu
    {0x170, 0x170, kByte},         // pshufd
    {0x174, 0x176},                // pcmpeq
    {0x17e, 0x17f},                // movq, movdqu
    {0x1c2, 0x1c2, kByte, false},  // cmpps
    {0x1c4, 0x1c4, kByte},         // pinsrw
    {0x1c6, 0x1c6, kByte, false},  // shufps
    {0x1d0, 0x1fe},                // integer arithmetic, movq, movntdq
    {0x200, 0x247},                // pshufb, ptest, pmovzx, vmaskmov, pmin
    {0x258, 0x25b},                // vpbroadcast
    {0x278, 0x279},                //
    {0x28c, 0x28e},                // vpmaskmov
    {0x296, 0x29f},                // fused multiply-add
    {0x2a6, 0x2af},                //
    {0x2b6, 0x2bf},                //
    {0x300, 0x325, kByte},         // palignr, pextr, pinsr, vpternlog
    {0x338, 0x33f, kByte},         // vinserti128, vpcmpb
    {0x360, 0x363, kByte},         // pcmpistri
});

// The meaning of the bytes before a vector opcode, in any of its encodings.
struct VectorEscape {
  unsigned map = 0;  // 0: it is not a vector instruction
  bool has_prefix = false;
  unsigned rex = 0;  // only REX.B matters
};

VectorEscape ReadSseEscape(CodeCursor& code) {
  VectorEscape escape;
  if (code.Peek() == 0x66 || code.Peek() == 0xf2 || code.Peek() == 0xf3) {
    escape.has_prefix = true;
    code.Next();
  }
  escape.rex = code.NextIfRex();
  if (code.Next() == 0x0f) {
    escape.map = 1;
    if (code.Peek() == 0x38 || code.Peek() == 0x3a) {
      escape.map = code.Next() == 0x38 ? 2 : 3;
    }
  }
  return escape;
}

// Intel SDM volume 2, sections 2.3 and 2.7.
VectorEscape ReadVectorEscape(CodeCursor& code) {
  constexpr unsigned kShortVex = 0xc5;
  constexpr unsigned kLongVex = 0xc4;
  constexpr unsigned kEvex = 0x62;
  const unsigned lead = code.Peek();
  if (lead != kShortVex && lead != kLongVex && lead != kEvex) {
    return ReadSseEscape(code);
  }
  code.Next();
  const unsigned first = code.Next();
  if (lead == kShortVex) {
    return {1, (first & 3) != 0, 0};
  }
  const unsigned second = code.Next();
  VectorEscape escape{first & 0x1f, (second & 3) != 0, ~first >> 5 & 1};
  if (lead == kEvex) {
    code.Next();
    const bool uses_apx = (first & 8) != 0 || (second & 4) == 0;
    escape.map = uses_apx ? 0 : first & 7;
  }
  return escape;
}

std::optional<RemoteInstruction> DecodeVector(CodeCursor code) {
  const VectorEscape escape = ReadVectorEscape(code);
  const unsigned opcode = escape.map << 8 | code.Next();
  const auto* known =
      std::ranges::find_if(kVectorOpcodes, [&](const VectorOpcodes& some) {
        return some.first <= opcode && opcode <= some.last &&
               (escape.has_prefix || !some.needs_prefix);
      });
  const unsigned modrm = code.Next();
  const auto address = SizeOfAddress(modrm, code.Peek(), escape.rex);
  if (known == kVectorOpcodes.end() || !address) {
    return std::nullopt;
  }
  return RemoteInstruction{
      code.at + *address + std::size_t{known->immediate == kByte},
      RemoteInstruction::Kind::kVector};
}

std::optional<RemoteInstruction> DecodeRepeated(CodeCursor code) {
  constexpr unsigned kRep = 0xf3;
  constexpr unsigned kMovs = 0xa4;
  constexpr unsigned kStos = 0xaa;
  const unsigned prefix = code.Next();
  const std::size_t full = (code.NextIfRex() & 8) != 0 ? 8 : 4;
  const unsigned opcode = code.Next();
  const unsigned of_bytes = opcode & ~1U;
  if (prefix != kRep || (of_bytes != kMovs && of_bytes != kStos)) {
    return std::nullopt;
  }
  return RemoteInstruction{code.at,
                           of_bytes == kMovs ? RemoteInstruction::Kind::kCopy
                                             : RemoteInstruction::Kind::kFill,
                           opcode == of_bytes ? 1 : full};
}

}  // namespace

std::optional<RemoteInstruction> DecodeRemoteAccess(
    std::span<const std::uint8_t> code) {
  for (const auto decode : {DecodeGeneral, DecodeVector, DecodeRepeated}) {
    const auto found = decode({code});
    if (found &&
        found->length <= std::min(code.size(), kMaxInstructionLength)) {
      return found;
    }
  }
  return std::nullopt;
}

std::size_t StringSize(const RemoteInstruction& instruction,
                       const RemoteAccess::State& state) {
  constexpr std::uint64_t kMaxStringSize = 64 << 10;
  const std::uint64_t count = state.general[RemoteAccess::State::kRcx];
  const std::uint64_t size = count * instruction.element;
  return std::max(count, size) <= kMaxStringSize ? size : 0;
}

RemoteAccess::State WithSafeFlags(RemoteAccess::State state) {
  state.flags &= kArithmetic;
  return state;
}

RemoteAccess::State StateOf(const Registers& registers) {
  RemoteAccess::State state{registers.raw().eflags};
  std::ranges::transform(kGeneral, state.general.begin(),
                         [&](auto one) { return registers.raw().*one; });
  return WithSafeFlags(state);
}

Registers AfterRemoteAccess(const Registers& before,
                            const RemoteAccess::State& state,
                            std::size_t length) {
  Raws raw = before.raw();
  for (std::size_t i = 0; i < kGeneral.size(); ++i) {
    raw.*kGeneral.at(i) = state.general.at(i);
  }
  raw.eflags = (raw.eflags & ~kArithmetic) | (state.flags & kArithmetic);
  raw.rip += length;
  return Registers(raw);
}

}  // namespace ssi
