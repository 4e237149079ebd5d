// A guest's local Linux process. Restores it from an image inside the sandbox,
// installs its seccomp filter, creates its threads and children with their home
// ids (clone3 set_tid), injects syscalls with ptrace(2), and captures it again.
// Used by Guest, which handles the running program's events.
#ifndef SSI_REMOTE_BODY_BODY_H_
#define SSI_REMOTE_BODY_BODY_H_

#include <linux/filter.h>
#include <linux/sched.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "migration/memory/dirty_page_tracker.h"
#include "migration/memory/staging_area.h"
#include "process/image.h"
#include "process/memory/page_scan.h"
#include "process/rebuild.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/tracee.h"
#include "remote/body/cpuid_patches.h"
#include "remote/body/vdso_proxy.h"
#include "remote/guest/guest_thread.h"
#include "remote/sandbox/sandbox.h"
#include "supervisor/filter.h"

namespace ssi {

constexpr supervisor::Identity IdentityIn(SandboxKind kind) {
  return HasNamespaces(kind) ? supervisor::Identity::kNative
                             : supervisor::Identity::kPlain;
}

// Returns the local file that holds the contents of a mapped home file.
using LocalFile = std::function<Result<const UniqueFd*>(std::uint32_t id)>;

// Life cycle:
//
//   Build -> (contents) -> Finish -> ... stopped ... -> Capture
//
// Owner:      Guest; once killed, SharedSandbox.
// Threads:    tracer thread; the bulk thread may write memory contents between
//             Build and Finish.
// Invariants: traced with PTRACE_O_EXITKILL from Build on. After Finish, only
//             the files that are open on this node (fs/file_table.h) have
//             fds, every syscall passes through the filter, and the only
//             possible capability is CAP_CHECKPOINT_RESTORE in its own
//             namespace, for choosing tids.
class Body {
 public:
  // The two runtime pages in the process: the agent's code, whose `syscall`
  // instruction later serves for injection, and a scratch page for arguments.
  static constexpr std::uint64_t kOwnSize = 2 * kPageSize;

  // `opened`: the image's shared files, in order; null for those not open here.
  static Result<Body> Build(
      Sandbox& sandbox, const CapturedProcess& incoming,
      const LocalFile& local_file,
      std::span<const std::shared_ptr<const UniqueFd>> opened = {},
      const VdsoClocks& clocks = {});
  // Build() in steps, for pre-copy: Spawn, MakeStagingArea, (pages), Fill.
  // `code` is an address where the image has room for the runtime pages.
  static Result<Body> Spawn(Sandbox& sandbox, HomePid home_pid,
                            RemoteAddr code);
  Status MakeStagingArea(const StagingArea& staging);
  Status Fill(const CapturedProcess& incoming, const LocalFile& local_file,
              std::span<const std::shared_ptr<const UniqueFd>> opened,
              const VdsoClocks& clocks, const Staged& staged);
  Body(Body&&) = default;
  Body& operator=(Body&&) = delete;
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;
  // Kills the process and waits for it. Tracees must be reaped before the
  // sandbox's init can be.
  ~Body();
  // Non-blocking variant. TryReap() returns whether the process is gone.
  void Kill();
  bool TryReap();

  [[nodiscard]] const Tracee& tracee() const { return tracee_; }
  [[nodiscard]] HostPid pid() const { return tracee_.pid(); }
  // Returns a live thread, through which the address space can be accessed.
  [[nodiscard]] HostPid living() const {
    return leader_exited_ && !threads_.empty() ? threads_.begin()->second
                                               : pid();
  }
  [[nodiscard]] bool leader_exited() const { return leader_exited_; }
  [[nodiscard]] HomePid home_pid() const { return home_pid_; }
  // Returns whether this is the home id of the process or one of its threads.
  [[nodiscard]] bool HasTid(HomePid tid) const {
    return tid == home_pid_ || threads_.contains(tid);
  }
  // Returns the listener that init holds, unless other processes share it.
  [[nodiscard]] Sandbox::Held ExclusiveListener() const {
    return filter_.use_count() == 1 ? filter_->held : Sandbox::Held{};
  }
  // Maps a home tid to the local tid.
  [[nodiscard]] std::optional<HostPid> Find(HomePid tid) const;
  [[nodiscard]] RemoteAddr own_page() const { return own_page_; }
  // Address of the fast path's pages, within the former agent window.
  [[nodiscard]] RemoteAddr fast_path() const {
    return own_page_ + kOwnSize + kPageSize;
  }
  [[nodiscard]] const UniqueFd& listener() const { return filter_->listener; }
  // How signals affect a syscall waiting on the listener. Valid after Finish.
  [[nodiscard]] GuestThread::Wait wait() const { return wait_; }

  // Call once the memory contents are written. Restores protections and process
  // state, installs the filter, and finally sets registers and signal masks.
  // Leaves all threads stopped and ready to continue.
  Status Finish(Sandbox& sandbox, std::span<const sock_filter> filter);

  // Requires all threads to be stopped in the kernel's signal path. `followed`
  // has the state that the caller has tracked from syscalls (signal actions,
  // process state, files); mappings, layout, registers and contents are read
  // here.
  Result<CapturedProcess> Capture(ProcessImage followed);
  // Undoes the effects of Capture(), successful or not, so that the process can
  // resume here. The threads remain stopped.
  void UndoCapture();

  // In the seccomp stop of a clone, creates a thread that the program sees as
  // `tid`. Leaves both threads stopped at the syscall's return with all signals
  // blocked; the caller restores the masks. Fails with kProtocol if something
  // else was created, because the program modified the scratch page.
  Result<HostPid> CloneThread(const Tracee& tracee, const Registers& before,
                              const std::optional<clone_args>& args,
                              HomePid tid);
  // The same for a child process, which inherits memory, filter and runtime
  // pages. `args.flags` must contain only the flags that apply on this node.
  Result<Body> CloneProcess(const Tracee& tracee, const Registers& before,
                            const clone_args& args, HomePid pid);
  // Records the rseq length that the program registered; this kernel may
  // support only 32 bytes. 0 means unregistered.
  void SetRseqSize(HostPid thread, std::uint32_t size);
  // Records a thread's exit. The leader remains a zombie.
  void Forget(HomePid tid);

  // The fds of the shared files. Valid after Finish.
  [[nodiscard]] const std::set<int>& placed_files() const {
    return placed_files_;
  }

  // The copy of home's vdso. Valid after Build.
  [[nodiscard]] const VdsoProxy& vdso() const { return *vdso_; }

  // Executes one syscall in a stopped thread, from the runtime's code page.
  Result<std::int64_t> Inject(const Tracee& tracee, std::uint64_t nr,
                              const CallArgs& args,
                              std::span<const std::byte> in = {},
                              std::span<std::byte> out = {});
  // Starts dirty page tracking by injecting syscalls into a stopped thread.
  Result<DirtyPageTracker> Track(const Tracee& tracee);
  // The scratch page, which holds `in` and `out` of Inject().
  [[nodiscard]] RemoteAddr scratch_page() const {
    return own_page_ + kPageSize;
  }

  // Call after the guest has mapped home file `file` at `address`. Records the
  // local device and inode from /proc/PID/maps, for FileOf().
  Status LearnFile(std::uint64_t address, std::uint32_t file);
  // Patches CPUID in a new mapping. After an error the guest must not run here.
  Status PatchCpuidAt(std::uint64_t address);
  // Returns the id of the home file that `vma` maps.
  [[nodiscard]] std::optional<std::uint32_t> FileOf(const Vma& vma) const;
  // Returns the memory ranges that belong to the runtime, sorted by address.
  [[nodiscard]] std::vector<MemoryRun> RuntimeRanges() const;
  // Registers a source of further such ranges.
  void SetExtraRuntimeRanges(std::function<std::vector<MemoryRun>()> more) {
    extra_runtime_ranges_ = std::move(more);
  }

 private:
  Body(Tracee tracee, HomePid home_pid, RemoteAddr own_page,
       SandboxKind sandbox)
      : tracee_(tracee),
        unreaped_(std::make_unique<HostPid>(tracee.pid())),
        home_pid_(home_pid),
        own_page_(own_page),
        sandbox_(sandbox) {}
  Status MapContents(const LocalFile& local_file, const VdsoClocks& clocks,
                     const Staged& staged);
  Result<int> TakeFile(CallRunner& runner, const UniqueFd& file);
  Result<UniqueFd> GiveFile(CallRunner& runner, int fd);
  Status TakeSharedFiles(
      std::span<const std::shared_ptr<const UniqueFd>> opened);
  Status PlaceSharedFiles(CallRunner& runner);
  Status DropPrivileges(CallRunner& runner);
  Status AdaptCodeToCpu();
  Status MakeThreads(Injector& injector);
  Status RestoreThreadStates(const Tracee& tracee, RemoteAddr instruction,
                             const ThreadImage& thread);
  void AdaptRseq(HostPid here, const RseqConfiguration& rseq);
  Status InstallFilter(Sandbox& sandbox, InjectingRunner& runner,
                       std::span<const sock_filter> filter);
  Status LeaveAgent(Injector& injector);
  Status SetThreads();
  Status ExitLeader();
  static Result<HostPid> RunClone(const Tracee& tracee, bool entered);
  struct CloneCall {
    std::uint64_t number = 0;
    CallArgs args{};
  };
  // Builds the clone or clone3 call, writing its argument struct to `at`.
  [[nodiscard]] Result<CloneCall> PrepareClone(RemoteAddr at, clone_args args,
                                               HomePid tid) const;
  static Result<std::int64_t> MakeClone(const Tracee& tracee,
                                        const Registers& before,
                                        const CloneCall& call, HostPid& made);
  void WriteTid(const clone_args& args, HostPid made, HomePid tid) const;
  Result<HostPid> Clone(const Tracee& tracee, const Registers& before,
                        const clone_args& args, HomePid tid);
  Status LeaveVdso(const Tracee& tracee, const std::vector<Vma>& vmas);
  Status CaptureThreads(const std::vector<Vma>& vmas, ProcessImage& image);
  Status CaptureAreas(const std::vector<Vma>& vmas, CapturedProcess& captured);
  Status CaptureArea(const Vma& vma, const PageScanner& scanner,
                     ProcessImage& image, ScannedPages& pages) const;
  Status LearnFiles();
  Status LearnFileOf(const Vma* vma, std::uint32_t file);
  Result<RemoteAddr> OwnSyscall() const;

  // A local file's identity in /proc/PID/maps; the key to the home file's id.
  struct LocalIdentity {
    std::uint32_t major;
    std::uint32_t minor;
    std::uint64_t inode;
    bool shared;  // a file can be mapped both shared and private
    auto operator<=>(const LocalIdentity&) const = default;
  };

  Tracee tracee_;
  // Null once reaped or moved from. Until then a tracee keeps its pid.
  std::unique_ptr<HostPid> unreaped_;
  HomePid home_pid_;
  RemoteAddr own_page_;
  SandboxKind sandbox_;
  // The seccomp filter, installed by this process or inherited.
  struct Filter {
    UniqueFd listener;
    Sandbox::Held held;
  };
  std::shared_ptr<const Filter> filter_;
  GuestThread::Wait wait_ = GuestThread::Wait::kKillable;
  std::optional<VdsoProxy> vdso_;     // from Build on
  std::vector<HostPid> out_of_vdso_;  // threads that Capture moved out of it
  bool leader_exited_ = false;
  std::map<HomePid, HostPid> threads_;           // without the leader
  std::optional<AgentSite> site_;                // until LeaveAgent()
  UniqueFd file_socket_;                         // until LeaveAgent()
  std::map<HostPid, std::uint32_t> rseq_sizes_;  // only sizes above 32
  CapturedProcess incoming_;
  StagingArea staging_;
  std::optional<CpuidPatches> cpuid_patches_;
  std::map<LocalIdentity, std::uint32_t> files_;
  // Shared mappings by end address, since one object may be mapped twice.
  struct SharedArea {
    std::uint64_t start = 0;
    std::uint32_t file = 0;
  };
  std::map<std::uint64_t, SharedArea> shared_;
  // Shared files between Build and Finish: the temporary fd and the final fds.
  std::vector<std::pair<int, std::vector<std::int32_t>>> taken_files_;
  std::set<int> placed_files_;
  std::function<std::vector<MemoryRun>()> extra_runtime_ranges_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_BODY_H_
