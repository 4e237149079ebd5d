// Declares the feature probes of `ssictl check`, grouped by source file. They
// are called through the table in check_table.cc, which describes each one.
#ifndef SSI_NODE_CHECK_CHECK_PROBES_H_
#define SSI_NODE_CHECK_CHECK_PROBES_H_

#include "node/check/check_table.h"

namespace ssi::probes {

// probe_machine.cc
Result<Probed> KernelVersion();
Result<Probed> Memory();
Result<Probed> OpenFiles();
Result<Probed> Processes();
Result<Probed> ClockSource();
Result<Probed> CpuidFaulting();

// probe_sandbox.cc
Result<Probed> UserNamespace();
Result<Probed> Namespaces();
Result<Probed> Mount();
Result<Probed> WholeSandbox();
Result<Probed> ChosenPid();
Result<Probed> TimeNamespace();
Result<Probed> TraceInside();
Result<Probed> FuseFiles();

// probe_trace.cc
Result<Probed> TraceChild();
Result<Probed> TraceNonChild();
Result<Probed> SignalMask();
Result<Probed> ExtendedState();
Result<Probed> RestartableSequences();
Result<Probed> InjectedCall();
Result<Probed> ForeignMemory();
Result<Probed> CodeWrite();
Result<Probed> ForeignDescriptor();
Result<Probed> DescriptorPath();

// probe_memory.cc
Result<Probed> PageTable();
Result<Probed> PageTableScan();
Result<Probed> DirtyTracking();
Result<Probed> SoftDirty();
Result<Probed> MemoryLayout();
Result<Probed> PatchedVdso();
Result<Probed> MovedVdso();
Result<Probed> ExecutableMemfd();

// probe_filter.cc
Result<Probed> NotifiedCall();
Result<Probed> ContinuedCall();
Result<Probed> SeccompAddFd();
Result<Probed> KillableWait();
Result<Probed> TracedCall();
Result<Probed> GuestFilter();

// probe_processes.cc
Result<Probed> Subreaper();
Result<Probed> ChildrenFile();
Result<Probed> FutexWaitv();
Result<Probed> PassedDescriptor();

// probe_tls.cc
Result<Probed> SharedKeyTls();

}  // namespace ssi::probes

#endif  // SSI_NODE_CHECK_CHECK_PROBES_H_
