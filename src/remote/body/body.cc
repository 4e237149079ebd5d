#include "remote/body/body.h"

#include <linux/seccomp.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/disabled_features.h"
#include "base/fault.h"
#include "process/capture.h"
#include "process/cpu/cpu_features.h"
#include "process/cpu/cpu_numbers.h"
#include "process/cpu/cpuid_trap.h"
#include "process/cpu/linker_save_area.h"
#include "process/cpu/linker_save_mask.h"
#include "process/memory/memory_runs.h"
#include "process/procfs/threads.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/site_address.h"
#include "remote/missing_feature.h"
#include "remote/sandbox/sandbox_protocol.h"
#include "supervisor/killable_wait.h"
#include "supervisor/reserved_fds.h"

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)  // NOLINT: 5.19
#endif

namespace ssi {

namespace {

constexpr unsigned long kAwayOptions =
    PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACESECCOMP |
    PTRACE_O_TRACECLONE;

// Finds an address range that is free in the image, for the runtime pages and
// the temporary agent window.
Result<RemoteAddr> PlaceForAgent(const ProcessImage& image) {
  std::vector<Vma> vmas;
  for (const auto& area : image.areas) {
    vmas.push_back(area.vma);
  }
  auto at = FindSiteAddress(vmas, SiteSize(1));
  if (!at) {
    return Fail(ErrorCode::kUnsupported, "no room for the runtime's page");
  }
  return RemoteAddr{*at};
}

// A new process inherits ignored signals from the sandbox's init and from the
// daemon's parent. These impossible values force every action to be restored,
// including the default ones.
SignalActions UnknownActions() {
  SignalActions actions;
  for (std::size_t i = 0; i < actions.size(); ++i) {
    bool settable = i + 1 != SIGKILL && i + 1 != SIGSTOP;
    actions[i].handler = settable ? ~std::uint64_t{0} : kSigDefault;
  }
  return actions;
}

// Returns whether the thread is gone. Skips earlier ptrace stops.
bool Reaped(HostPid thread, int flags) {
  for (;;) {
    int status = 0;
    const pid_t got = ::waitpid(Raw(thread), &status, __WALL | flags);
    if (got == 0) {
      return false;
    }
    if (got < 0 ? errno != EINTR : !WIFSTOPPED(status)) {
      return true;
    }
  }
}

// The offset of the first `syscall` in the agent's code.
std::uint64_t SyscallOffset() {
  auto code = AgentCode();
  constexpr std::array kSyscall = {std::byte{0x0f}, std::byte{0x05}};
  auto at =
      std::search(code.begin(), code.end(), kSyscall.begin(), kSyscall.end());
  return static_cast<std::uint64_t>(at - code.begin());
}

}  // namespace

Result<Body> Body::Build(
    Sandbox& sandbox, const CapturedProcess& incoming,
    const LocalFile& local_file,
    std::span<const std::shared_ptr<const UniqueFd>> opened,
    const VdsoClocks& clocks) {
  SSI_ASSIGN(RemoteAddr code, PlaceForAgent(incoming.image));
  SSI_ASSIGN(Body body, Spawn(sandbox, incoming.image.pid, code));
  SSI_TRY(body.Fill(incoming, local_file, opened, clocks, {}));
  return body;
}

Result<Body> Body::Spawn(Sandbox& sandbox, HomePid home_pid, RemoteAddr code) {
  auto spawned = sandbox.Spawn(home_pid, code);
  if (!spawned) {
    return std::unexpected(ExplainPidError(home_pid, spawned.error()));
  }
  SpawnedProcess made = *std::move(spawned);
  if (const Status seized = Tracee(made.pid).Seize(kAwayOptions); !seized) {
    (void)::syscall(SYS_pidfd_send_signal, made.pid_fd.get(), SIGKILL, nullptr,
                    0);
    return std::unexpected(seized.error());
  }
  Body body(Tracee(made.pid), home_pid, code, sandbox.kind());
  body.site_.emplace(std::move(made.site));
  body.file_socket_ = std::move(made.file_socket);
  return body;
}

Status Body::MakeStagingArea(const StagingArea& staging) {
  std::vector<AgentCall> calls = staging.SetupCalls();
  SSI_TRY(AgentRunner(tracee_, site_->window(0)).Run(calls));
  if (!StagingArea::SetupSucceeded(calls)) {
    return Fail(ErrorCode::kUnsupported,
                "no room for the pre-copy staging area");
  }
  staging_ = staging;
  return {};
}

Status Body::Fill(const CapturedProcess& incoming, const LocalFile& local_file,
                  std::span<const std::shared_ptr<const UniqueFd>> opened,
                  const VdsoClocks& clocks, const Staged& staged) {
  HomePid highest = incoming.image.pid;
  for (const auto& thread : incoming.image.threads) {
    highest = std::max(highest, thread.tid);
  }
  if (HasNamespaces(sandbox_) && ExceedsSimulatedPidMax(highest)) {
    return std::unexpected(
        ExplainPidError(highest, SystemError(EINVAL, "set_tid")));
  }
  if (incoming.image.pid != home_pid_) {
    return Fail(ErrorCode::kProtocol, "the image belongs to another process");
  }
  incoming_ = incoming;
  for (auto& area : incoming_.image.areas) {
    if (area.vma.start < Raw(own_page_) + site_->size() &&
        Raw(own_page_) < area.vma.end) {
      return Fail(ErrorCode::kRetry,
                  "a new mapping overlaps the runtime's page");
    }
    // A mapping that the stand-in keeps is an ordinary file mapping here.
    if (area.source == ImageArea::Source::kKept) {
      area.source = ImageArea::Source::kFile;
    }
  }
  SSI_TRY(MapContents(local_file, clocks, staged));
  return TakeSharedFiles(opened);
}

Body::~Body() {
  if (!unreaped_) {
    return;  // moved from, or gone
  }
  Kill();
  for (HostPid thread : ThreadsOf(pid()).value_or(std::vector<HostPid>())) {
    if (thread != pid()) {
      (void)Reaped(thread, 0);
    }
  }
  (void)Reaped(pid(), 0);
}

void Body::Kill() {
  if (unreaped_) {
    ::kill(Raw(*unreaped_), SIGKILL);
  }
}

// The leader's exit is reported only after all other threads are reaped.
bool Body::TryReap() {
  for (HostPid thread : ThreadsOf(pid()).value_or(std::vector<HostPid>())) {
    if (thread != pid()) {
      (void)Reaped(thread, WNOHANG);
    }
  }
  if (unreaped_ && Reaped(pid(), WNOHANG)) {
    unreaped_.reset();
  }
  return !unreaped_;
}

Status Body::MapContents(const LocalFile& local_file, const VdsoClocks& clocks,
                         const Staged& staged) {
  AgentRunner runner(tracee_, site_->window(0));
  SSI_ASSIGN(auto now, ReadVmaRanges(pid()));
  // Unmap the code and stack inherited from init.
  const MemoryRun site{Raw(own_page_), site_->size()};
  const bool has_staging = !staging_.parts.empty();
  SSI_TRY(UnmapRanges(
      runner,
      RangesToUnmap(now, has_staging ? UniteRuns({site}, {staging_.Whole()})
                                     : std::vector{site})));
  SSI_ASSIGN(auto vdso, VdsoProxy::Place(runner, pid(), now, incoming_.image,
                                         site, clocks));
  vdso_.emplace(std::move(vdso));
  std::map<std::uint32_t, FileToMap> fds_by_id;
  auto number_of = [&](std::uint32_t id) -> Result<FileToMap> {
    if (auto known = fds_by_id.find(id); known != fds_by_id.end()) {
      return known->second;
    }
    SSI_ASSIGN(const UniqueFd* file, local_file(id));
    SSI_ASSIGN(int fd, TakeFile(runner, *file));
    // Map it shared if it was at home, so that mprotect refuses PROT_WRITE.
    const auto& files = incoming_.image.files;
    bool shared = std::any_of(files.begin(), files.end(), [id](auto& one) {
      return one.id == id && one.in_maps.shared;
    });
    return fds_by_id[id] = FileToMap{fd, shared};
  };
  SSI_TRY(
      MapAreas(runner, incoming_.image, incoming_.memory.contents, number_of));
  SSI_TRY(has_staging
              ? MoveStagedIntoPlace(runner, staging_, staged, incoming_.image)
              : Status());
  return LearnFiles();
}

Status Body::LearnFiles() {
  SSI_ASSIGN(auto now, ReadVmaRanges(pid()));
  for (const auto& area : incoming_.image.areas) {
    const auto& files = incoming_.image.files;
    const auto file = std::ranges::find(files, area.file, &MappedFile::id);
    if (file != files.end() && file->at_home) {
      shared_[area.vma.end] = {area.vma.start, area.file};
    } else if (area.file != 0) {
      SSI_TRY(LearnFileOf(FindVma(now, area.vma.start), area.file));
    }
  }
  return {};
}

Status Body::LearnFile(std::uint64_t address, std::uint32_t file) {
  const auto vma = VmaFinder().At(living(), address);
  return LearnFileOf(vma ? &*vma : nullptr, file);
}

Status Body::LearnFileOf(const Vma* vma, std::uint32_t file) {
  if (vma == nullptr || vma->inode == 0) {
    return Fail(ErrorCode::kProtocol, "file {} is not mapped", file);
  }
  files_[{vma->device_major, vma->device_minor, vma->inode,
          vma->kind == Vma::Kind::kShared}] = file;
  return {};
}

std::optional<std::uint32_t> Body::FileOf(const Vma& vma) const {
  const auto shared = shared_.upper_bound(vma.start);
  if (vma.kind == Vma::Kind::kShared && shared != shared_.end() &&
      shared->second.start <= vma.start) {
    return shared->second.file;
  }
  auto file = files_.find({vma.device_major, vma.device_minor, vma.inode,
                           vma.kind == Vma::Kind::kShared});
  return file == files_.end() ? std::nullopt : std::optional(file->second);
}

Status Body::DropPrivileges(CallRunner& runner) {
  struct {
    std::uint32_t version = 0x20080522;  // _LINUX_CAPABILITY_VERSION_3
    std::int32_t pid = 0;
    // Effective, permitted, inheritable; the first 32, then the others.
    std::array<std::uint32_t, 6> sets{};
  } capabilities;
  constexpr std::uint32_t kCheckpointRestore = 1U << (40 - 32);
  if (HasNamespaces(sandbox_)) {
    capabilities.sets[3] = capabilities.sets[4] = kCheckpointRestore;
  }
  CallBatch batch(runner);
  batch.Add("drop ambient capabilities", SYS_prctl,
            {PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0});
  SSI_ASSIGN(RemoteAddr at, batch.PlaceObject(capabilities));
  batch.Add("capset", SYS_capset, {Raw(at), Raw(at) + 8});
  batch.Add("no_new_privs", SYS_prctl, {PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0});
  return batch.Flush();
}

Status Body::InstallFilter(Sandbox& sandbox, InjectingRunner& runner,
                           std::span<const sock_filter> filter) {
  auto code = std::as_bytes(filter);
  std::vector<std::byte> placed(sizeof(sock_fprog) + code.size());
  std::uint64_t at = Raw(runner.space());
  sock_fprog program{};
  program.len = static_cast<unsigned short>(filter.size());
  program.filter = reinterpret_cast<sock_filter*>(at + sizeof program);
  std::memcpy(placed.data(), &program, sizeof program);
  std::memcpy(placed.data() + sizeof program, code.data(), code.size());
  SSI_TRY(runner.Put(0, placed));
  std::array<AgentCall, 1> calls{};
  // On all threads at once.
  constexpr std::uint64_t kFlags = SECCOMP_FILTER_FLAG_NEW_LISTENER |
                                   SECCOMP_FILTER_FLAG_TSYNC |
                                   SECCOMP_FILTER_FLAG_TSYNC_ESRCH;
  auto install = [&](std::uint64_t flags) -> Result<std::int64_t> {
    calls[0] = AgentCall{
        SYS_seccomp, {SECCOMP_SET_MODE_FILTER, kFlags | flags, at}, 0};
    SSI_TRY(runner.Run(calls));
    return calls[0].result;
  };
  std::int64_t made = -EINVAL;
  if (!IsFeatureDisabled("wait_killable") &&
      supervisor::IsSound(supervisor::KillableWaitHere())) {
    SSI_ASSIGN(made, install(SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV));
  }
  if (made == -EINVAL) {  // before Linux 5.19, or it could repeat a syscall
    wait_ = GuestThread::Wait::kTorn;
    SSI_ASSIGN(made, install(0));
  }
  if (made < 0) {
    return std::unexpected(
        WithCheckHint("guest_filter",
                      SystemError(static_cast<int>(-made), "seccomp filter")));
  }
  SSI_ASSIGN(UniqueFd listener, GiveFile(runner, static_cast<int>(made)));
  SSI_ASSIGN(auto held, sandbox.Hold(listener));
  filter_ = std::make_shared<const Filter>(Filter{std::move(listener), held});
  return {};
}

// Replaces the agent window with the scratch page. These syscalls come from the
// runtime's code page, so the filter stops each for the tracer.
Status Body::LeaveAgent(Injector& injector) {
  file_socket_.Reset();
  SSI_TRY(injector.MustCall("munmap of the window", SYS_munmap,
                            {Raw(site_->window(0).remote()), kWindowSize}));
  SSI_TRY(
      injector.MustCall("mmap of the runtime's page", SYS_mmap,
                        {Raw(scratch_page()), kPageSize, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE,
                         ~std::uint64_t{0}, 0}));
  site_.reset();
  return {};
}

Status Body::AdaptCodeToCpu() {
  ProcessImage& image = incoming_.image;
  const auto trap = CpuidTrap::For(image.home_cpu);
  // Patches miss generated code.
  const bool is_hidden = trap && !trap->NeedsPatches();
  if (!OverflowingRegisters(
           image.home_cpu, CpuHere(),
           is_hidden ? CpuidShows::kOrigin : CpuidShows::kTarget)
           .empty()) {
    SSI_TRY(NarrowSaveMasks(pid(), image));
  }
  if (ConfiguredCpus() > image.home_cpu_count) {
    SSI_TRY(BoundCpuNumbers(pid(), image));
  }
  if (trap && trap->NeedsPatches()) {
    CpuidPatches& patches = cpuid_patches_.emplace();
    for (const ImageArea& area : image.areas) {
      SSI_TRY(patches.Patch(pid(), area.vma));
    }
  }
  return {};
}

Status Body::PatchCpuidAt(std::uint64_t address) {
  if (!cpuid_patches_) {
    return {};
  }
  const auto vma = VmaFinder().At(living(), address);
  return vma ? cpuid_patches_->Patch(living(), *vma) : Status();
}

Status Body::Finish(Sandbox& sandbox, std::span<const sock_filter> filter) {
  {
    AgentRunner runner(tracee_, site_->window(0));
    SSI_TRY(FinishAreas(runner, incoming_.image, incoming_.memory.contents));
    SSI_TRY(AdaptCodeToCpu());
    SSI_TRY(RestoreStates(runner, incoming_.image, UnknownActions()));
    const ThreadImage& first = incoming_.image.threads[0];
    if (!first.exited) {
      AdaptRseq(pid(), first.rseq);
      CallBatch batch(runner);
      SSI_TRY(AddThreadStates(batch, first));
      SSI_TRY(batch.Flush());
    }
    SSI_TRY(DropPrivileges(runner));
    // Grow the fd table now: once there are threads, that takes milliseconds.
    std::array<AgentCall, 1> grow = {
        {{SYS_dup2, {kFileSocket, supervisor::kSharedPageFd}, 0}}};
    SSI_TRY(incoming_.image.threads.size() > 1 ? runner.Run(grow) : Status());
  }
  bool stop_pending = false;
  SSI_TRY(StopAgent(tracee_, stop_pending));
  SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
  SSI_ASSIGN(auto injector, Injector::Begin(tracee_, instruction));
  SSI_TRY(MakeThreads(injector));
  AgentWindow& window = site_->window(0);
  InjectingRunner runner(injector, pid(), window.remote_data(),
                         window.data().size());
  SSI_TRY(InstallFilter(sandbox, runner, filter));
  SSI_TRY(PlaceSharedFiles(runner));  // also closes the listener
  SSI_TRY(LeaveAgent(injector));
  (void)injector.KeepBlocked();
  if (incoming_.image.threads[0].exited) {
    SSI_TRY(ExitLeader());
  }
  return SetThreads();
}

// Runs before GO, so that state which the kernel rejects is found while the
// migration can still be aborted. Afterwards the threads only need continuing.
Status Body::SetThreads() {
  SSI_TRY(fault::Try("guest.registers"));
  for (const auto& thread : incoming_.image.threads) {
    if (!thread.exited) {
      Tracee tracee(*Find(thread.tid));
      SSI_TRY(RestoreThread(tracee, thread));
      // Only root can go below the supervisor's own nice value.
      (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(Raw(tracee.pid())),
                          thread.nice);
      SSI_TRY(vdso_->Enter(tracee));
    }
  }
  incoming_ = {};
  return {};
}

Result<RemoteAddr> Body::OwnSyscall() const {
  // The program may have unmapped or replaced the runtime's code page, which
  // then must not be executed.
  auto expected = AgentCode();
  std::vector<std::byte> found(expected.size());
  auto status = ReadMemory(living(), own_page_, found);
  if (!status || !std::equal(found.begin(), found.end(), expected.begin())) {
    return Fail(ErrorCode::kProtocol,
                "the program has changed the runtime's page at {:#x}",
                Raw(own_page_));
  }
  return own_page_ + SyscallOffset();
}

Result<DirtyPageTracker> Body::Track(const Tracee& tracee) {
  SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
  SSI_ASSIGN(auto injector, Injector::Begin(tracee, instruction));
  auto tracker = DirtyPageTracker::Begin(injector, pid());
  SSI_TRY(injector.End());
  return tracker;
}

Result<std::int64_t> Body::Inject(const Tracee& tracee, std::uint64_t nr,
                                  const CallArgs& args,
                                  std::span<const std::byte> in,
                                  std::span<std::byte> out) {
  SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
  if (!in.empty()) {
    SSI_TRY(WriteMemory(living(), scratch_page(), in));
  }
  SSI_ASSIGN(auto injector, Injector::Begin(tracee, instruction));
  auto result = injector.Call(nr, args);
  if (!result) {
    return result;
  }
  SSI_TRY(injector.End());
  if (!out.empty()) {
    SSI_TRY(ReadMemory(living(), scratch_page(), out));
  }
  return result;
}

}  // namespace ssi
