// The user context of a process as plain values: everything that makes it
// compute, nothing of where it lives. Memory contents are not in here; they
// travel beside it.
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
#include "process/descriptors/devices.h"
#include "process/cpu/extended_state.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/tracing/registers.h"
#include "process/signals/signal_state.h"
#include "process/memory/vmas.h"

namespace ssi {

// How /proc/PID/maps shows a mapped file at home. The device can be another one
// than the file's own (btrfs).
struct FileInMaps {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  bool shared = false;

  bool operator==(const FileInMaps&) const = default;
};

// How home notices that a mapped file has changed (stand_in/file_versions.h).
enum class FileCheck : std::uint8_t {
  kTimes,       // software: by its size and mtime, once a second
  kEvents,      // data without writers: by inotify
  kContents,    // data with writers: by a hash, before each reply
  kImpossible,  // the same, but too large: a node must map the file itself
};

// A file of the home node that the process maps privately.
struct MappedFile {
  std::uint32_t id = 0;  // unique in the life of the job, never 0
  std::string path;      // as /proc/PID/maps shows it at home
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  std::int64_t mtime_ns = 0;
  std::int64_t ctime_ns = 0;
  std::string sha256;  // of all of it; empty where it cannot be opened
  // Mapped MAP_SHARED, read-only.
  bool shared = false;
  FileInMaps in_maps;
  // Memory that it shares with others: no byte of it leaves home. With `shared`
  // it can only be read.
  bool at_home = false;
  // Unless it is a file that other nodes may map too (IsMappedAlike).
  bool is_mapped_alike = false;
  std::uint32_t version = 0;  // of its contents; the same for all processes
  FileCheck check = FileCheck::kTimes;

  bool operator==(const MappedFile&) const = default;
};

// A regular file that the process has open, alone, and that other nodes see
// under the same name, or that home lends it to read; or a device that each
// node has. Home has it open as long as it is away; its data and position are
// where the process is.
struct SharedFile {
  std::vector<std::int32_t> numbers;  // of descriptors that share a position
  std::string path;
  std::uint64_t inode = 0;
  std::int32_t flags = 0;  // as F_GETFL has them
  std::int64_t position = 0;
  std::uint32_t lease = 0;  // home's number for it; 0: the nodes see it
  std::uint64_t leased_size = 0;
  // By others, too, who wait for the process to end: home must know the
  // position then.
  bool awaited = false;
  Device device = Device::kNone;

  bool operator==(const SharedFile&) const = default;
};

// An area of memory, and what to map there.
struct ImageArea {
  enum class Source : std::uint8_t {
    kAnonymous,
    kFile,  // MAP_PRIVATE of MappedFile `file` at `offset`
    // The stand-in keeps its own mapping at home, because its file cannot be
    // opened again or is mapped shared; away it is a private copy.
    kKept,
    kVdso,
    kVvar,
  };
  Vma vma;
  Source source = Source::kAnonymous;
  std::uint32_t file = 0;     // kFile: MappedFile::id
  std::uint64_t kept_at = 0;  // kKept: where the stand-in has it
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

// A system call that was interrupted by the freeze and has a time limit that
// began before it. `registers` of the thread show the call with kRestartBlock.
struct PendingCall {
  std::uint64_t number = 0;
  CallArgs args{};
  std::chrono::nanoseconds left{};  // of the time limit; negative: none
  // Not 0: a write that the freeze has cut short after so many bytes. Its
  // thread's registers say that it is over and gave that number.
  std::uint64_t done = 0;
};

struct CpuTime {
  std::chrono::nanoseconds user{};
  std::chrono::nanoseconds system{};
};

struct QueuedSignal {
  siginfo_t info{};
  bool of_thread = false;  // in the thread's own queue, not in the process's
};

struct ThreadImage {
  HomePid tid{};
  // The first thread of a process may end before the others; it keeps its
  // number until they do. Then nothing else of it matters.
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
  // Taken from the queues at home, and not delivered where it was frozen.
  std::vector<QueuedSignal> undelivered;
  CpuTime cpu_elsewhere;  // used where it was before
  std::string name;       // comm; empty: leave alone
  // -1: leave alone.
  std::int64_t personality = -1;
  std::int64_t tsc_mode = -1;  // PR_SET_TSC
  int nice = 0;                // of a thread, as setpriority(2) has it
};

struct ResourceLimit {
  std::uint64_t soft = 0;
  std::uint64_t hard = 0;
};
constexpr std::size_t kLimitCount = 16;  // RLIM_NLIMITS

// Process-wide states that prctl and its kind hold. -1: not known or not on
// this kernel, leave alone.
struct ProcessStates {
  std::int64_t dumpable = -1;
  std::int64_t thp_disable = -1;
  std::int64_t timer_slack = -1;
  std::int64_t mdwe = -1;
  std::int64_t membarrier = -1;
  std::int64_t no_new_privs = -1;
  std::int64_t extended_features = -1;  // ARCH_GET_XCOMP_PERM
  std::int64_t protection_keys = -1;    // a bit for each that is allocated
  std::int64_t future_locks = -1;       // MCL_FUTURE and MCL_ONFAULT
};

// Values of the clocks that the process may have read: no clock may show it
// less after a move.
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
  std::vector<std::uint64_t> descriptors;  // the LDT; empty: it has none
  std::vector<std::byte> vdso;             // its code, of the kernel at home
  CpuTable home_cpu;                       // what CPUID says at home
  std::uint32_t home_cpu_count = 0;        // ConfiguredCpus() there
  // Of the registers on its stacks: that of the node where it was captured.
  StateLayout state_layout;
  std::array<ResourceLimit, kLimitCount> limits{};
  ClockFloor clock_floor;
  // The same of CLOCK_MONOTONIC_COARSE, which goes in steps of a tick.
  std::chrono::nanoseconds coarse_floor{};
  CpuTime cpu_elsewhere;       // used where it was before, all hops together
  std::uint64_t peak_rss = 0;  // in bytes, on the nodes since it left home
  // The first one first, whose tid is the pid, then in order of tid.
  std::vector<ThreadImage> threads;
};

// An image and which memory goes with it.
struct CapturedProcess {
  ProcessImage image;
  CapturedMemory memory;
};

}  // namespace ssi

#endif  // SSI_PROCESS_IMAGE_H_
