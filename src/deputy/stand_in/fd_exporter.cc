#include "deputy/stand_in/fd_exporter.h"

#include <linux/capability.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdint>

#include <spdlog/fmt/fmt.h>

#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

constexpr const char* kThreadName = "ssi-files";

// Affects only this thread: libc does not propagate capabilities to others.
void DropCapabilities() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> none{};
  (void)::syscall(SYS_capset, &header, none.data());
}

}  // namespace

FdExporter::FdExporter()
    : end_(::eventfd(0, EFD_CLOEXEC)), thread_([this] {
        DropCapabilities();
        ::prctl(PR_SET_NAME, kThreadName);
        std::uint64_t told = 0;
        (void)!::read(end_, &told, sizeof told);
      }) {}

FdExporter::~FdExporter() {
  const std::uint64_t end = 1;
  (void)!::write(end_, &end, sizeof end);
  thread_.join();
  ::close(end_);
}

std::string FdExporter::PathOf(int fd) {
  const HostPid own{::getpid()};
  auto threads = ThreadsOf(own);
  for (HostPid thread : threads.value_or(std::vector<HostPid>())) {
    auto stat = StatFields::ReadThread(thread);
    if (stat && stat->name() == kThreadName) {
      return ProcPath(own, fmt::format("task/{}/fd/{}", Raw(thread), fd));
    }
  }
  return FdPath(own, fd);
}

}  // namespace ssi
