#include "process/tracing/agent_site.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/tracing/signal_requeue.h"
#include "process/tracing/site_address.h"

namespace ssi {

namespace {

// Creates the windows' memfd in the tracee and opens it from here; the reverse
// fails under Yama. Its name is "", taken from the padding of the vDSO's ELF
// header, so nothing is written into the tracee.
Result<UniqueFd> MakeWindowMemory(const Tracee& tracee, Injector& injector,
                                  const std::vector<Vma>& vmas,
                                  std::size_t windows,
                                  std::uint64_t& target_fd) {
  auto vdso = std::find_if(vmas.begin(), vmas.end(), [](const Vma& vma) {
    return vma.kind == Vma::Kind::kVdso;
  });
  if (vdso == vmas.end()) {
    return Fail(ErrorCode::kUnsupported, "process {} has no vdso",
                Raw(tracee.pid()));
  }
  constexpr std::uint64_t kElfPadding = 9;  // EI_PAD: zeros up to byte 15
  SSI_ASSIGN(target_fd,
             injector.MustCall("memfd_create", SYS_memfd_create,
                               {vdso->start + kElfPadding, MFD_CLOEXEC}));
  // Through /proc, which works for any thread: the leader may have exited.
  SSI_ASSIGN(UniqueFd memory,
             Open(FdPath(tracee.pid(), static_cast<int>(target_fd)), O_RDWR));
  if (::ftruncate(memory.get(), static_cast<off_t>(windows * kWindowSize)) !=
      0) {
    return FailErrno(errno, "size of an agent's window");
  }
  return memory;
}

// An alarm makes home check all windows that share its word.
std::size_t AlarmWindowOffset(std::size_t window) {
  constexpr std::size_t kWindowsPerAlarm = 32;
  return (window - window % kWindowsPerAlarm) * kWindowSize;
}

Status MapInto(const Tracee& tracee, Injector& injector, std::uint64_t code,
               std::size_t windows, std::uint64_t memory_number) {
  constexpr std::uint64_t kFixed = MAP_FIXED_NOREPLACE;
  SSI_TRY(injector.MustCall(
      "mmap of the agent", SYS_mmap,
      {code, kAgentCodeSize, PROT_READ | PROT_EXEC,
       MAP_PRIVATE | MAP_ANONYMOUS | kFixed, ~std::uint64_t{0}, 0}));
  SSI_TRY(injector.MustCall(
      "mmap of the windows", SYS_mmap,
      {code + kAgentCodeSize, windows * kWindowSize, PROT_READ | PROT_WRITE,
       MAP_SHARED | kFixed, memory_number, 0}));
  // Through /proc/PID/mem, because the page is never writable (MDWE).
  SSI_ASSIGN(auto file, MemoryFile::Open(tracee.pid()));
  return file.Write(RemoteAddr{code}, AgentCode());
}

}  // namespace

AgentSite::AgentSite(std::byte* base, RemoteAddr code, std::size_t windows)
    : base_(base), code_(code) {
  windows_.reserve(windows);
  for (std::size_t i = 0; i < windows; ++i) {
    windows_.emplace_back(
        base + i * kWindowSize, code + kAgentCodeSize + i * kWindowSize,
        AgentWindow::AlarmOf(base + AlarmWindowOffset(i)), AlarmAt(i));
  }
}

Result<AgentSite> AgentSite::Map(const UniqueFd& memory, RemoteAddr code,
                                 std::size_t windows) {
  void* base = ::mmap(nullptr, windows * kWindowSize, PROT_READ | PROT_WRITE,
                      MAP_SHARED, memory.get(), 0);
  if (base == MAP_FAILED) {
    return FailErrno(errno, "map the windows of an agent");
  }
  // RenewData could not replace part of a huge page. Fails with EINVAL on a
  // kernel without huge pages.
  (void)::madvise(base, windows * kWindowSize, MADV_NOHUGEPAGE);
  return AgentSite(static_cast<std::byte*>(base), code, windows);
}

AgentSite::AgentSite(AgentSite&& other) noexcept
    : base_(std::exchange(other.base_, nullptr)),
      code_(other.code_),
      windows_(std::move(other.windows_)) {}

AgentSite& AgentSite::operator=(AgentSite&& other) noexcept {
  std::swap(base_, other.base_);
  std::swap(code_, other.code_);
  std::swap(windows_, other.windows_);
  return *this;
}

AgentSite::~AgentSite() {
  if (base_ != nullptr) {
    ::munmap(base_, windows_.size() * kWindowSize);
  }
}

RemoteAddr AgentSite::AlarmAt(std::size_t window) const {
  return code_ + kAgentCodeSize + AlarmWindowOffset(window) +
         offsetof(WindowHead, alarm);
}

void AgentSite::MoveTo(RemoteAddr code) {
  code_ = code;
  for (std::size_t i = 0; i < windows_.size(); ++i) {
    windows_[i].SetRemote(code + kAgentCodeSize + i * kWindowSize, AlarmAt(i));
  }
}

Result<AgentSite> InstallAgentSite(const Tracee& tracee, Injector& injector,
                                   const std::vector<Vma>& vmas,
                                   std::size_t windows) {
  auto code = FindSiteAddress(vmas, SiteSize(windows));
  if (!code) {
    return Fail(ErrorCode::kUnsupported, "no room for the agent in process {}",
                Raw(tracee.pid()));
  }
  std::uint64_t target_fd = ~std::uint64_t{0};
  auto memory = MakeWindowMemory(tracee, injector, vmas, windows, target_fd);
  Status mapped = memory ? MapInto(tracee, injector, *code, windows, target_fd)
                         : Status(std::unexpected(memory.error()));
  if (target_fd != ~std::uint64_t{0}) {
    SSI_TRY(injector.Call(SYS_close, {target_fd}));
  }
  if (!mapped) {
    SSI_TRY(injector.Call(SYS_munmap, {*code, SiteSize(windows)}));
    return std::unexpected(mapped.error());
  }
  return AgentSite::Map(*memory, RemoteAddr{*code}, windows);
}

Status StartAgent(const Tracee& tracee, const Registers& registers,
                  const AgentSite& site, const AgentWindow& window) {
  SSI_TRY(tracee.SetRegisters(registers.ForJump(site.code(), window.remote())));
  // The agent is not single-stepped, so if all other signals are blocked, block
  // SIGTRAP too.
  SSI_ASSIGN(std::uint64_t mask, tracee.GetSignalMask());
  if ((mask | SignalBit(SIGKILL) | SignalBit(SIGSTOP)) == kAllSignals) {
    SSI_TRY(tracee.SetSignalMask(mask | SignalBit(SIGTRAP)));
  }
  return tracee.Continue();
}

Status StopAgent(const Tracee& tracee, bool& stop_pending) {
  SSI_TRY(tracee.Interrupt());
  return AwaitAgentStop(tracee, stop_pending);
}

Status AwaitAgentStop(const Tracee& tracee, bool& stop_pending) {
  for (;;) {
    SSI_ASSIGN(Stop stop, tracee.Wait());
    if (stop.Dead()) {
      return Fail(ErrorCode::kGone, "process {} died: {}", Raw(tracee.pid()),
                  stop.Describe());
    }
    if (stop.kind == Stop::Kind::kInterrupted) {
      return {};
    }
    if (stop.kind == Stop::Kind::kGroupStop) {
      // In a process that is already stopped, every interrupt is reported as a
      // group-stop (kernel/signal.c, do_jobctl_trap).
      stop_pending = true;
      return {};
    }
    if (stop.kind == Stop::Kind::kSignal && stop.value == SIGSTOP) {
      stop_pending = true;
    }
    // Every trap clears a pending interrupt (kernel/signal.c, ptrace_stop).
    SSI_TRY(tracee.Interrupt());
    SSI_TRY(IsSentTrap(tracee, stop) ? HoldTrap(tracee) : tracee.Continue());
  }
}

Status UnmapSite(Injector& injector, const AgentSite& site) {
  SSI_TRY(injector.MustCall("munmap of the agent", SYS_munmap,
                            {Raw(site.code()), site.size()}));
  return {};
}

}  // namespace ssi
