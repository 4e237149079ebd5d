// Executes an SSE4a instruction, which no Intel CPU has. It reads the named
// pipe argv[1] before and after that.
#include <cstdio>

namespace {

void Await(const char* path) {
  if (std::FILE* pipe = std::fopen(path, "r")) {
    while (std::fgetc(pipe) != EOF) {
    }
    (void)std::fclose(pipe);
  }
}

}  // namespace

int main(int /*argc*/, char** argv) {
  Await(argv[1]);
  unsigned long bits = 0x12345678;
  asm volatile("movq %0, %%xmm0; extrq $8, $8, %%xmm0; movq %%xmm0, %0"
               : "+r"(bits)
               :
               : "xmm0", "memory");
  std::printf("%lx\n", bits);
  (void)std::fflush(stdout);
  Await(argv[1]);
}
