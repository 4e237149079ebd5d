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
    CheckRow{"user_namespace", "user namespaces",
             "the strongest sandbox; checkpoints", kOptional, "",
             kBlocksNamespaces, probes::UserNamespace,
             "Guests get a sandbox without namespaces; there are no "
             "checkpoints and no whole jobs. Let users make user namespaces; "
             "in a container, a chroot or a batch job ask whoever set it up."},
    CheckRow{"namespaces", "pid, mount, net, ipc, uts namespaces",
             "a guest sees nothing of this node", kOptional, "user_namespace",
             kBlocksNamespaces, probes::Namespaces,
             "Guests get a weaker sandbox. Raise user.max_*_namespaces where "
             "the error is ENOSPC; use a kernel that has them where it is "
             "EINVAL."},
    CheckRow{"mount", "mounts inside a user namespace",
             "guests get an empty root", kOptional, "user_namespace",
             kBlocksNamespaces, probes::Mount,
             "Guests get a sandbox without namespaces. Where a security module "
             "or a container refuses capabilities inside user namespaces, "
             "allow them for ssi."},
    CheckRow{"exec_memfd", "execution of a file in memory",
             "a sandbox's first process", kForGuests, "", kBlocksMemfds,
             probes::ExecutableMemfd,
             "This node takes no guests. Allow memfds that can be executed "
             "(memfd_create with MFD_EXEC)."},
    CheckRow{"sandbox", "a whole sandbox", "the place where guests live",
             kForGuests, "exec_memfd", kBlocksMemfds,
             probes::WholeSandbox,
             "Without namespaces guests compute as fast, but getpid and gettid "
             "cost as much as a call home, and files of home are read by such "
             "calls. Without Landlock, too (Linux 5.13; landlock in lsm= at "
             "boot), this node takes guests only with ssid --weak-sandbox."},
    CheckRow{"set_tid", "a chosen process id (set_tid)",
             "a guest keeps its pid", kForGuests, "sandbox", kBlocksNamespaces,
             probes::ChosenPid,
             "This node takes no guests. Use Linux 5.9 or newer built with "
             "CONFIG_CHECKPOINT_RESTORE."},
    CheckRow{"time_namespace", "clock offsets (time namespaces)",
             "a guest's clocks go on from home's", kOptional, "mount",
             kBlocksNamespaces, probes::TimeNamespace,
             "Guests get a sandbox without namespaces. Use a kernel built with "
             "CONFIG_TIME_NS."},
    CheckRow{"trace_inside", "tracing into a sandbox",
             "the guest supervisor works from outside", kForGuests, "set_tid",
             kBlocksTracing, probes::TraceInside,
             "This node takes no guests. Allow ptrace of own processes below "
             "the tracer."},
    CheckRow{"file_server", "a file system of one's own (FUSE)",
             "files of home are read at full speed", kOptional, "sandbox",
             kNoObstacle, probes::FuseFiles,
             "Guests read files of their home by a call there each time. Let "
             "users make namespaces, and open /dev/fuse: mode 0666, as udev "
             "gives it."}};

// ---- access to other processes ----------------------------------------------

constexpr std::array kTraceRows = {
    CheckRow{"trace_child", "ptrace of an own child",
             "a process is stopped to be moved", kRequired, "", kBlocksTracing,
             probes::TraceChild,
             "Nothing can move. Allow ptrace of own children."},
    CheckRow{
        "trace_other", "ptrace of processes that are no child",
        "moving what ssirun did not start", kOptional, "trace_child",
        kBlocksTracing | kBlocksNonChildTracing, probes::TraceNonChild,
        "Only what ssirun has started can move. For another program, "
        "type `exec ssirun --adopt PID` in the shell that has started it."},
    CheckRow{"signal_mask", "setting another's signal mask",
             "no signal disturbs an injected call", kRequired, "trace_child",
             kBlocksTracing, probes::SignalMask,
             "Nothing can move. Use Linux 5.14 or newer."},
    CheckRow{"extended_state", "vector registers (XSAVE)", "they travel along",
             kRequired, "trace_child", kBlocksTracing, probes::ExtendedState,
             "Nothing can move. Use a machine and a kernel with XSAVE (no "
             "noxsave at boot)."},
    CheckRow{"rseq", "finding restartable sequences",
             "the C library's area travels along", kRequired, "trace_child",
             kBlocksTracing, probes::RestartableSequences,
             "Processes with glibc 2.35 or newer cannot move. Use "
             "Linux 5.13 or newer."},
    CheckRow{"injection", "a system call in another's name",
             "the agent is planted this way", kRequired, "trace_child",
             kBlocksTracing, probes::InjectedCall,
             "Nothing can move. Use a kernel with a vdso (no vdso=0 at boot)."},
    CheckRow{"process_memory", "another's memory, read and written",
             "images and buffers of calls", kRequired, "", kBlocksTracing,
             probes::ForeignMemory,
             "Nothing can move. Use a kernel built with "
             "CONFIG_CROSS_MEMORY_ATTACH and allow process_vm_readv."},
    CheckRow{"code_write", "writing another's read-only pages",
             "the agent's code is never writable", kRequired, "trace_child",
             kBlocksTracing | kBlocksCodeWrites, probes::CodeWrite,
             "Nothing can move. Use a kernel that lets a tracer write through "
             "/proc/PID/mem (CONFIG_PROC_MEM_ALWAYS_FORCE or _FORCE_PTRACE)."},
    CheckRow{"pidfd_getfd", "taking another's descriptor",
             "home sees the files of its processes", kForHome, "",
             kBlocksTracing, probes::ForeignDescriptor,
             "Nothing of this machine can leave it; guests can come. Allow "
             "pidfd_getfd and kcmp: in Docker by --cap-add SYS_PTRACE."},
    CheckRow{"proc_fd", "descriptors by name in /proc",
             "mapped files come home with a process", kRequired, "",
             kNoObstacle, probes::DescriptorPath,
             "A process that moved cannot come home. Mount /proc so that "
             "users see their own processes in it."}};

// ---- memory -----------------------------------------------------------------

constexpr std::array kMemoryRows = {
    CheckRow{"pagemap", "page tables (/proc/PID/pagemap)",
             "only pages with contents are sent", kRequired, "", kNoObstacle,
             probes::PageTable,
             "Nothing can move. Use a kernel built with "
             "CONFIG_PROC_PAGE_MONITOR."},
    CheckRow{"pagemap_scan", "PAGEMAP_SCAN (Linux 6.7)",
             "finding those pages fast", kOptional, "pagemap", kNoObstacle,
             probes::PageTableScan,
             "Page tables are read page by page: about 25 ms more for each "
             "GiB while a process is stopped. Use Linux 6.7 or newer."},
    CheckRow{"wp_async", "tracking of written pages (Linux 6.7)",
             "sending before the stop (later)", kOptional, "pagemap_scan",
             kNoObstacle, probes::DirtyTracking,
             "A process is stopped while all its memory is sent. Use Linux "
             "6.7 or newer and allow userfaultfd."},
    CheckRow{"mm_map", "setting the memory layout (PR_SET_MM_MAP)",
             "heap and arguments as at home", kRequired, "", kNoObstacle,
             probes::MemoryLayout,
             "Nothing can move. Use a kernel built with "
             "CONFIG_CHECKPOINT_RESTORE."},
    CheckRow{"vdso_move", "moving the vdso", "fast clocks where home has them",
             kForGuests, "", kNoObstacle, probes::MovedVdso,
             "This node takes no guests. Use a kernel built without "
             "CONFIG_MSEAL_SYSTEM_MAPPINGS."}};

// ---- trapped calls ----------------------------------------------------------

constexpr std::array kFilterRows = {
    CheckRow{"seccomp_notify", "seccomp notifications",
             "calls of guests are answered by home", kForGuests, "",
             kBlocksSeccomp, probes::NotifiedCall,
             "This node takes no guests. Use a kernel built with "
             "CONFIG_SECCOMP_FILTER."},
    CheckRow{"seccomp_continue", "letting a notified call go on",
             "calls that are local, but told home", kForGuests,
             "seccomp_notify", kBlocksSeccomp, probes::ContinuedCall,
             "This node takes no guests. Use Linux 5.5 or newer."},
    CheckRow{"seccomp_addfd", "giving a caller a descriptor",
             "files are mapped and opened for guests", kForGuests,
             "seccomp_notify", kBlocksSeccomp, probes::SeccompAddFd,
             "This node takes no guests. Use Linux 5.9 or newer."},
    CheckRow{"wait_killable", "notified calls that signals do not break",
             "one stop less for each signal", kOptional, "seccomp_notify",
             kBlocksSeccomp, probes::KillableWait,
             "A signal for a guest that waits in a call costs two more stops. "
             "Use Linux 6.18 or newer, or an older one from 5.19 on that "
             "`ssictl check --long` has cleared."},
    CheckRow{"seccomp_trace", "seccomp stops for a tracer",
             "calls that bring a process home", kForGuests, "trace_child",
             kBlocksSeccomp | kBlocksTracing, probes::TracedCall,
             "This node takes no guests. Allow ptrace and seccomp filters."},
    CheckRow{"guest_filter", "the filter of guests",
             "nothing runs here that belongs to home", kForGuests,
             "seccomp_notify", kBlocksSeccomp, probes::GuestFilter,
             "This node takes no guests. Is libseccomp 2.5 or newer "
             "installed?"}};

// ---- processes and sockets --------------------------------------------------

constexpr std::array kProcessRows = {
    CheckRow{"subreaper", "adoption of orphans (subreaper)",
             "no process of a job gets lost", kRequired, "", kNoObstacle,
             probes::Subreaper, "Jobs cannot be kept together. Use Linux."},
    CheckRow{"children_file", "lists of children in /proc",
             "no process of a job gets lost", kRequired, "", kNoObstacle,
             probes::ChildrenFile,
             "Jobs cannot be kept together. Use a kernel built with "
             "CONFIG_PROC_CHILDREN, with /proc mounted."},
    CheckRow{"futex_waitv", "waiting for many futexes (Linux 5.16)",
             "many calls at home at once", kOptional, "", kNoObstacle,
             probes::FutexWaitv,
             "With several processes away, a call that blocks at home can be "
             "answered 2 ms late. Use Linux 5.16 or newer."},
    CheckRow{"unix_sockets", "descriptors through Unix sockets",
             "daemons and supervisors share files", kRequired, "", kNoObstacle,
             probes::PassedDescriptor,
             "Nothing works without it. Allow AF_UNIX sockets."},
    CheckRow{"tls", "TLS 1.3 with a shared key (OpenSSL)",
             "all that nodes say to each other", kRequired, "", kNoObstacle,
             probes::SharedKeyTls,
             "Nodes cannot talk. Use OpenSSL 3.0 or newer whose "
             "configuration allows TLS 1.3, AES-128-GCM and X25519."}};

// ---- the machine ------------------------------------------------------------

constexpr std::array kMachineRows = {
    CheckRow{"memory", "memory for files in memory", "images and windows",
             kRequired, "", kNoObstacle, probes::Memory,
             "Guests will be refused or killed for want of memory. Give this "
             "machine or control group 256 MiB or more."},
    CheckRow{"open_files", "open files (RLIMIT_NOFILE)",
             "supervisors of many processes", kRequired, "", kNoObstacle,
             probes::OpenFiles,
             "Jobs of many processes may fail to move. Raise it: ulimit -n "
             "1024, or LimitNOFILE= of the service."},
    CheckRow{"processes", "more processes (RLIMIT_NPROC, pids.max)",
             "supervisors and guests", kRequired, "", kNoObstacle,
             probes::Processes,
             "Moves fail for want of processes. Raise it: ulimit -u, "
             "TasksMax= of the service or slice."},
    CheckRow{"clock_source", "clocks without a system call",
             "programs that look at them often", kOptional, "", kNoObstacle,
             probes::ClockSource,
             "Nothing is wrong, but each look at a clock is slow, at home and "
             "away. A clock source such as tsc is not available or was judged "
             "unstable: see the kernel's log."},
    CheckRow{"cpuid_trap", "hiding this CPU from guests",
             "they see home's, and choose code for it", kOptional, "",
             kNoObstacle, probes::CpuidFaulting,
             "Nothing is wrong where all nodes have equal CPUs. Else ssi "
             "patches the programs of guests instead, which misses generated "
             "code and makes moves slower."},
    CheckRow{"criu", "saving and restoring a process (CRIU)",
             "checkpoints, whole jobs", kOptional, "", kNoObstacle,
             probes::Criu,
             "Until that is mended jobs can neither be saved nor move as a "
             "whole; all else works.",
             probes::AdviseOnCriu},
    CheckRow{"kernel", "Linux 6.7 or newer", "what the lines above rest on",
             kOptional, "", kNoObstacle, probes::KernelVersion,
             "What counts is the lines above; this one alone stops nothing. "
             "Prefer Linux 6.7 or newer."}};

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
