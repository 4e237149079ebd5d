#include "process/cpu/instruction_length.h"

namespace ssi {
namespace {

// What follows each opcode:
//   .      nothing            m  ModRM
//   1..4   so many bytes      B  ModRM and a byte
//   z      2 or 4 bytes       Z  ModRM and 2 or 4 bytes
//   v      2, 4 or 8 bytes    t  ModRM, and an immediate if it is TEST
//   a      an address         p  it is a prefix
constexpr std::string_view kOneByteForms =
    "mmmm1z..mmmm1z..mmmm1z..mmmm1z.."   // 00
    "mmmm1zp.mmmm1zp.mmmm1zp.mmmm1zp."   // 20
    "pppppppppppppppp................"   // 40
    "...mppppzZ1B....1111111111111111"   // 60
    "BZ.Bmmmmmmmmmmmm................"   // 80
    "aaaa....1z......11111111vvvvvvvv"   // a0
    "BB2...BZ3.2..1..mmmm....mmmmmmmm"   // c0
    "1111111144.1....p.pp..tt......mm";  // e0
constexpr std::string_view kTwoByteForms =
    "mmmm.........m.Bmmmmmmmmmmmmmmmm"   // 00
    "1111....mmmmmmmm................"   // 20
    "mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm"   // 40
    "mmmmmmmmmmmmmmmmBBBBmmm.mmmmmmmm"   // 60
    "4444444444444444mmmmmmmmmmmmmmmm"   // 80
    "...mBmmm...mBmmmmmmmmmmmmmBmmmmm"   // a0
    "mmBmBBBm........mmmmmmmmmmmmmmmm"   // c0
    "mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm";  // e0
static_assert(kOneByteForms.size() == 256 && kTwoByteForms.size() == 256);

class LengthDecoder {
 public:
  explicit LengthDecoder(std::string_view code)
      : code_(code.substr(0, kMaxInstructionLength)) {}

  Instruction Decode() {
    SkipPrefixes();
    const unsigned map = TakeMap();
    const unsigned opcode = Take();
    SkipOperands(FormOf(map, opcode), opcode);
    return {at_, map == 0 ? opcode : kTwoByteOpcodes + opcode};
  }

 private:
  static char FormOf(unsigned map, unsigned opcode) {
    switch (map) {
      case 0:
        return kOneByteForms[opcode];
      case 1:
        return kTwoByteForms[opcode];
      case 3:
      case 8:
        return 'B';
      case 10:
        return 'Z';
      default:
        return 'm';
    }
  }

  [[nodiscard]] unsigned Peek(std::size_t ahead = 0) const {
    return at_ + ahead < code_.size()
               ? static_cast<unsigned char>(code_[at_ + ahead])
               : 0U;
  }
  unsigned Take() {
    const unsigned byte = Peek();
    ++at_;
    return byte;
  }

  void SkipPrefixes() {
    while (kOneByteForms[Peek()] == 'p') {
      const unsigned prefix = Take();
      if (prefix == 0x66) {
        operand_size_ = 2;
      } else if (prefix == 0x67) {
        address_size_ = 4;
      } else if ((prefix & 0xf8U) == 0x48) {  // REX.W
        operand_size_ = 8;
      }
    }
  }

  // Skips an escape, or a VEX, XOP or EVEX prefix, and returns the opcode map.
  unsigned TakeMap() {
    const unsigned first = Peek();
    const unsigned second = Peek(1);
    if (first == 0x0f && (second == 0x38 || second == 0x3a)) {
      at_ += 2;
      return second == 0x38 ? 2 : 3;
    }
    if (first == 0x0f || first == 0xc5) {
      at_ += first == 0x0f ? 1 : 2;
      return 1;
    }
    if (first == 0xc4 || (first == 0x8f && (second & 0x1fU) >= 8)) {
      at_ += 3;
      return second & 0x1fU;
    }
    if (first == 0x62) {
      at_ += 4;
      return second & 7U;
    }
    return 0;
  }

  // Also skips the SIB byte and the displacement.
  void SkipModRm() {
    const unsigned modrm = Take();
    const unsigned mod = modrm >> 6U;
    const unsigned base = (mod != 3 && (modrm & 7U) == 4 ? Take() : modrm) & 7U;
    if (mod == 1) {
      at_ += 1;
    } else if (mod == 2 || (mod == 0 && base == 5)) {
      at_ += 4;
    }
  }

  void SkipOperands(char form, unsigned opcode) {
    if (form == 't' && (Peek() & 0x30U) == 0) {
      form = opcode == 0xf6 ? 'B' : 'Z';
    }
    if (std::string_view("mBZt").contains(form)) {
      SkipModRm();
    }
    at_ += ImmediateSize(form);
  }

  [[nodiscard]] std::size_t ImmediateSize(char form) const {
    switch (form) {
      case 'B':
        return 1;
      case 'z':
      case 'Z':
        return operand_size_ == 2 ? 2 : 4;
      case 'v':
        return operand_size_;
      case 'a':
        return address_size_;
      default:
        return form >= '1' && form <= '4' ? static_cast<std::size_t>(form - '0')
                                          : 0;
    }
  }

  std::string_view code_;
  std::size_t at_ = 0;
  std::size_t operand_size_ = 4;
  std::size_t address_size_ = 8;
};

}  // namespace

Instruction DecodeInstruction(std::string_view code) {
  return LengthDecoder(code).Decode();
}

}  // namespace ssi
