#include "node/check/check_table.h"

#include <algorithm>
#include <array>

#include "node/check/check_probes.h"
#include "node/check/obstacles.h"
#include "node/check/probe_criu.h"

namespace ssi {

namespace {

using enum Need;

// A feature is required unless ssi has a fallback for it. Make a row kOptional
// in the change that adds the fallback, and state the consequence in its
// advice.

// ---- the sandbox of guests --------------------------------------------------

constexpr std::array kSandboxRows = {
    CheckRow{
        "user_namespace", "user namespaces",
        "the strongest sandbox; checkpoints", kOptional, "", kBlocksNamespaces,
        probes::UserNamespace,
        "Guests get a sandbox without namespaces; there are no checkpoints and "
        "no whole jobs. Allow unprivileged user namespaces; in a container, a "
        "chroot or a batch job, ask whoever set it up."},
    CheckRow{
        "namespaces", "pid, mount, net, ipc, uts namespaces",
        "isolating guests from this node", kOptional, "user_namespace",
        kBlocksNamespaces, probes::Namespaces,
        "Guests get a weaker sandbox. For ENOSPC, raise user.max_*_namespaces; "
        "for EINVAL, use a kernel that supports them."},
    CheckRow{"mount", "mounts inside a user namespace",
             "an empty root for guests", kOptional, "user_namespace",
             kBlocksNamespaces, probes::Mount,
             "Guests get a sandbox without namespaces. Where a security module "
             "or a container refuses capabilities inside user namespaces, "
             "allow them for ssi."},
    CheckRow{"exec_memfd", "executable memfds", "starting a sandbox's init",
             kForGuests, "", kBlocksMemfds, probes::ExecutableMemfd,
             "This node takes no guests. Allow memfds that can be executed "
             "(memfd_create with MFD_EXEC)."},
    CheckRow{
        "sandbox", "a complete sandbox", "running guests", kForGuests,
        "exec_memfd", kBlocksMemfds, probes::WholeSandbox,
        "Without namespaces guests compute as fast, but getpid and gettid cost "
        "as much as a forwarded call, and reads of home node files are "
        "forwarded. If Landlock is missing too (Linux 5.13; landlock in lsm= "
        "at boot), this node takes guests only with ssid --weak-sandbox."},
    CheckRow{"set_tid", "choosing a pid (set_tid)", "a guest keeps its pid",
             kForGuests, "sandbox", kBlocksNamespaces, probes::ChosenPid,
             "This node takes no guests. Use Linux 5.9 or newer built with "
             "CONFIG_CHECKPOINT_RESTORE."},
    CheckRow{"time_namespace", "clock offsets (time namespaces)",
             "a guest keeps its home node's clocks", kOptional, "mount",
             kBlocksNamespaces, probes::TimeNamespace,
             "Guests get a sandbox without namespaces. Use a kernel built with "
             "CONFIG_TIME_NS."},
    CheckRow{"trace_inside", "tracing into a sandbox",
             "supervising guests from outside", kForGuests, "set_tid",
             kBlocksTracing, probes::TraceInside,
             "This node takes no guests. Allow processes to ptrace their "
             "descendants."},
    CheckRow{
        "file_server", "user file systems (FUSE)",
        "fast reads of home node files", kOptional, "sandbox", kNoObstacle,
        probes::FuseFiles,
        "Guests forward every read of a home node file. Allow user namespaces "
        "and access to /dev/fuse (mode 0666, the udev default)."}};

// ---- access to other processes ----------------------------------------------

constexpr std::array kTraceRows = {
    CheckRow{"trace_child", "ptrace of a child",
             "stopping a process to migrate it", kRequired, "", kBlocksTracing,
             probes::TraceChild,
             "Nothing can migrate. Allow processes to ptrace their children."},
    CheckRow{
        "trace_other", "ptrace of non-child processes",
        "migrating processes not started by ssirun", kOptional, "trace_child",
        kBlocksTracing | kBlocksNonChildTracing, probes::TraceNonChild,
        "Only processes started by ssirun can migrate. For another program, "
        "run `exec ssirun --adopt PID` in the shell that started it."},
    CheckRow{"signal_mask", "setting a tracee's signal mask",
             "blocking signals during injected calls", kRequired, "trace_child",
             kBlocksTracing, probes::SignalMask,
             "Nothing can migrate. Use Linux 5.14 or newer."},
    CheckRow{"extended_state", "vector registers (XSAVE)",
             "migrating register state", kRequired, "trace_child",
             kBlocksTracing, probes::ExtendedState,
             "Nothing can migrate. Use a machine and a kernel with XSAVE (no "
             "noxsave at boot)."},
    CheckRow{"rseq", "finding restartable sequences",
             "migrating the C library's rseq area", kRequired, "trace_child",
             kBlocksTracing, probes::RestartableSequences,
             "Processes with glibc 2.35 or newer cannot migrate. Use Linux "
             "5.13 or newer."},
    CheckRow{
        "injection", "system call injection", "installing the agent", kRequired,
        "trace_child", kBlocksTracing, probes::InjectedCall,
        "Nothing can migrate. Use a kernel with a vdso (no vdso=0 at boot)."},
    CheckRow{"vdso_patch", "redirecting the vdso", "clocks on other nodes",
             kRequired, "", kNoObstacle, probes::PatchedVdso,
             "No process can migrate from this node; `ssirun --direct` works. "
             "Report this with the output of `uname -r`."},
    CheckRow{"process_memory", "access to another process's memory",
             "copying images and call buffers", kRequired, "", kBlocksTracing,
             probes::ForeignMemory,
             "Nothing can migrate. Use a kernel built with "
             "CONFIG_CROSS_MEMORY_ATTACH and allow process_vm_readv."},
    CheckRow{
        "code_write", "writing a tracee's read-only pages",
        "the agent's code is never writable", kRequired, "trace_child",
        kBlocksTracing | kBlocksCodeWrites, probes::CodeWrite,
        "Nothing can migrate. Use a kernel that lets a tracer write through "
        "/proc/PID/mem (CONFIG_PROC_MEM_ALWAYS_FORCE or _FORCE_PTRACE)."},
    CheckRow{"pidfd_getfd", "copying another process's descriptor",
             "access to open files at home", kForHome, "", kBlocksTracing,
             probes::ForeignDescriptor,
             "Processes cannot leave this machine, but it can take guests. "
             "Allow pidfd_getfd and kcmp (in Docker: --cap-add SYS_PTRACE)."},
    CheckRow{"proc_fd", "opening descriptors through /proc",
             "restoring mapped files at home", kRequired, "", kNoObstacle,
             probes::DescriptorPath,
             "A migrated process cannot return home. Mount /proc so that users "
             "see their own processes in it."}};

// ---- memory -----------------------------------------------------------------

constexpr std::array kMemoryRows = {
    CheckRow{"pagemap", "page tables (/proc/PID/pagemap)",
             "sending only populated pages", kRequired, "", kNoObstacle,
             probes::PageTable,
             "Nothing can migrate. Use a kernel built with "
             "CONFIG_PROC_PAGE_MONITOR."},
    CheckRow{"pagemap_scan", "PAGEMAP_SCAN (Linux 6.7)",
             "finding those pages fast", kOptional, "pagemap", kNoObstacle,
             probes::PageTableScan,
             "Page tables are read page by page: about 25 ms more for each "
             "GiB while a process is stopped. Use Linux 6.7 or newer."},
    CheckRow{"wp_async", "dirty page tracking (Linux 6.7)",
             "pre-copy without hashing", kOptional, "pagemap_scan", kNoObstacle,
             probes::DirtyTracking,
             "Pre-copy finds changed pages by hashing all memory in each "
             "round. Use Linux 6.7 or newer and allow userfaultfd."},
    CheckRow{"soft_dirty", "soft-dirty bits", "short downtime without wp_async",
             kOptional, "pagemap", kNoObstacle, probes::SoftDirty,
             "Without wp_async, a process is stopped while all its memory is "
             "hashed: some tenths of a second for each GiB. Use a kernel built "
             "with CONFIG_MEM_SOFT_DIRTY and allow userfaultfd."},
    CheckRow{"mm_map", "setting the memory layout (PR_SET_MM_MAP)",
             "restoring heap and arguments", kRequired, "", kNoObstacle,
             probes::MemoryLayout,
             "Nothing can migrate. Use a kernel built with "
             "CONFIG_CHECKPOINT_RESTORE."},
    CheckRow{"vdso_move", "moving the vdso",
             "fast clocks at the same address as at home", kForGuests, "",
             kNoObstacle, probes::MovedVdso,
             "This node takes no guests. Use a kernel built without "
             "CONFIG_MSEAL_SYSTEM_MAPPINGS."}};

// ---- trapped calls ----------------------------------------------------------

constexpr std::array kFilterRows = {
    CheckRow{"seccomp_notify", "seccomp notifications",
             "forwarding system calls to the home node", kForGuests, "",
             kBlocksSeccomp, probes::NotifiedCall,
             "This node takes no guests. Use a kernel built with "
             "CONFIG_SECCOMP_FILTER."},
    CheckRow{"seccomp_continue", "continuing a notified call",
             "local calls that are reported home", kForGuests, "seccomp_notify",
             kBlocksSeccomp, probes::ContinuedCall,
             "This node takes no guests. Use Linux 5.5 or newer."},
    CheckRow{"seccomp_addfd", "adding a descriptor to a caller",
             "mapping and opening files for guests", kForGuests,
             "seccomp_notify", kBlocksSeccomp, probes::SeccompAddFd,
             "This node takes no guests. Use Linux 5.9 or newer."},
    CheckRow{"wait_killable", "notified calls that signals do not interrupt",
             "fewer stops per signal", kOptional, "seccomp_notify",
             kBlocksSeccomp, probes::KillableWait,
             "A signal to a guest blocked in a system call costs two more "
             "stops. Use Linux 6.18 or newer, or a kernel from 5.19 on that "
             "passes `ssictl check --long`."},
    CheckRow{"seccomp_trace", "seccomp stops for a tracer",
             "calls that bring a process home", kForGuests, "trace_child",
             kBlocksSeccomp | kBlocksTracing, probes::TracedCall,
             "This node takes no guests. Allow ptrace and seccomp filters."},
    CheckRow{"guest_filter", "the guest seccomp filter",
             "intercepting calls that need the home node", kForGuests,
             "seccomp_notify", kBlocksSeccomp, probes::GuestFilter,
             "This node takes no guests. Is libseccomp 2.5 or newer "
             "installed?"}};

// ---- processes and sockets --------------------------------------------------

constexpr std::array kProcessRows = {
    CheckRow{"subreaper", "adoption of orphans (subreaper)",
             "tracking all processes of a job", kRequired, "", kNoObstacle,
             probes::Subreaper,
             "The processes of a job cannot be tracked. Use Linux."},
    CheckRow{"children_file", "lists of children in /proc",
             "tracking all processes of a job", kRequired, "", kNoObstacle,
             probes::ChildrenFile,
             "The processes of a job cannot be tracked. Use a kernel built "
             "with CONFIG_PROC_CHILDREN, with /proc mounted."},
    CheckRow{"futex_waitv", "waiting for many futexes (Linux 5.16)",
             "concurrent forwarded calls", kOptional, "", kNoObstacle,
             probes::FutexWaitv,
             "With several processes away, a call that blocks at home can be "
             "answered 2 ms late. Use Linux 5.16 or newer."},
    CheckRow{"unix_sockets", "descriptors through Unix sockets",
             "daemons and supervisors share files", kRequired, "", kNoObstacle,
             probes::PassedDescriptor,
             "Nothing works without it. Allow AF_UNIX sockets."},
    CheckRow{"tls", "TLS 1.3 with a shared key (OpenSSL)",
             "communication between nodes", kRequired, "", kNoObstacle,
             probes::SharedKeyTls,
             "Nodes cannot talk. Use OpenSSL 3.0 or newer whose "
             "configuration allows TLS 1.3, AES-128-GCM and X25519."}};

// ---- the machine ------------------------------------------------------------

constexpr std::array kMachineRows = {
    CheckRow{"memory", "memory for memfds", "images and call buffers",
             kRequired, "", kNoObstacle, probes::Memory,
             "Guests will be refused or killed for lack of memory. Give this "
             "machine or control group 256 MiB or more."},
    CheckRow{"open_files", "open files (RLIMIT_NOFILE)",
             "supervising many processes", kRequired, "", kNoObstacle,
             probes::OpenFiles,
             "Jobs with many processes may fail to migrate. Raise the limit: "
             "ulimit -n 1024, or LimitNOFILE= of the service."},
    CheckRow{"processes", "process limit (RLIMIT_NPROC, pids.max)",
             "supervisors and guests", kRequired, "", kNoObstacle,
             probes::Processes,
             "Migrations fail at the process limit. Raise it: ulimit -u, or "
             "TasksMax= of the service or slice."},
    CheckRow{"clock_source", "clocks without a system call",
             "programs that read the time often", kOptional, "", kNoObstacle,
             probes::ClockSource,
             "Everything works, but reading a clock is slow, at home and away. "
             "A clock source such as tsc is unavailable or was marked "
             "unstable: see the kernel log."},
    CheckRow{
        "cpuid_trap", "CPUID faulting",
        "guests see their home node's CPU features", kOptional, "", kNoObstacle,
        probes::CpuidFaulting,
        "Harmless if all nodes have the same CPU. Otherwise ssi patches guest "
        "programs instead, which misses generated code and slows migration."},
    CheckRow{"criu", "saving and restoring a process (CRIU)",
             "checkpoints, whole jobs", kOptional, "", kNoObstacle,
             probes::Criu,
             "Until this is fixed, jobs cannot be checkpointed or migrated as "
             "a whole; all else works.",
             probes::AdviseOnCriu},
    CheckRow{"kernel", "Linux 6.7 or newer", "provides the features above",
             kOptional, "", kNoObstacle, probes::KernelVersion,
             "The version alone prevents nothing; the checks above decide. "
             "Linux 6.7 or newer is recommended."}};

template <std::size_t... Sizes>
constexpr auto Join(const std::array<CheckRow, Sizes>&... parts) {
  std::array<CheckRow, (Sizes + ...)> all{};
  auto* to = all.data();
  ((to = std::copy(parts.begin(), parts.end(), to)), ...);
  return all;
}

constexpr auto kRows = Join(kSandboxRows, kTraceRows, kMemoryRows, kFilterRows,
                            kProcessRows, kMachineRows);

}  // namespace

std::span<const CheckRow> CheckTable() {
  return kRows;
}

}  // namespace ssi
