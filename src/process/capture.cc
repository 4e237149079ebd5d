#include "process/capture.h"

#include <cpuid.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/disabled_features.h"
#include "base/files.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/cpu_numbers.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"
#include "process/tracing/abort_rseq.h"
#include "process/tracing/injector.h"

// Newer than Debian 12's headers (uapi/linux/prctl.h, membarrier.h).
#ifndef PR_GET_MDWE
#define PR_GET_MDWE 66  // NOLINT: the kernel's name
#endif

namespace ssi {

namespace {

constexpr std::uint64_t kMembarrierGetRegistrations = 1U << 9;  // Linux 6.3
constexpr std::uint64_t kArchGetXcompPerm = 0x1022;             // Linux 5.16
constexpr std::uint64_t kArchGetCpuid = 0x1011;
// The private expedited kinds: plain, with SYNC_CORE, with RSEQ.
constexpr std::int64_t kAllPrivateBarriers = 1 << 4 | 1 << 6 | 1 << 8;

Status CaptureRseq(const Tracee& tracee, ThreadImage& thread) {
  auto rseq = tracee.GetRseq();
  if (!rseq && rseq.error().code == ErrorCode::kUnsupported) {
    return {};
  }
  if (!rseq) {
    return std::unexpected(rseq.error());
  }
  thread.rseq = *rseq;
  return AbortRseq(tracee, thread.rseq, thread.registers);
}

// Before Linux 5.13 a tracer cannot find a thread's rseq area, and the kernel
// would keep writing to it. Probe for one: registering a bad address fails with
// EINVAL if an area is already registered, and with EFAULT otherwise.
Status CheckRseqIsKnown(CallRunner& runner, const ThreadImage& thread) {
  constexpr std::uint64_t kKernelAddress = 0xffff'8000'0000'0000;
  std::array<AgentCall, 1> probe = {
      {{SYS_rseq, {kKernelAddress, kRseqOriginalSize, 0, 0}, 0}}};
  SSI_TRY(thread.rseq.area == 0 ? runner.Run(probe) : Status());
  return probe[0].result != -EINVAL
             ? Status()
             : Fail(ErrorCode::kUnsupported,
                    "it uses rseq, which needs Linux 5.13; start it with "
                    "GLIBC_TUNABLES=glibc.pthread.rseq=0");
}

// Detects the flags of mlockall(2), which only show on a new mapping: a locked
// page cannot be discarded.
Result<std::int64_t> ProbeFutureLocks(CallRunner& runner) {
  std::array<AgentCall, 1> map = {
      {{SYS_mmap,
        {0, kPageSize, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS,
         ~std::uint64_t{0}, 0},
        0}}};
  SSI_TRY(runner.Run(map));
  if (map[0].result < 0) {
    return map[0].result == -EAGAIN ? MCL_FUTURE : 0;
  }
  const auto page = static_cast<std::uint64_t>(map[0].result);
  std::array<AgentCall, 3> calls = {
      {{SYS_madvise, {page, kPageSize, MADV_DONTNEED}, 0},
       {SYS_mincore, {page, kPageSize, Raw(runner.space())}, 0},
       {SYS_munmap, {page, kPageSize}, 0}}};
  SSI_TRY(runner.Run(calls));
  if (calls[0].result != -EINVAL) {
    return 0;
  }
  std::array<std::byte, 1> resident{};
  SSI_TRY(runner.Get(0, resident));
  return resident[0] == std::byte{} ? MCL_FUTURE | MCL_ONFAULT : MCL_FUTURE;
}

Status CaptureRobustList(HostPid pid, ThreadImage& thread) {
  std::uint64_t head = 0;
  std::uint64_t size = 0;
  if (::syscall(SYS_get_robust_list, Raw(pid), &head, &size) != 0) {
    return FailErrno(errno, "get_robust_list of {}", Raw(pid));
  }
  thread.robust_list = head;
  thread.robust_list_size = size;
  return {};
}

Status ReadLayout(HostPid pid, MemoryLayout& layout) {
  SSI_ASSIGN(auto stat, StatFields::Read(pid));
  struct Field {
    std::size_t number;  // as in proc(5)
    std::uint64_t MemoryLayout::*member;
  };
  static constexpr std::array kFields = {Field{26, &MemoryLayout::start_code},
                                         Field{27, &MemoryLayout::end_code},
                                         Field{28, &MemoryLayout::start_stack},
                                         Field{45, &MemoryLayout::start_data},
                                         Field{46, &MemoryLayout::end_data},
                                         Field{47, &MemoryLayout::start_brk},
                                         Field{48, &MemoryLayout::arg_start},
                                         Field{49, &MemoryLayout::arg_end},
                                         Field{50, &MemoryLayout::env_start},
                                         Field{51, &MemoryLayout::env_end}};
  for (const auto& field : kFields) {
    auto value = stat.Unsigned(field.number);
    if (!value) {
      return Fail(ErrorCode::kUnsupported, "/proc/PID/stat has no field {}",
                  field.number);
    }
    layout.*field.member = *value;
  }
  return {};
}

Status CaptureLimits(HostPid pid, ProcessImage& image) {
  for (std::size_t i = 0; i < kLimitCount; ++i) {
    rlimit limit{};
    if (::prlimit(Raw(pid), static_cast<__rlimit_resource>(i), nullptr,
                  &limit) != 0) {
      return FailErrno(errno, "limits of {}", Raw(pid));
    }
    image.limits[i] = {limit.rlim_cur, limit.rlim_max};
  }
  return {};
}

// If the thread was preempted just before restart_syscall(2), which only the
// kernel issues, rewrites its registers as if the wait had just been
// interrupted.
void UndoPendingRestart(HostPid pid, Registers& registers) {
  constexpr std::size_t kLength = 2;  // of a syscall instruction
  if (!registers.InCall() && registers.result() == SYS_restart_syscall &&
      FindSyscallInstruction(pid, Raw(registers.ip()),
                             Raw(registers.ip()) + kLength)) {
    registers.UndoRestart(kRestartBlock);
  }
}

}  // namespace

Result<ThreadImage> CaptureThread(const Tracee& tracee, HomePid tid) {
  ThreadImage thread;
  thread.tid = tid;
  SSI_ASSIGN(thread.registers, tracee.GetRegisters());
  UndoPendingRestart(tracee.pid(), thread.registers);
  SSI_ASSIGN(thread.extended_state, tracee.GetExtendedState());
  SSI_ASSIGN(thread.signal_mask, tracee.GetSignalMask());
  SSI_TRY(CaptureRseq(tracee, thread));
  SSI_TRY(CaptureRobustList(tracee.pid(), thread));
  // The personality is per thread. If it cannot be read, the default is kept.
  auto personality = ReadProc(tracee.pid(), "personality");
  if (personality) {
    thread.personality = ParseNumber<std::int64_t>(
                             std::string_view(*personality)
                                 .substr(0, personality->find_first_of(" \n")),
                             16)
                             .value_or(-1);
  }
  errno = 0;
  int nice = ::getpriority(PRIO_PROCESS, static_cast<id_t>(Raw(tracee.pid())));
  thread.nice = errno == 0 ? nice : 0;
  return thread;
}

Status CaptureFromProc(HostPid living, ProcessImage& image) {
  SSI_TRY(ReadLayout(living, image.layout));
  SSI_ASSIGN(std::string auxv, ReadProc(living, "auxv"));
  auto bytes = std::as_bytes(std::span(auxv));
  image.layout.auxv.assign(bytes.begin(), bytes.end());
  SSI_ASSIGN(std::string status, ReadProc(living, "status"));
  if (const auto is_set = StatusNumber(status, "NoNewPrivs")) {
    image.states.no_new_privs = static_cast<int>(*is_set);
  }
  for (auto& thread : image.threads) {
    SSI_ASSIGN(thread.name, ReadThreadName(HostPid{Raw(thread.tid)}));
  }
  return CaptureLimits(living, image);
}

Status CaptureByCalls(CallRunner& runner, ProcessImage& image) {
  const auto living =
      std::ranges::find(image.threads, false, &ThreadImage::exited);
  SSI_TRY(living != image.threads.end() ? CheckRseqIsKnown(runner, *living)
                                        : Status());
  SSI_TRY(CaptureUntrackedState(runner, image));
  constexpr std::uint64_t kSlot = sizeof(KernelSigaction);
  std::vector<AgentCall> calls;
  for (std::uint64_t i = 0; i < kSignalCount; ++i) {
    calls.push_back({SYS_rt_sigaction,
                     {i + 1, 0, Raw(runner.space()) + i * kSlot, kSigsetSize},
                     0});
  }
  calls.push_back({SYS_prctl, {PR_GET_DUMPABLE}, 0});
  // Checks one thread only; the others inherit the setting from their creator.
  // On a remote node ssi itself may have disabled CPUID.
  calls.push_back({SYS_arch_prctl, {kArchGetCpuid}, 0});
  SSI_TRY(runner.Run(calls));
  if (calls.back().result == 0) {
    return Fail(ErrorCode::kUnsupported,
                "it has disabled the CPUID instruction (ARCH_SET_CPUID)");
  }
  calls.pop_back();
  image.home_cpu = CpuHere();
  image.home_cpu_count = ConfiguredCpus();
  for (std::size_t i = 0; i < kSignalCount; ++i) {
    SSI_TRY(runner.Get(
        i * kSlot, std::as_writable_bytes(std::span(&image.actions[i], 1))));
  }
  image.states.dumpable = std::max(calls.back().result, std::int64_t{-1});
  return {};
}

Result<std::int64_t> AllocatedKeys(CallRunner& runner) {
  unsigned eax = 0;
  unsigned ebx = 0;
  unsigned ecx = 0;
  unsigned edx = 0;
  constexpr unsigned kOspke = 1U << 4;  // in ECX of leaf 7
  if (__get_cpuid_count(7, 0, &eax, &ebx, &ecx, &edx) == 0 ||
      (ecx & kOspke) == 0) {
    return -1;
  }
  // The page past the end of user space is never mapped. pkey_mprotect on it
  // fails with ENOMEM for an allocated key, and with EINVAL for any other
  // (mm/mprotect.c, do_mprotect_pkey).
  constexpr std::uint64_t kNowhere = 0x7fff'ffff'f000;
  constexpr std::uint64_t kMaxProtectionKey = 15;
  std::vector<AgentCall> calls;
  for (std::uint64_t key = 1; key <= kMaxProtectionKey; ++key) {
    calls.push_back(
        {SYS_pkey_mprotect, {kNowhere, kPageSize, PROT_NONE, key}, 0});
  }
  SSI_TRY(runner.Run(calls));
  std::int64_t keys = 0;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    keys |= calls[i].result == -ENOMEM ? std::int64_t{2} << i : 0;
  }
  return keys;
}

namespace {

struct StateCall {
  std::uint64_t number;
  CallArgs args;
  std::int64_t ProcessStates::*member;
};
// Settings that the program can change on any node. An error means "unknown".
const std::array kStateCalls = {
    StateCall{SYS_prctl, {PR_GET_THP_DISABLE}, &ProcessStates::thp_disable},
    StateCall{SYS_prctl, {PR_GET_TIMERSLACK}, &ProcessStates::timer_slack},
    StateCall{SYS_prctl, {PR_GET_MDWE}, &ProcessStates::mdwe},
    StateCall{SYS_membarrier,
              {kMembarrierGetRegistrations},
              &ProcessStates::membarrier}};

Status CaptureStates(CallRunner& runner, ProcessStates& states) {
  std::vector<AgentCall> calls;
  for (const auto& state : kStateCalls) {
    calls.push_back({state.number, state.args, 0});
  }
  calls.push_back(
      {SYS_arch_prctl, {kArchGetXcompPerm, Raw(runner.space())}, 0});
  SSI_TRY(runner.Run(calls));
  for (std::size_t i = 0; i < kStateCalls.size(); ++i) {
    states.*kStateCalls[i].member = std::max(calls[i].result, std::int64_t{-1});
  }
  // The query needs Linux 6.3. Without it assume all registrations: an extra
  // one is harmless, whereas a missing one makes programs abort.
  if (calls[kStateCalls.size() - 1].result == -EINVAL) {
    states.membarrier = kAllPrivateBarriers;
  }
  if (calls.back().result == 0) {
    SSI_TRY(runner.Get(
        0, std::as_writable_bytes(std::span(&states.extended_features, 1))));
  }
  SSI_ASSIGN(states.protection_keys, AllocatedKeys(runner));
  return {};
}

// Captures the local descriptor table (LDT), which very few programs have. The
// kernel reports neither its size nor which entries are in use.
Status CaptureLdt(CallRunner& runner, ProcessImage& image) {
  constexpr std::size_t kMaxLdtBytes = 3968;  // fits in a Body's scratch page
  constexpr std::uint64_t kRead = 0;
  std::array<AgentCall, 1> call = {
      AgentCall{SYS_modify_ldt, {kRead, Raw(runner.space()), kMaxLdtBytes}, 0}};
  SSI_TRY(runner.Run(call));
  image.descriptors.clear();
  if (call[0].result <= 0) {
    return {};  // no LDT, or no kernel support
  }
  image.descriptors.resize(kMaxLdtBytes / sizeof(std::uint64_t));
  SSI_TRY(runner.Get(0, std::as_writable_bytes(std::span(image.descriptors))));
  return image.descriptors.back() == 0
             ? Status()
             : Fail(ErrorCode::kUnsupported,
                    "its local descriptor table is too large");
}

}  // namespace

Status CaptureUntrackedState(CallRunner& runner, ProcessImage& image) {
  image.state_layout = XsaveLayout::Of(ThisCpu());
  SSI_TRY(CaptureStates(runner, image.states));
  SSI_ASSIGN(image.states.future_locks, ProbeFutureLocks(runner));
  SSI_TRY(CaptureLdt(runner, image));
  std::array<AgentCall, 1> calls = {AgentCall{SYS_brk, {0}, 0}};
  SSI_TRY(runner.Run(calls));
  image.layout.brk = static_cast<std::uint64_t>(calls[0].result);
  return {};
}

namespace {
constexpr std::uint64_t kTidAnswer = 32;
constexpr std::uint64_t kTscAnswer = 40;
}  // namespace

std::array<AgentCall, 3> ThreadStateQueries(RemoteAddr space) {
  return {
      AgentCall{SYS_sigaltstack, {0, Raw(space)}, 0},
      AgentCall{SYS_prctl, {PR_GET_TID_ADDRESS, Raw(space + kTidAnswer)}, 0},
      AgentCall{SYS_prctl, {PR_GET_TSC, Raw(space + kTscAnswer)}, 0}};
}

Status ReadThreadStateResults(CallRunner& runner,
                              std::span<const AgentCall> answers,
                              ThreadImage& thread) {
  for (const auto& answer : answers) {
    if (answer.result != 0) {
      return FailErrno(static_cast<int>(-answer.result), "state of thread {}",
                       Raw(thread.tid));
    }
  }
  KernelStack& stack = thread.alternate_stack;
  SSI_TRY(runner.Get(0, std::as_writable_bytes(std::span(&stack, 1))));
  // SS_ONSTACK is computed from the stack pointer, never set.
  constexpr std::uint32_t kOnStack = 1;
  stack.flags &= ~kOnStack;
  std::int32_t tsc = 0;
  SSI_TRY(runner.Get(kTscAnswer, std::as_writable_bytes(std::span(&tsc, 1))));
  thread.tsc_mode = tsc;
  return runner.Get(kTidAnswer, std::as_writable_bytes(
                                    std::span(&thread.clear_child_tid, 1)));
}

void AddUnregister(CallBatch& batch, const ThreadImage& thread) {
  if (thread.rseq.area != 0) {
    batch.Add("rseq unregister", SYS_rseq,
              {thread.rseq.area, thread.rseq.size, kRseqFlagUnregister,
               thread.rseq.signature});
  }
  if (thread.robust_list != 0) {
    batch.Add("set_robust_list", SYS_set_robust_list,
              {0, thread.robust_list_size});
  }
  batch.Add("set_tid_address", SYS_set_tid_address, {0});
}

void AddRegister(CallBatch& batch, const ThreadImage& thread) {
  batch.Add("set_tid_address", SYS_set_tid_address, {thread.clear_child_tid});
  const RseqConfiguration& rseq = thread.rseq;
  // The kernel rejects exactly one of the two registrations: the first if it
  // does not support that length, otherwise the second as a duplicate.
  const bool longer = rseq.area != 0 && rseq.size != kRseqOriginalSize;
  if (longer && !IsFeatureDisabled("rseq_lengths")) {
    batch.Add("rseq", SYS_rseq, {rseq.area, rseq.size, 0, rseq.signature},
              EINVAL);
  }
  if (rseq.area != 0) {
    batch.Add("rseq", SYS_rseq,
              {rseq.area, kRseqOriginalSize, 0, rseq.signature},
              longer ? EINVAL : 0);
  }
  if (thread.robust_list != 0) {
    batch.Add("set_robust_list", SYS_set_robust_list,
              {thread.robust_list, thread.robust_list_size});
  }
}

}  // namespace ssi
