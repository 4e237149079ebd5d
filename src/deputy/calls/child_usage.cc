#include "deputy/calls/child_usage.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/times.h>
#include <sys/wait.h>

#include <cstring>

#include "deputy/calls/call_buffer.h"
#include "process/time/added_cpu_time.h"
#include "process/time/cpu_time.h"

namespace ssi {

void ChildUsage::OnEnded(HostPid child, const CpuTime& away) {
  // Parents at home reap their children unseen, so stale entries are pruned
  // once there are many.
  constexpr std::size_t kMany = 1000;
  if (ended_.size() >= kMany) {
    std::erase_if(ended_, [](const auto& entry) {
      return ::kill(Raw(entry.first), 0) != 0;
    });
  }
  const CpuTime all = away + ReapedChildrenTime(child);
  waited_.erase(child);
  if (all.user + all.system > Nanos(0)) {
    ended_[child] = all;
  }
}

CpuTime ChildUsage::ReapedChildrenTime(HostPid parent) const {
  auto found = waited_.find(parent);
  return found == waited_.end() ? CpuTime{} : found->second;
}

void ChildUsage::Take(HostPid parent, HostPid child,
                      std::span<std::byte> rusage, bool stays) {
  auto found = ended_.find(child);
  if (found == ended_.end()) {
    return;
  }
  AddToRusage(rusage, found->second);
  if (!stays) {
    waited_[parent] = ReapedChildrenTime(parent) + found->second;
    ended_.erase(found);
  }
}

void ChildUsage::After(HostPid parent, const supervisor::LaidOutCall& call,
                       std::int64_t result, std::span<std::byte> window) {
  if (result < 0) {
    return;
  }
  switch (call.nr) {
    case SYS_wait4:
      Take(parent, HostPid{static_cast<pid_t>(result)},
           BufferOf(call, 3, window), false);
      return;
    case SYS_waitid: {
      siginfo_t info{};
      auto bytes = BufferOf(call, 2, window);
      if (bytes.size() == sizeof info) {
        std::memcpy(&info, bytes.data(), sizeof info);
        Take(parent, HostPid{info.si_pid}, BufferOf(call, 4, window),
             (call.args[3] & WNOWAIT) != 0);
      }
      return;
    }
    case SYS_getrusage:
      if (static_cast<int>(call.args[0]) == RUSAGE_CHILDREN) {
        AddToRusage(BufferOf(call, 1, window), ReapedChildrenTime(parent));
      }
      return;
    case SYS_times:
      if (auto bytes = BufferOf(call, 0, window); bytes.size() == sizeof(tms)) {
        AddToTicks(bytes.subspan(offsetof(tms, tms_cutime)),
                   ReapedChildrenTime(parent));
      }
      return;
    default:
      return;
  }
}

}  // namespace ssi
