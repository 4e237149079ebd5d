// The process image: the user context of a process (mappings, registers, signal
// state, limits) as plain values, independent of its node. Memory contents are
// transferred separately. capture.h fills an image, migration/image_wire.h
// serializes it, and rebuild.h restores it.
#ifndef SSI_PROCESS_IMAGE_H_
#define SSI_PROCESS_IMAGE_H_

#include <signal.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "process/cpu/extended_state.h"
#include "process/descriptors/devices.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/signals/signal_state.h"
#include "process/tracing/registers.h"

namespace ssi {

// A mapped file's identity in /proc/PID/maps at home. The device may differ
// from the file's st_dev (btrfs).
struct FileInMaps {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  bool shared = false;

  bool operator==(const FileInMaps&) const = default;
};

// How home notices that a mapped file has changed (fs/mapped/file_versions.h).
enum class FileCheck : std::uint8_t {
  kTimes,       // software: by its size and mtime, once a second
  kEvents,      // data without writers: by inotify
  kContents,    // data with writers: by a hash, before each reply
  kImpossible,  // the same, but too large: a node must map the file itself
};

// A file of the home node that the process maps privately.
struct MappedFile {
  std::uint32_t id = 0;  // unique within the job, never 0
  std::string path;      // as /proc/PID/maps shows it at home
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  std::int64_t mtime_ns = 0;
  std::int64_t ctime_ns = 0;
  std::string sha256;  // of the whole file; empty if it cannot be opened
  // Mapped MAP_SHARED, read-only.
  bool shared = false;
  FileInMaps in_maps;
  // Memory shared with other processes, whose contents stay at home. Read-only
  // if `shared` is also set.
  bool at_home = false;
  // The exception to `at_home`: other nodes may map the file directly
  // (FileSystemType::kCoherentMappings).
  bool is_mapped_alike = false;
  std::uint32_t version = 0;  // of its contents; the same for all processes
  FileCheck check = FileCheck::kTimes;

  bool operator==(const MappedFile&) const = default;
};

// An open file whose I/O runs on the process's current node: a regular file
// that only this process has open and that is either visible to other nodes
// under the same path or cached for reading, or a device that every node has.
// Home keeps it open while the process is remote, but the file position travels
// with the process.
struct SharedFile {
  std::vector<std::int32_t> fds;  // fds that share a file position
  std::string path;
  std::uint64_t inode = 0;
  std::int32_t flags = 0;  // as returned by F_GETFL
  std::int64_t position = 0;
  std::uint32_t version = 0;  // in the read cache; 0: visible to the nodes
  std::uint64_t cached_size = 0;
  // Also open in processes that are waiting for this one to exit. Home must
  // know the position by then.
  bool awaited = false;
  Device device = Device::kNone;

  bool operator==(const SharedFile&) const = default;
};

// A mapping and its backing.
struct ImageArea {
  enum class Source : std::uint8_t {
    kAnonymous,
    kFile,  // MAP_PRIVATE of MappedFile `file` at `offset`
    // The stand-in keeps the original mapping at home, because its file cannot
    // be reopened or is mapped shared. A remote node has a private copy.
    kKept,
    kVdso,
    kVvar,
  };
  Vma vma;
  Source source = Source::kAnonymous;
  std::uint32_t file = 0;     // kFile: MappedFile::id
  std::uint64_t kept_at = 0;  // kKept: its address in the stand-in
};

struct MemoryLayout {
  std::uint64_t start_code = 0;
  std::uint64_t end_code = 0;
  std::uint64_t start_data = 0;
  std::uint64_t end_data = 0;
  std::uint64_t start_brk = 0;
  std::uint64_t brk = 0;
  std::uint64_t start_stack = 0;
  std::uint64_t arg_start = 0;
  std::uint64_t arg_end = 0;
  std::uint64_t env_start = 0;
  std::uint64_t env_end = 0;
  std::vector<std::byte> auxv;
};

// A syscall that the freeze interrupted while its timeout was running. The
// thread's `registers` show it with kRestartBlock.
struct PendingCall {
  std::uint64_t number = 0;
  CallArgs args{};
  std::chrono::nanoseconds left{};  // remaining timeout; negative: none
  // If nonzero, the freeze cut a write short after this many bytes. The
  // thread's registers show the syscall as having returned that count.
  std::uint64_t done = 0;
};

struct CpuTime {
  std::chrono::nanoseconds user{};
  std::chrono::nanoseconds system{};
};

struct QueuedSignal {
  siginfo_t info{};
  bool of_thread = false;  // thread-directed, not process-directed
};

struct ThreadImage {
  HomePid tid{};
  // The thread group leader may exit before the other threads, and keeps its
  // tid until they do. Its other fields are then meaningless.
  bool exited = false;
  Registers registers;
  std::vector<std::byte> extended_state;
  std::uint64_t signal_mask = 0;
  KernelStack alternate_stack;
  std::uint64_t robust_list = 0;
  std::uint64_t robust_list_size = 0;
  std::uint64_t clear_child_tid = 0;
  RseqConfiguration rseq{};
  std::optional<PendingCall> pending;
  // Signals dequeued at home but not yet delivered at the time of the freeze.
  std::vector<QueuedSignal> undelivered;
  CpuTime cpu_elsewhere;  // CPU time used on previous nodes
  std::string name;       // comm; empty: leave alone
  // -1: leave alone.
  std::int64_t personality = -1;
  std::int64_t tsc_mode = -1;  // PR_SET_TSC
  int nice = 0;                // per thread, as for setpriority(2)
};

struct ResourceLimit {
  std::uint64_t soft = 0;
  std::uint64_t hard = 0;
};
constexpr std::size_t kLimitCount = 16;  // RLIM_NLIMITS

// Process-wide settings of prctl(2) and similar syscalls. -1 means unknown or
// unsupported by the kernel; such a setting is not restored.
struct ProcessStates {
  std::int64_t dumpable = -1;
  std::int64_t thp_disable = -1;
  std::int64_t timer_slack = -1;
  std::int64_t mdwe = -1;
  std::int64_t membarrier = -1;
  std::int64_t no_new_privs = -1;
  std::int64_t extended_features = -1;  // ARCH_GET_XCOMP_PERM
  std::int64_t protection_keys = -1;    // bit mask of allocated keys
  std::int64_t future_locks = -1;       // MCL_FUTURE and MCL_ONFAULT
};

// The latest clock values that the process may have read. It must not see
// smaller ones after a migration.
struct ClockFloor {
  std::chrono::nanoseconds monotonic{};
  std::chrono::nanoseconds boot{};
};

struct ProcessImage {
  HomePid pid{};
  std::vector<ImageArea> areas;  // in order of address
  std::vector<MappedFile> files;
  std::vector<SharedFile> shared_files;
  std::vector<MemoryRun> guards;
  MemoryLayout layout;
  SignalActions actions{};
  ProcessStates states;
  std::vector<std::uint64_t> descriptors;  // the LDT; empty if there is none
  std::vector<std::byte> vdso;             // code of the home kernel's vDSO
  CpuTable home_cpu;                       // CPUID results at home
  std::uint32_t home_cpu_count = 0;        // ConfiguredCpus() there
  // XSAVE layout of the capturing node, which the signal frames on the stacks
  // also use.
  XsaveLayout state_layout;
  std::array<ResourceLimit, kLimitCount> limits{};
  ClockFloor clock_floor;
  // The floor of CLOCK_MONOTONIC_COARSE, which advances in ticks.
  std::chrono::nanoseconds coarse_floor{};
  CpuTime cpu_elsewhere;       // CPU time used on all previous nodes
  std::uint64_t peak_rss = 0;  // in bytes, on the nodes since it left home
  // The leader (whose tid is the pid) first, then in order of tid.
  std::vector<ThreadImage> threads;
};

// An image and the memory ranges that must be sent with it.
struct CapturedProcess {
  ProcessImage image;
  CapturedMemory memory;
};

}  // namespace ssi

#endif  // SSI_PROCESS_IMAGE_H_
