#include "process/tracing/remote_access.h"

#include <algorithm>
#include <optional>
#include <utility>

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

}  // namespace

std::size_t LengthOfRemoteAccess(std::span<const std::uint8_t> code) {
  constexpr std::size_t kLongest = 15;
  code = code.first(std::min(code.size(), kLongest));
  std::size_t at = 0;
  auto next = [&]() -> unsigned {
    return ++at <= code.size() ? code[at - 1] : 0x90;
  };
  bool is_word = false;
  unsigned opcode = next();
  for (; opcode == 0xf0 || opcode == 0x66; opcode = next()) {
    is_word |= opcode == 0x66;
  }
  const unsigned rex =
      (opcode & 0xf0) == 0x40 ? std::exchange(opcode, next()) : 0;
  opcode = opcode == 0x0f ? kTwo | next() : opcode;
  const unsigned modrm = next();
  const unsigned middle = modrm >> 3 & 7;
  const auto known = Find(opcode, middle);
  const auto address =
      SizeOfAddress(modrm, at < code.size() ? code[at] : 0, rex);
  if (!known || !address ||
      (known->kinds == 0 && middle == 4 && (rex & 4) == 0)) {
    return 0;
  }
  const std::size_t full = is_word && (rex & 8) == 0 ? 2 : 4;
  at += *address + (known->immediate == kFull
                        ? full
                        : std::size_t{known->immediate == kByte});
  return at <= code.size() ? at : 0;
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
