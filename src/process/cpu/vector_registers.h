// The SSE, AVX and AVX-512 registers in a layout that is the same on all CPUs,
// and its conversion from and to this CPU's XSAVE area. Used by both ends of a
// remote access (process/tracing/remote_access.h).
#ifndef SSI_PROCESS_CPU_VECTOR_REGISTERS_H_
#define SSI_PROCESS_CPU_VECTOR_REGISTERS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace ssi {

// The low half of MXCSR, then the XSAVE components 1, 2, 5, 6 and 7. A
// component that is absent or in its initial state is zero.
using VectorRegisters = std::array<std::byte, 2 + 256 + 256 + 64 + 512 + 1024>;

// Returns the bits of XCR0 for those that this CPU has; 0 without XSAVE.
std::uint64_t VectorComponents();
// Returns the size of a standard-format area that holds them.
std::size_t VectorAreaSize();

// `area` must have at least VectorAreaSize() bytes.
VectorRegisters ReadVectorRegisters(std::span<const std::byte> area);
// Leaves the other components of `area` alone. Any register values give an area
// that XRSTOR accepts. Returns false if `registers` has the wrong size or uses
// a component that this CPU lacks.
[[nodiscard]] bool WriteVectorRegisters(std::span<const std::byte> registers,
                                        std::span<std::byte> area);

}  // namespace ssi

#endif  // SSI_PROCESS_CPU_VECTOR_REGISTERS_H_
