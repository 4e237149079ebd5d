// Runs vector and string instructions on shared and on private memory:
// registers, flags and bytes must match. Each runs under the widest registers
// of the CPU, which also shows what it does to their upper parts.
//
// usage: shared_vectors SECONDS
#include <sys/mman.h>

#include <array>

#include "guest.h"

namespace {

constexpr std::size_t kSize = std::size_t{3} * 4096;
using Bytes = std::array<char, kSize>;
char* shared = nullptr;

struct State {
  std::array<char, 192> vectors;  // registers 1, 9 and 20
  std::uint64_t mask;             // k1, at offset 192
  std::uint32_t mxcsr;            // at offset 200
  std::uint32_t flags;            // at offset 204
  std::uint64_t rcx;
  Bytes buffer;  // at offset 216
  bool operator==(const State&) const = default;
};
using Instruction = void (*)(State&, char*);

// 0: SSE, 1: AVX2, 2: AVX-512.
int Level() {
  if (__builtin_cpu_supports("avx512bw") &&
      __builtin_cpu_supports("avx512vl")) {
    return 2;
  }
  return __builtin_cpu_supports("avx2") ? 1 : 0;
}

// r12 points to the memory, and rbx to the state.
#define SSI_ONE(text)                                                  \
  [](State& state, char* at) {                                         \
    __asm__ volatile(                                                  \
        "mov %2,%%r12; ldmxcsr 200(%1);"                               \
        "movups (%1),%%xmm1; movups 64(%1),%%xmm9; cmp $1,%3; jb 1f;"  \
        "vmovups (%1),%%ymm1; vmovups 64(%1),%%ymm9; je 1f;"           \
        "vmovups (%1),%%zmm1; vmovups 64(%1),%%zmm9;"                  \
        "vmovups 128(%1),%%zmm20; kmovq 192(%1),%%k1; 1:" text         \
        "; setz 204(%1); setc 205(%1); stmxcsr 200(%1);"               \
        "movups %%xmm1,(%1); movups %%xmm9,64(%1); cmp $1,%3; jb 2f;"  \
        "vmovups %%ymm1,(%1); vmovups %%ymm9,64(%1); je 2f;"           \
        "vmovups %%zmm1,(%1); vmovups %%zmm9,64(%1);"                  \
        "vmovups %%zmm20,128(%1); kmovq %%k1,192(%1); 2:"              \
        : "+&c"(state.rcx)                                             \
        : "b"(&state), "r"(at), "r"(Level())                           \
        : "rax", "rsi", "rdi", "r12", "xmm1", "xmm9", "memory", "cc"); \
  }
// Leaves in rcx by how much the pointers have advanced.
#define SSI_STRING(from, to, text)                                          \
  SSI_ONE("lea " from ",%%rsi; lea " to ",%%rdi; mov (%1),%%rax;" text      \
          "; add %%rsi,%%rcx; add %%rdi,%%rcx; sub %1,%%rcx; sub %2,%%rcx;" \
          "test %%rcx,%%rcx")

void Copy(void* to, const void* from) {
  std::size_t size = kSize;
  __asm__ volatile("rep movsb" : "+D"(to), "+S"(from), "+c"(size)::"memory");
}

void Compare(std::initializer_list<Instruction> instructions) {
  static std::uint64_t seed = 0;
  alignas(64) static Bytes own;
  static Bytes result;
  for (const Instruction& instruction : instructions) {
    guest::Compute(5);
    State here{};
    guest::Fill(&here, sizeof here, ++seed * 16);
    here.mxcsr = 0x1f80 | (here.mxcsr & 0x6000);  // any rounding mode
    here.rcx = 1 + here.rcx % 1500;
    State there = here;
    guest::Fill(own.data(), kSize, ~seed);
    Copy(shared, own.data());
    instruction(here, own.data());
    instruction(there, shared);
    Copy(result.data(), shared);
    const bool same = here == there && own == result;
    SSI_EQ(same ? -1 : &instruction - instructions.begin(), -1);
  }
}

void Strings() {
  Compare({SSI_STRING("216(%1)", "4000(%2)", "rep movsb"),
           SSI_STRING("4000(%2)", "217(%1)", "rep movsb"),
           SSI_STRING("216(%1)", "3(%2)", "rep movsq"),
           SSI_STRING("8(%2)", "216(%1)", "rep movsl"),
           SSI_STRING("(%1)", "4090(%2)", "rep stosb"),
           SSI_STRING("(%1)", "(%2)", "rep stosq")});
}

void Sse() {
  Compare({SSI_ONE("movups 4090(%%r12),%%xmm1"),
           SSI_ONE("movdqu %%xmm9,3(%%r12,%%rcx,2)"),
           SSI_ONE("movaps %%xmm1,16(%%r12)"), SSI_ONE("movq %%xmm1,(%%r12)"),
           SSI_ONE("movhps (%%r12),%%xmm9"), SSI_ONE("movsd (%%r12),%%xmm9"),
           SSI_ONE("divpd (%%r12),%%xmm1"), SSI_ONE("ucomisd (%%r12),%%xmm1"),
           SSI_ONE("pshufd $27,(%%r12),%%xmm9"),
           SSI_ONE("pcmpeqb (%%r12),%%xmm1")});
}

void Avx() {
  if (Level() < 1) {
    guest::skip_reason = "no AVX2";
    return;
  }
  Compare({SSI_ONE("vmovdqu 1(%%r12),%%ymm9"),
           SSI_ONE("vmovdqu (%%r12),%%xmm1"),
           SSI_ONE("mov %2,%%rdi; vmovdqu %%ymm1,5(%%rdi)"),
           SSI_ONE("vzeroall; vmovdqu (%%r12),%%ymm1"),
           SSI_ONE("vzeroupper; movdqu (%%r12),%%xmm1"),
           SSI_ONE("vpmaskmovd %%ymm1,%%ymm9,(%%r12)"),
           SSI_ONE("vpbroadcastb (%%r12),%%ymm1"),
           SSI_ONE("vextracti128 $1,%%ymm9,(%%r12)"),
           SSI_ONE("pcmpistri $12,(%%r12),%%xmm1")});
}

void Avx512() {
  if (Level() < 2) {
    guest::skip_reason = "no AVX-512";
    return;
  }
  Compare({SSI_ONE("vmovdqu64 64(%%r12),%%zmm20"),
           SSI_ONE("vmovdqu64 %%ymm20,7(%%r12)"),
           SSI_ONE("vmovdqu8 %%zmm9,(%%r12)%{%%k1%}"),
           SSI_ONE("vmovdqu8 (%%r12),%%ymm20%{%%k1%}%{z%}"),
           SSI_ONE("vpcmpub $1,(%%r12),%%zmm1,%%k1%{%%k1%}"),
           SSI_ONE("vpternlogd $0xde,32(%%r12),%%ymm1,%%ymm20")});
}

}  // namespace

int main(int argc, char** argv) {
  const int file = SSI_OK(memfd_create("stays", 0));
  SSI_OK(ftruncate(file, kSize));
  void* at = mmap(nullptr, kSize, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  SSI_TRUE(at != MAP_FAILED);
  shared = static_cast<char*>(at);
  return guest::Run(
      guest::Seconds(argc, argv),
      {{"SSE", Sse}, {"AVX", Avx}, {"AVX-512", Avx512}, {"strings", Strings}});
}
