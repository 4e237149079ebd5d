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
#include "process/tracing/agent_site.h"
#include "process/image.h"
#include "process/memory/page_scan.h"
#include "process/rebuild.h"
#include "process/memory/staging_area.h"
#include "process/tracing/tracee.h"
#include "process/memory/dirty_page_tracker.h"
#include "remote/body/carried_vdso.h"
#include "remote/body/cpuid_patches.h"
#include "remote/guest/guest_thread.h"
#include "remote/sandbox/sandbox.h"
#include "supervisor/filter.h"

namespace ssi {

constexpr supervisor::Identity IdentityIn(SandboxKind kind) {
  return HasNamespaces(kind) ? supervisor::Identity::kNative
                             : supervisor::Identity::kPlain;
}

// Which file of this node has the bytes of a mapped home file.
using LocalFile = std::function<Result<const UniqueFd*>(std::uint32_t id)>;

// The process that a user context computes in while it is away: built in a
// sandbox from an image, filtered, traced, and captured again.
//
//   Build -> (contents) -> Finish -> ... stopped ... -> Capture
//
// Owner:      the remote (remote.h).
// Threads:    the tracer's; contents may be written by the bulk thread between
//             Build and Finish.
// Invariants: traced with EXITKILL from Build on. After Finish it has no open
//             file but those that are here (files/file_table.h),
//             every call goes through the filter, and of capabilities it
//             has at most the one to choose the number of a new thread, in its
//             own namespace (CAP_CHECKPOINT_RESTORE).
class Body {
 public:
  // Two pages of ours: the agent's code, whose `syscall` serves injected calls
  // later, and a page for what they point to.
  static constexpr std::uint64_t kOwnSize = 2 * kPageSize;

  // `opened`: the image's shared files, in order; null where there is none.
  static Result<Body> Build(
      Sandbox& sandbox, const CapturedProcess& incoming,
      const LocalFile& local_file,
      std::span<const std::shared_ptr<const UniqueFd>> opened = {},
      const VdsoClocks& clocks = {});
  // The same in steps, for memory that comes ahead of the image: Spawn,
  // MakeStagingArea, (pages), Fill. `code`: where the image has room for our pages.
  static Result<Body> Spawn(Sandbox& sandbox, HomePid number, RemoteAddr code);
  Status MakeStagingArea(const StagingArea& staging);
  Status Fill(const CapturedProcess& incoming, const LocalFile& local_file,
              std::span<const std::shared_ptr<const UniqueFd>> opened,
              const VdsoClocks& clocks, const Staged& staged);
  Body(Body&&) = default;
  Body& operator=(Body&&) = delete;
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;
  // Kills it and waits until it is gone: a traced process must be reaped before
  // the init of its sandbox can be, or the kernel keeps init until then.
  ~Body();
  // The same without waiting: TryReap says whether it is gone.
  void Kill();
  bool TryReap();

  [[nodiscard]] const Tracee& tracee() const { return tracee_; }
  [[nodiscard]] HostPid pid() const { return tracee_.pid(); }
  // Of its threads one that has not exited: all of it can be looked at there.
  [[nodiscard]] HostPid living() const {
    return leader_exited_ && !threads_.empty() ? threads_.begin()->second
                                               : pid();
  }
  [[nodiscard]] bool leader_exited() const { return leader_exited_; }
  [[nodiscard]] HomePid number() const { return number_; }
  // The process or one of its threads has this number.
  [[nodiscard]] bool HasNumber(HomePid number) const {
    return number == number_ || threads_.contains(number);
  }
  // What the sandbox's init holds for it, unless others need that, too.
  [[nodiscard]] Sandbox::Held OnlyHeldForIt() const {
    return filter_.use_count() == 1 ? filter_->held : Sandbox::Held{};
  }
  // The thread whose number at home is `tid`.
  [[nodiscard]] std::optional<HostPid> Find(HomePid tid) const;
  [[nodiscard]] const UniqueFd& pid_fd() const { return pid_fd_; }
  [[nodiscard]] RemoteAddr own_page() const { return own_page_; }
  // Where the window was, with room for the gate.
  [[nodiscard]] RemoteAddr fast_path() const {
    return own_page_ + kOwnSize + kPageSize;
  }
  [[nodiscard]] const UniqueFd& listener() const { return filter_->listener; }
  // What signals do to a call that waits at the listener. Valid after Finish.
  [[nodiscard]] GuestThread::Wait wait() const { return wait_; }

  // After the contents: protections, states, the filter, and last registers and
  // masks. The process is stopped then; Continue of each thread makes it run.
  Status Finish(Sandbox& sandbox, std::span<const sock_filter> filter);

  // Of a process whose threads are all stopped in the signal path. `followed`:
  // what the caller knows of its image by having followed its calls (actions,
  // states, files); areas, layout, registers and contents are read here.
  Result<CapturedProcess> Capture(ProcessImage followed);
  // After Capture, successful or not: it goes on here. Its threads are stopped
  // still.
  void RemoteProcess();

  // In the seccomp stop of a call that makes a thread, with all signals to be
  // blocked by the caller's doing afterwards as they were: the call is made as
  // one whose new thread is `tid` to the program. The caller and the new
  // thread, which is stopped too, are about to return from it. kProtocol where
  // something else came of it: the program has changed our page in that moment.
  Result<HostPid> CloneThread(const Tracee& tracee, const Registers& before,
                              const std::optional<clone_args>& args,
                              HomePid tid);
  // The same of a process, which has this one's memory, its filter and its
  // pages of ours. `args.flags`: only what is done here.
  Result<Body> CloneProcess(const Tracee& tracee, const Registers& before,
                            const clone_args& args, HomePid pid);
  // The length of a thread's rseq area as the program has it, of which this
  // kernel may know 32 bytes only; 0: it has none any more.
  void SetRseqSize(HostPid thread, std::uint32_t size);
  // A thread has ended; the first one stays a zombie.
  void Forget(HomePid tid);

  // The numbers under which it has shared files. Valid after Finish.
  [[nodiscard]] const std::set<int>& placed_files() const {
    return placed_files_;
  }

  // Home's vdso in it. Valid after Build.
  [[nodiscard]] const CarriedVdso& vdso() const { return *vdso_; }

  // Executes one system call in a stopped thread, from our own page.
  Result<std::int64_t> Inject(const Tracee& tracee, std::uint64_t number,
                              const CallArgs& args,
                              std::span<const std::byte> in = {},
                              std::span<std::byte> out = {});
  // By calls in a stopped thread: from now on its writes are seen.
  Result<DirtyPageTracker> Track(const Tracee& tracee);
  // Where `in` and `out` of Inject are.
  [[nodiscard]] RemoteAddr own_space() const { return own_page_ + kPageSize; }

  // After the process has mapped a home file while it was away: which area
  // belongs to which home file is told by what maps shows for it here.
  Status LearnFile(std::uint64_t address, std::uint32_t file);
  // Also then. After an error it must not run here.
  Status HideCpuFrom(std::uint64_t address);
  // The id of the home file that an area here is a mapping of.
  [[nodiscard]] std::optional<std::uint32_t> FileOf(const Vma& vma) const;
  // What in its memory is not the program's, in order of address.
  [[nodiscard]] std::vector<MemoryRun> NotOfProgram() const;
  // Of those what others have put there.
  void AlsoNotOfProgram(std::function<std::vector<MemoryRun>()> more) {
    more_of_ours_ = std::move(more);
  }

 private:
  Body(Tracee tracee, UniqueFd pid_fd, HomePid number, RemoteAddr own_page,
       SandboxKind sandbox)
      : tracee_(tracee),
        pid_fd_(std::move(pid_fd)),
        number_(number),
        own_page_(own_page),
        sandbox_(sandbox) {}
  Status MapContents(const LocalFile& local_file, const VdsoClocks& clocks,
                     const Staged& staged);
  Result<int> TakeFile(CallRunner& runner, const UniqueFd& file);
  Result<UniqueFd> GiveFile(CallRunner& runner, int number);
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
  Status EndLeader();
  static Result<HostPid> RunClone(const Tracee& tracee, bool entered);
  struct CloneCall {
    std::uint64_t number = 0;
    CallArgs args{};
  };
  // What it points to is written to `at`.
  [[nodiscard]] Result<CloneCall> PlaceClone(RemoteAddr at, clone_args args,
                                             HomePid tid) const;
  static Result<std::int64_t> MakeClone(const Tracee& tracee,
                                        const Registers& before,
                                        const CloneCall& call, HostPid& made);
  void WriteNumber(const clone_args& args, HostPid made, HomePid tid) const;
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

  // What maps shows for a local file, to the id of the home file.
  struct LocalIdentity {
    std::uint32_t major;
    std::uint32_t minor;
    std::uint64_t inode;
    bool shared;  // one file can be mapped in both ways
    auto operator<=>(const LocalIdentity&) const = default;
  };

  Tracee tracee_;
  UniqueFd pid_fd_;
  HomePid number_;
  RemoteAddr own_page_;
  SandboxKind sandbox_;
  // Installed by it, or by the process that made it.
  struct Filter {
    UniqueFd listener;
    Sandbox::Held held;
  };
  std::shared_ptr<const Filter> filter_;
  GuestThread::Wait wait_ = GuestThread::Wait::kKillable;
  std::optional<CarriedVdso> vdso_;   // from Build on
  std::vector<HostPid> out_of_vdso_;  // threads that Capture has taken out
  bool leader_exited_ = false;
  std::map<HomePid, HostPid> threads_;           // but the first one
  std::optional<AgentSite> site_;                // until it leaves the agent
  UniqueFd file_socket_;                         // likewise
  std::map<HostPid, std::uint32_t> rseq_sizes_;  // but those of 32 bytes
  CapturedProcess incoming_;
  StagingArea staging_;
  std::optional<CpuidPatches> cpuid_patches_;
  std::map<LocalIdentity, std::uint32_t> files_;
  // Shared memory, by the ends of its areas: one object may be mapped twice.
  struct SharedArea {
    std::uint64_t start = 0;
    std::uint32_t file = 0;
  };
  std::map<std::uint64_t, SharedArea> shared_;
  // Shared files between Build and Finish: where each is, and is to be.
  std::vector<std::pair<int, std::vector<std::int32_t>>> taken_files_;
  std::set<int> placed_files_;
  std::function<std::vector<MemoryRun>()> more_of_ours_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_BODY_H_
