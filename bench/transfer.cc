// transfer read|write BLOCK CALLS FILE: makes CALLS sequential reads or writes
// on a cached file, wrapping around at its end. CALLS 0 means one pass over the
// file. FILE is a path or an open fd. Prints, as JSON, the median ns per call,
// or the mean for a whole-file pass.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "guest.h"

namespace {

constexpr long kSize = 16L << 20;
constexpr int kParts = 20;

using Call = ssize_t (*)(int, char*, std::size_t);

ssize_t Write(int fd, char* data, std::size_t size) {
  return write(fd, data, size);
}

// The whole file once, if there are as many calls.
double TimeOf(Call call, int fd, std::vector<char>& block, int calls) {
  const auto most = static_cast<int>(kSize / static_cast<long>(block.size()));
  const double start = bench::Now();
  for (int done = 0; done < calls;) {
    if (lseek(fd, 0, SEEK_SET) != 0) {
      exit(1);
    }
    for (int i = 0; i < most && done < calls; ++i, ++done) {
      if (call(fd, block.data(), block.size()) !=
          static_cast<ssize_t>(block.size())) {
        exit(1);
      }
    }
  }
  return 1e9 * (bench::Now() - start) / calls;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) {
    return 2;
  }
  std::vector<char> block(static_cast<std::size_t>(atol(argv[2])), 'x');
  const int calls = atoi(argv[3]) / kParts;
  const bool open_already = strspn(argv[4], "0123456789") == strlen(argv[4]);
  const int fd =
      open_already ? atoi(argv[4]) : open(argv[4], O_RDWR | O_CLOEXEC);
  const Call call = strcmp(argv[1], "read") == 0 ? Call(&read) : &Write;
  if (calls == 0) {
    const long all = kSize / static_cast<long>(block.size());
    printf("{\"ns\": %.1f}\n", TimeOf(call, fd, block, static_cast<int>(all)));
    return 0;
  }
  std::vector<double> parts;
  for (int i = 0; i < kParts; ++i) {
    parts.push_back(TimeOf(call, fd, block, calls));
  }
  printf("{\"ns\": %.1f}\n", bench::Median(parts));
}
