// Checks the resource usage of children as their parent sees it. Argument:
// SECONDS.
#include <sys/resource.h>
#include <sys/times.h>

#include "guest.h"

namespace {

// What a child used counts for its parent once it has been waited for.
void Usage() {
  rusage before{};
  rusage of_child{};
  rusage after{};
  SSI_OK(getrusage(RUSAGE_CHILDREN, &before));
  const pid_t child = guest::Fork([] {
    timespec used{};
    volatile std::uint64_t value = 1;
    while (used.tv_nsec < 50'000'000 && used.tv_sec == 0) {
      for (int i = 0; i < 100'000; ++i) {
        value = guest::Mix(value);
      }
      SSI_OK(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used));
    }
  });
  int status = -1;
  while (wait4(child, &status, 0, &of_child) != child) {
    SSI_EQ(errno, EINTR);
  }
  SSI_EQ(status, 0);
  SSI_OK(getrusage(RUSAGE_CHILDREN, &after));
  const auto total = [](const rusage& usage) {
    return (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1'000'000 +
           usage.ru_utime.tv_usec + usage.ru_stime.tv_usec;
  };
  SSI_TRUE(total(of_child) >= 40'000);
  SSI_TRUE(total(after) - total(before) >= 40'000);
  tms clocks{};
  SSI_OK(times(&clocks));
  SSI_TRUE(clocks.tms_cutime + clocks.tms_cstime > 0);
}

}  // namespace

int main(int argc, char** argv) {
  return guest::Run(guest::Seconds(argc, argv), {{"usage", Usage}});
}
