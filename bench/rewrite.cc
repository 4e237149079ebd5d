// rewrite MB CHANGED SECONDS: holds MB of data and keeps rewriting CHANGED of
// them, for an amount of work that takes about SECONDS undisturbed. Prints the
// elapsed seconds.
#include <stdio.h>
#include <stdlib.h>

#include "guest.h"

int main(int argc, char** argv) {
  if (argc < 4) {
    return 2;
  }
  constexpr std::size_t kWordsOfMegabyte = std::size_t{1} << 17;
  constexpr std::size_t kMegabytesOfSecond = 10000;
  const auto all = static_cast<std::size_t>(atol(argv[1]));
  const auto changed = static_cast<std::size_t>(atol(argv[2]));
  const std::size_t passes =
      static_cast<std::size_t>(atol(argv[3])) * kMegabytesOfSecond / changed;
  std::vector<std::uint64_t> memory(all * kWordsOfMegabyte);
  std::uint64_t value = 88172645463325252;
  for (auto& word : memory) {  // does not compress
    value ^= value << 13;
    value ^= value >> 7;
    value ^= value << 17;
    word = value;
  }
  const double begin = bench::Now();
  for (std::size_t i = 0; i < passes; ++i) {
    for (std::size_t at = 0; at < changed * kWordsOfMegabyte; ++at) {
      memory[at] = memory[at] * 6364136223846793005 + 1442695040888963407;
    }
  }
  printf("%.3f\n", bench::Now() - begin);
  return 0;
}
