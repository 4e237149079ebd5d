#include "process/unseen_writes.h"

#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "base/files.h"
#include "process/memory_runs.h"
#include "process/proc_numbers.h"
#include "process/thread_call.h"
#include "process/threads.h"

namespace ssi {

std::shared_mutex& MarksLock() {
  static std::shared_mutex lock;
  return lock;
}

bool HasDirectFile(HostPid pid) {
  constexpr std::string_view kFlags = "flags:";
  const std::string folder = fmt::format("/proc/{}/fdinfo", Raw(pid));
  bool any = false;
  EachNumber(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC),
             [&](int, int number) {
               const auto info =
                   ReadFile(fmt::format("{}/{}", folder, number)).value_or("");
               const auto at = info.find(kFlags);
               any |= at != std::string::npos &&
                      (std::strtoul(&info[at + kFlags.size()], nullptr, 8) &
                       O_DIRECT) != 0;
             });
  return any;
}

std::vector<MemoryRun> PagesOfReads(HostPid pid) {
  constexpr std::uint64_t kMostRead = std::uint64_t{1} << 31;  // read(2)
  std::vector<MemoryRun> pages;
  for (const HostPid thread : ThreadsOf(pid).value_or(std::vector<HostPid>())) {
    const auto call = ReadThreadCall(thread);
    if (call && (call->number == SYS_read || call->number == SYS_pread64)) {
      const std::uint64_t begin = PageDown(call->args[1]);
      const std::uint64_t end =
          PageUp(call->args[1] + std::min(call->args[2], kMostRead));
      if (begin < end) {
        pages = Together(pages, {{begin, end - begin}});
      }
    }
  }
  return pages;
}

}  // namespace ssi
