#include "remote/body/hidden_faults.h"

#include <signal.h>
#include <sys/syscall.h>

#include "process/cpu/cpu_features.h"
#include "process/cpu/cpuid_trap.h"
#include "process/kernel.h"
#include "process/memory/vmas.h"

namespace ssi {

namespace {

// If a thread blocks or ignores a fault signal, the kernel unblocks it and
// resets its action (force_sig_info_to_task, kernel/signal.c). Undoes that.
void UndoForcedSignal(int signal, Body& body, const Tracee& tracee,
                      const ThreadSignals& signals) {
  bool blocked = (signals.mask & SignalBit(signal)) != 0;
  if (blocked) {
    (void)tracee.SetSignalMask(signals.mask);
  }
  if (blocked || signals.process.Ignored(signal)) {
    const auto& action =
        signals.process.actions()[static_cast<std::size_t>(signal - 1)];
    (void)body.Inject(
        tracee, SYS_rt_sigaction,
        {static_cast<std::uint64_t>(signal), Raw(body.scratch_page()), 0, 8},
        std::as_bytes(std::span(&action, 1)));
  }
}

}  // namespace

bool EmulateCpuid(Body& body, const Tracee& tracee, const CpuTable& home,
                  const ThreadSignals& signals) {
  auto info = tracee.GetSignalInfo();
  if (!info || info->si_code != SI_KERNEL) {
    return false;  // early out for programs that handle many page faults
  }
  auto trap = CpuidTrap::For(home);
  if (!trap || !trap->Answer(tracee).value_or(false)) {
    return false;
  }
  UndoForcedSignal(SIGSEGV, body, tracee, signals);
  return true;
}

bool MayRunAtHome(Body& body, const Tracee& tracee, const CpuTable& home,
                  const ThreadSignals& signals) {
  const auto info = tracee.GetSignalInfo();
  if (!info || info->si_code <= 0 ||
      CpuFeatureSet::Of(home)
          .MissingFrom(CpuFeatureSet::Of(CpuHere()))
          .empty()) {
    return false;
  }
  UndoForcedSignal(SIGILL, body, tracee, signals);
  return true;
}

bool MayBeInFile(Body& body, const Tracee& tracee,
                 const ThreadSignals& signals) {
  auto info = tracee.GetSignalInfo();
  if (!info || info->si_code != BUS_ADRERR) {
    return false;
  }
  auto vmas = ReadVmaRanges(tracee.pid());
  const Vma* vma =
      vmas ? FindVma(*vmas, reinterpret_cast<std::uint64_t>(info->si_addr))
           : nullptr;
  if (vma == nullptr || !body.FileOf(*vma)) {
    return false;
  }
  UndoForcedSignal(SIGBUS, body, tracee, signals);
  return true;
}

bool SuppressFault(Body& body, const Tracee& tracee,
                   const ThreadSignals& signals) {
  const auto info = tracee.GetSignalInfo();
  const bool is_fault = info && info->si_code > 0 &&
                        (info->si_signo == SIGSEGV || info->si_signo == SIGBUS);
  if (is_fault) {
    UndoForcedSignal(info->si_signo, body, tracee, signals);
  }
  return is_fault;
}

}  // namespace ssi
