// Installs, starts, stops and removes the agent (agent_window.h) in a traced
// process, much as CRIU infects a task with its parasite. The *site* is the
// agent's address range: a code page followed by the windows, which are a
// shared memfd. Used by the stand-in and by Body.
#ifndef SSI_PROCESS_TRACING_AGENT_SITE_H_
#define SSI_PROCESS_TRACING_AGENT_SITE_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "process/memory/vmas.h"
#include "process/tracing/agent_window.h"
#include "process/tracing/injector.h"
#include "process/tracing/tracee.h"

namespace ssi {

constexpr std::uint64_t kAgentCodeSize = kPageSize;
constexpr std::uint64_t SiteSize(std::size_t windows) {
  return kAgentCodeSize + windows * kWindowSize;
}

// An address range that the kernel's mmap, the usual allocators and Go's arenas
// leave unused. It is the second choice for a site (site_address.h).
constexpr std::uint64_t kSiteFrom = 0x3000'0000'0000;   // 48 TiB
constexpr std::uint64_t kSiteLimit = 0x5000'0000'0000;  // 80 TiB

// The site in a process, and the supervisor's own mapping of its windows.
//
// Owner:      the object that installed the site or built the process with it.
// Threads:    tracer thread only.
// Invariants: the windows stay mapped at the same local address for this
//             object's lifetime. Unused windows cost only address space.
class AgentSite {
 public:
  // `memory` is a memfd of windows * kWindowSize bytes, which the process has
  // mapped after the code page at `code`.
  static Result<AgentSite> Map(const UniqueFd& memory, RemoteAddr code,
                               std::size_t windows);
  AgentSite(AgentSite&& other) noexcept;
  AgentSite& operator=(AgentSite&& other) noexcept;
  AgentSite(const AgentSite&) = delete;
  AgentSite& operator=(const AgentSite&) = delete;
  ~AgentSite();

  [[nodiscard]] RemoteAddr code() const { return code_; }
  [[nodiscard]] std::uint64_t size() const { return SiteSize(windows_.size()); }
  [[nodiscard]] std::size_t windows() const { return windows_.size(); }
  [[nodiscard]] AgentWindow& window(std::size_t i) { return windows_.at(i); }
  // Records that the process has remapped the whole site to `code`.
  void MoveTo(RemoteAddr code);

 private:
  AgentSite(std::byte* base, RemoteAddr code, std::size_t windows);
  [[nodiscard]] RemoteAddr AlarmAt(std::size_t window) const;

  std::byte* base_ = nullptr;
  RemoteAddr code_{};
  std::vector<AgentWindow> windows_;
};

// Maps a site into a process by injecting syscalls into a stopped thread. Does
// not start the agent. On error the process is left without a site.
Result<AgentSite> InstallAgentSite(const Tracee& tracee, Injector& injector,
                                   const std::vector<Vma>& vmas,
                                   std::size_t windows);

// Resumes a stopped thread in the agent, with its current signal mask.
// `registers` supplies the values of the registers that the agent does not set.
Status StartAgent(const Tracee& tracee, const Registers& registers,
                  const AgentSite& site, const AgentWindow& window);

// Stops a thread that runs the agent, leaving it in a PTRACE_INTERRUPT stop.
// Sets `stop_pending` if a SIGSTOP arrived meanwhile. To stop many threads in
// parallel, call Tracee::Interrupt on each and then AwaitAgentStop.
Status StopAgent(const Tracee& tracee, bool& stop_pending);
Status AwaitAgentStop(const Tracee& tracee, bool& stop_pending);

// Unmaps a site. The injector's `syscall` instruction must lie outside it.
Status UnmapSite(Injector& injector, const AgentSite& site);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_AGENT_SITE_H_
