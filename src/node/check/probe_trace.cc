// Probes of a supervisor's access to another process: ptrace, memory and fds.
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/unique_fd.h"
#include "node/check/check_probes.h"
#include "node/check/probe_helper.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/procfs/proc_files.h"
#include "process/tracing/injector.h"
#include "process/tracing/tracee.h"

namespace ssi::probes {

namespace {

constexpr std::uint64_t kWord = 0x5351'4c0f'feed'4711;

// A child, seized and stopped.
struct Stopped {
  Helper helper;
  Tracee tracee;

  static Result<Stopped> Make() {
    SSI_ASSIGN(auto helper, Helper::StartIdle());
    Tracee tracee(helper.pid());
    SSI_TRY(tracee.Seize(PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD));
    SSI_TRY(tracee.Interrupt());
    SSI_ASSIGN(Stop stop, tracee.Wait());
    if (stop.kind != Stop::Kind::kInterrupted) {
      return Fail(ErrorCode::kUnsupported,
                  "expected an interrupt stop, got: {}", stop.Describe());
    }
    return Stopped{std::move(helper), tracee};
  }
};

Result<RemoteAddr> SyscallInstruction(HostPid pid) {
  SSI_ASSIGN(auto vmas, ReadVmas(pid));
  for (const auto& vma : vmas) {
    if (vma.kind == Vma::Kind::kVdso) {
      return FindSyscallInstruction(pid, vma.start, vma.end);
    }
  }
  return Fail(ErrorCode::kUnsupported, "no vdso");
}

// Returns the address of an object, which is the same in a forked helper.
RemoteAddr RemoteAddressOf(const void* object) {
  return RemoteAddr{reinterpret_cast<std::uint64_t>(object)};
}

}  // namespace

Result<Probed> TraceChild() {
  SSI_ASSIGN(auto stopped, Stopped::Make());
  SSI_TRY(stopped.tracee.GetRegisters());
  SSI_TRY(stopped.tracee.Detach());
  return Probed{};
}

// Starts two children, one of which traces the other.
Result<Probed> TraceNonChild() {
  SSI_ASSIGN(auto target, Helper::StartIdle());
  HostPid pid = target.pid();
  SSI_ASSIGN(auto tracer, Helper::Start([pid](int) -> int {
               auto seized = Tracee(pid).Seize(0);
               return seized ? 0 : seized.error().sys_errno;
             }));
  SSI_ASSIGN(int code, tracer.ExitCode());
  if (code != 0) {
    return FailErrno(code, "PTRACE_SEIZE of a sibling");
  }
  return Probed{};
}

Result<Probed> SignalMask() {
  SSI_ASSIGN(auto stopped, Stopped::Make());
  const std::uint64_t mask = SignalBit(SIGUSR1) | SignalBit(SIGWINCH);
  SSI_TRY(stopped.tracee.SetSignalMask(mask));
  SSI_ASSIGN(std::uint64_t read, stopped.tracee.GetSignalMask());
  if (read != mask) {
    return Fail(ErrorCode::kUnsupported, "set {:#x}, read {:#x}", mask, read);
  }
  return Probed{};
}

Result<Probed> ExtendedState() {
  SSI_ASSIGN(auto stopped, Stopped::Make());
  SSI_ASSIGN(auto state, stopped.tracee.GetExtendedState());
  SSI_TRY(stopped.tracee.SetExtendedState(state));
  SSI_ASSIGN(auto again, stopped.tracee.GetExtendedState());
  if (again != state) {
    return Fail(ErrorCode::kUnsupported, "the state read is not what was set");
  }
  return Probed{fmt::format("{} bytes", state.size())};
}

Result<Probed> RestartableSequences() {
  SSI_ASSIGN(auto stopped, Stopped::Make());
  auto rseq = stopped.tracee.GetRseq();
  if (rseq) {
    return Probed{};
  }
  // A kernel without rseq(2) has no rseq areas to discover.
  if (::syscall(SYS_rseq, nullptr, 0, 0, 0) != 0 && errno == ENOSYS) {
    return Probed{"this kernel has none"};
  }
  return std::unexpected(rseq.error());
}

Result<Probed> InjectedCall() {
  SSI_ASSIGN(auto stopped, Stopped::Make());
  SSI_ASSIGN(RemoteAddr instruction, SyscallInstruction(stopped.helper.pid()));
  SSI_ASSIGN(auto injector, Injector::Begin(stopped.tracee, instruction));
  SSI_ASSIGN(std::int64_t result, injector.Call(SYS_getpid, {}));
  SSI_TRY(injector.End());
  if (result != Raw(stopped.helper.pid())) {
    return Fail(ErrorCode::kUnsupported, "getpid gave {} in process {}", result,
                Raw(stopped.helper.pid()));
  }
  return Probed{};
}

// Without ptrace, since the buffers of a forwarded syscall are read while the
// guest runs.
Result<Probed> ForeignMemory() {
  std::uint64_t object = kWord;
  SSI_ASSIGN(auto helper, Helper::StartIdle());
  RemoteAddr at = RemoteAddressOf(&object);
  SSI_ASSIGN(auto read, ReadObject<std::uint64_t>(helper.pid(), at));
  if (read != kWord) {
    return Fail(ErrorCode::kUnsupported, "read the wrong data");
  }
  SSI_TRY(WriteObject(helper.pid(), at, ~kWord));
  SSI_ASSIGN(read, ReadObject<std::uint64_t>(helper.pid(), at));
  if (read != ~kWord) {
    return Fail(ErrorCode::kUnsupported, "wrote the wrong data");
  }
  return Probed{};
}

Result<Probed> CodeWrite() {
  void* page = ::mmap(nullptr, kPageSize, PROT_READ | PROT_EXEC,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (page == MAP_FAILED) {
    return FailErrno(errno, "mmap");
  }
  SSI_ASSIGN(auto stopped, Stopped::Make());
  HostPid pid = stopped.helper.pid();
  SSI_ASSIGN(auto file, MemoryFile::Open(pid));
  SSI_TRY(
      file.Write(RemoteAddressOf(page), std::as_bytes(std::span(&kWord, 1))));
  SSI_ASSIGN(auto read, ReadObject<std::uint64_t>(pid, RemoteAddressOf(page)));
  if (read != kWord) {
    return Fail(ErrorCode::kUnsupported, "the page did not change");
  }
  return Probed{};
}

// The child creates the fd, so the probe cannot have it by inheritance.
Result<Probed> ForeignDescriptor() {
  SSI_ASSIGN(auto helper, Helper::Start([](int socket) -> int {
               int made = ::eventfd(1, EFD_CLOEXEC);
               (void)SendNumber(socket, made);
               ::pause();
               return made;
             }));
  SSI_ASSIGN(std::int64_t target_fd, ReceiveNumber(helper.socket()));
  SSI_ASSIGN(auto pid_fd, PidFdOpen(Raw(helper.pid())));
  SSI_ASSIGN(auto taken, PidFdGetFd(pid_fd.get(), static_cast<int>(target_fd)));
  std::uint64_t value = 0;
  SSI_TRY(ReadAll(taken.get(), &value, sizeof value));
  if (value != 1) {
    return Fail(ErrorCode::kUnsupported, "received the wrong descriptor");
  }
  return Probed{};
}

// A stand-in opens the files that were mapped remotely through its supervisor's
// /proc/PID/fd.
Result<Probed> DescriptorPath() {
  SSI_ASSIGN(auto memory, MakeMemFd("ssi-check"));
  std::string path = FdPath(HostPid{::getpid()}, memory.get());
  SSI_ASSIGN(auto helper, Helper::Start([&path](int) -> int {
               UniqueFd opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
               return opened.valid() ? 0 : errno;
             }));
  SSI_ASSIGN(int code, helper.ExitCode());
  if (code != 0) {
    return FailErrno(code, "open /proc/PID/fd/N");
  }
  return Probed{};
}

}  // namespace ssi::probes
