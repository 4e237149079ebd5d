#include "process/cpu/cpuid_trap.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <span>

#include "base/disabled_features.h"
#include "process/cpu/cpu_features.h"
#include "process/memory/memory.h"

namespace ssi {

bool CpuidTrap::Works() {
  static const bool kWorks = [] {
    bool works = ::syscall(SYS_arch_prctl, kArchSetCpuid, 0) == 0;
    return works && ::syscall(SYS_arch_prctl, kArchSetCpuid, 1) == 0;
  }();
  return kWorks && !IsFeatureDisabled("cpuid");
}

std::optional<CpuidTrap> CpuidTrap::For(const CpuTable& home) {
  auto fit = FitOf(CpuFeatureSet::Of(home), CpuFeatureSet::Of(CpuHere()));
  if (fit == CpuFit::kEqual) {
    return std::nullopt;
  }
  return CpuidTrap(home, Works() ? kCpuid : kPatched);
}

Status CpuidTrap::Arm(Injector& injector) const {
  if (NeedsPatches()) {
    return {};
  }
  SSI_TRY(
      injector.MustCall("ARCH_SET_CPUID", SYS_arch_prctl, {kArchSetCpuid, 0}));
  return {};
}

Result<bool> CpuidTrap::Answer(const Tracee& tracee) const {
  SSI_ASSIGN(siginfo_t info, tracee.GetSignalInfo());
  // A general protection fault, which has no address.
  if (info.si_signo != SIGSEGV || info.si_code != SI_KERNEL) {
    return false;
  }
  SSI_ASSIGN(Registers registers, tracee.GetRegisters());
  Code code{};
  if (ReadMemoryPrefix(tracee.pid(), registers.ip(), code) != code.size() ||
      code != code_) {
    return false;
  }
  user_regs_struct raw = registers.raw();
  CpuidRow row = table_.Answer(static_cast<std::uint32_t>(raw.rax),
                               static_cast<std::uint32_t>(raw.rcx));
  raw.rax = row.eax;
  raw.rbx = row.ebx;
  raw.rcx = row.ecx;
  raw.rdx = row.edx;
  raw.rip += code_.size();
  SSI_TRY(tracee.SetRegisters(Registers(raw)));
  return true;
}

}  // namespace ssi
