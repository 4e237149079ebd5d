#include "checkpoint/checkpoint.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iterator>
#include <memory>
#include <numeric>
#include <set>

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/expired_timers.h"
#include "checkpoint/criu/orphans.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/keep_inputs.h"
#include "checkpoint/files/saved_permissions.h"
#include "checkpoint/files/silly_name.h"
#include "checkpoint/files/suspended_leases.h"
#include "checkpoint/machine.h"
#include "checkpoint/memory/conversions.h"
#include "checkpoint/memory/outside_sharers.h"
#include "checkpoint/memory/queued_files.h"
#include "checkpoint/memory/rss_limit.h"
#include "checkpoint/memory/seals.h"
#include "checkpoint/objects/directory_listings.h"
#include "checkpoint/objects/kernel_objects.h"
#include "checkpoint/objects/pipes.h"
#include "checkpoint/objects/shared_segments.h"
#include "checkpoint/objects/system_v.h"
#include "checkpoint/objects/timer_fds.h"
#include "checkpoint/obstacles.h"
#include "checkpoint/processes/cpu_use.h"
#include "checkpoint/processes/parked_threads.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/resource_limits.h"
#include "checkpoint/processes/start_times.h"
#include "checkpoint/processes/stop_notices.h"
#include "checkpoint/processes/timed_waits.h"
#include "checkpoint/sockets/tcp_save.h"
#include "checkpoint/space/containers.h"
#include "checkpoint/streams/pty_buffers.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/threads.h"
#include "process/tracing/shared_tracer.h"

namespace ssi::checkpoint {

namespace {

// Copies executables and libraries into the store. Privately mapped data files
// are treated the same way.
Status KeepProgramsOf(const std::vector<ProcessFacts>& job, Store& store,
                      Manifest& manifest) {
  std::set<std::string> paths;
  for (const auto& process : job) {
    for (const auto& area : process.areas) {
      if (area.kind == Vma::Kind::kFile && !area.Deleted() &&
          !IsSillyName(area.name.c_str())) {
        paths.insert(area.name);
      }
    }
  }
  for (const auto& path : paths) {
    SSI_ASSIGN(*manifest.add_programs(), store.programs().Keep(path, path));
  }
  return {};
}

std::vector<HostPid> PidsOf(const std::vector<ProcessFacts>& job) {
  std::vector<HostPid> pids;
  std::transform(job.begin(), job.end(), std::back_inserter(pids),
                 [](const auto& process) { return process.pid; });
  return pids;
}

// Reads full process details only if a mapping of a deleted file exists, since
// only those need conversion. Reading VMA flags costs a walk of all memory.
Result<std::vector<ProcessFacts>> ReadStoppedJob(
    const std::vector<HostPid>& processes) {
  std::vector<ProcessFacts> job;
  for (HostPid pid : processes) {
    auto areas = ReadVmaRanges(LivingThread(pid));
    if (!areas ||
        std::any_of(areas->begin(), areas->end(),
                    [](const auto& area) { return area.Deleted(); })) {
      return ReadJobFacts(processes);
    }
    if (!areas->empty()) {  // otherwise a zombie
      ProcessFacts& facts = job.emplace_back();
      facts.pid = pid;
      facts.areas = *std::move(areas);
    }
  }
  return job.empty() ? ReadJobFacts(processes) : job;
}

// Below this size, CRIU writes all pages faster than fork snapshots are taken.
constexpr std::uint64_t kMinSnapshotBytes = std::uint64_t{16} << 20;

std::uint64_t MemoryOf(const std::vector<ProcessFacts>& job) {
  return std::accumulate(job.begin(), job.end(), std::uint64_t{0},
                         [](std::uint64_t sum, const auto& process) {
                           return sum + PrivateMemoryOf(process.pid);
                         });
}

std::vector<std::string> ExternalKeys(const Manifest& manifest) {
  std::vector<std::string> keys = ExternalSocketKeys(manifest.objects());
  for (const auto& stream : manifest.streams()) {
    if (IsFromOutside(stream)) {
      keys.push_back(stream.key());
    }
  }
  return keys;
}

// CRIU must be the tracer, and cannot save seccomp filters. It need not know of
// ssi's own, which a restored job gets anew.
Status RunCriu(const std::vector<ProcessFacts>& job, PreparedDump& dump) {
  SharedTracer* tracer = SharedTracer::Current();
  for (const ProcessFacts& process : job) {
    if (tracer != nullptr ? tracer->HasOwnFilter(process.pid)
                          : HasAddedFilter(process.pid)) {
      return Fail(
          ErrorCode::kUnsupported,
          "process {} ({}) has a seccomp filter, which criu cannot save",
          Raw(process.pid), ReadThreadName(process.pid).value_or("?"));
    }
  }
  dump.HideFilters();
  const std::vector<HostPid> processes = PidsOf(job);
  if (tracer == nullptr) {
    return dump.Dump(processes);
  }
  return DumpParked(*tracer, processes, dump.images(),
                    [&] { return dump.Dump(processes); });
}

// Returns nullopt if CRIU has written all pages.
Result<std::optional<SnapshotPages>> Dump(const std::vector<ProcessFacts>& job,
                                          PreparedDump& dump) {
  std::optional<SnapshotPages> pages;
  if (MemoryOf(job) >= kMinSnapshotBytes && !IsSummedRssLimited()) {
    if (auto begun = SnapshotPages::Begin(PidsOf(job), dump)) {
      pages.emplace(*std::move(begun));
    } else {
      spdlog::debug("criu writes all memory itself: {}", begun.error().message);
    }
  }
  SSI_TRY(RunCriu(job, dump));
  return pages;
}

// Dumps with the large mappings hidden from CRIU; `sender` transfers them.
Status DumpWithSender(const std::vector<ProcessFacts>& job, PreparedDump& dump,
                      memory::PreCopySender& sender) {
  for (const ProcessFacts& process : job) {
    SSI_ASSIGN(const auto areas, sender.Settle(process.pid));
    dump.Hide(process.pid, areas);
  }
  return RunCriu(job, dump);
}

// Returns the newest manifest, or an empty one if it is missing or unreadable.
Manifest NewestManifest(const Store& store) {
  auto numbers = store.Numbers();
  return numbers && !numbers->empty()
             ? store.Read(numbers->back()).value_or(Manifest())
             : Manifest();
}

// The job can resume afterwards, whether or not the dump succeeds.
Result<std::optional<SnapshotPages>> SaveMemory(
    const std::vector<ProcessFacts>& job, PreparedDump& dump,
    memory::PreCopySender* sender, Manifest& manifest) {
  auto dump_it = [&]() -> Result<std::optional<SnapshotPages>> {
    if (sender == nullptr) {
      return Dump(job, dump);
    }
    SSI_TRY(DumpWithSender(job, dump, *sender));
    return std::nullopt;
  };
  ConversionPlan plan = PlanConversions(job);
  manifest.mutable_repairs()->Assign(plan.repairs.begin(), plan.repairs.end());
  SavePtyBuffers(PidsOf(job), manifest);
  auto converted = Convert(plan);
  auto dumped = converted ? dump_it() : std::unexpected(converted.error());
  auto repaired = MakeRepairs(manifest.repairs());
  auto given = RestorePtyBuffers(manifest);
  if (dumped) {
    SSI_TRY(repaired);
    SSI_TRY(given);
    RecountTimerFdTicks(*manifest.mutable_objects());
    // The job's clocks continue from before the dump, and no timer may be
    // early.
    const Nanos saved(static_cast<std::int64_t>(manifest.clocks().monotonic()));
    SSI_TRY(RearmExpiredTimers(dump.images(), PidsOf(job),
                               SystemClock().Monotonic() - saved));
  }
  return dumped;
}

Result<std::optional<SnapshotPages>> SaveProcesses(
    Store& store, BegunCheckpoint& begun, const std::vector<HostPid>& tree,
    const FilesToSave& files, Manifest& about) {
  auto& [draft, dump, sender, check, idle] = begun;
  const SystemClock clock;
  // `job` omits zombies, which have a pid and nothing else.
  SSI_ASSIGN(auto job, ReadStoppedJob(tree));
  const std::vector<HostPid> processes = PidsOf(job);
  FindOpenTwice(processes, about);
  about.set_taken_at(static_cast<std::uint64_t>(clock.Real().count()));
  about.mutable_clocks()->set_monotonic(
      static_cast<std::uint64_t>(clock.Monotonic().count()));
  about.mutable_clocks()->set_boottime(
      static_cast<std::uint64_t>(clock.Boot().count()));
  for (HostPid pid : tree) {
    SSI_ASSIGN(auto threads, ThreadsOf(pid));
    for (HostPid thread : threads) {
      about.add_numbers(Raw(thread));
    }
  }
  about.set_job_started_at(files.job_started_at);
  DescribeMachine(about);
  SaveLimits(processes, about);
  SaveCpuUse(processes, about);
  SSI_TRY(KeepProgramsOf(job, store, about));
  const ConversionPlan conversions = PlanConversions(job);
  SSI_TRY(CheckNoSealPrevents(conversions, job));
  // Twice, since an outside process may receive or send an fd meanwhile.
  SSI_TRY(CheckNoMappedFileIsQueued(job));
  SSI_TRY(CheckNoOutsideSharers(conversions));
  SSI_TRY(CheckNoMappedFileIsQueued(job));
  SSI_TRY(RemapByPath(conversions.renamed));
  const SuspendedLeases leases(processes);
  *about.mutable_leases() = leases.all();
  SSI_TRY(SaveFiles(files, processes, draft, about));
  if (files.include_open_files) {
    SSI_TRY(KeepInputs(job, store.programs(), about));
    SavePermissions(about);
  }
  SSI_TRY(SaveListings(processes, dump->images()));
  SSI_TRY(SaveConnections(processes, idle, dump->images(), about));
  return SaveMemory(job, *dump, sender, about);
}

Result<std::optional<SnapshotPages>> SaveStoppedJob(
    Store& store, BegunCheckpoint& begun, const std::vector<HostPid>& tree,
    const FilesToSave& files, Manifest& about) {
  SSI_TRY(begun.check ? begun.check(about) : Status());
  SaveStartTimes(tree, about);
  ReplaceStopNotices(tree);
  SaveOrphans(tree, about);
  SSI_TRY(SaveContainers(tree, about));
  SSI_TRY(SaveKernelObjects(tree, about));
  SSI_TRY(begun.dump->JobIsStopped(ExternalKeys(about)));
  HeldSegments segments;
  const Status detached = segments.Detach(tree, begun.dump->images(), about);
  auto pages = detached ? SaveProcesses(store, begun, tree, files, about)
                        : std::unexpected(detached.error());
  SSI_TRY(AttachSegments(about));
  return pages;
}

// Ensures that the job's writes reach the disk before the checkpoint does.
Status SyncFileSystemsOf(const TakenCheckpoint& taken) {
  std::set<dev_t> synced;
  for (const std::string& directory : taken.written_directories) {
    struct stat info{};
    const auto fd = Open(ExistingPartOf(directory), O_RDONLY | O_DIRECTORY);
    if (fd && ::fstat(fd->get(), &info) == 0 &&
        synced.insert(info.st_dev).second && ::syncfs(fd->get()) != 0) {
      return FailErrno(errno, "sync {}", directory);
    }
  }
  for (const auto& file : taken.manifest.files()) {
    struct stat info{};
    if (file.copy() == JobFile::NONE ||
        ::stat(file.path().c_str(), &info) != 0 ||
        !synced.insert(info.st_dev).second) {
      continue;
    }
    // Open the file itself only if its directory cannot be opened: the job may
    // hold a lease on it.
    const auto directory = std::filesystem::path(file.path()).parent_path();
    auto fd = Open(directory, O_RDONLY | O_DIRECTORY);
    if (!fd) {
      fd = Open(file.path(), O_RDONLY | O_NONBLOCK);
    }
    if (!fd) {
      return std::unexpected(fd.error());
    }
    if (::syncfs(fd->get()) != 0) {
      return FailErrno(errno, "sync {}", file.path());
    }
  }
  return {};
}

// Writes the pages first: the fork snapshots use extra memory until then.
Status Write(Store& store, TakenCheckpoint taken, PageCost* cost) {
  SSI_TRY(WriteSnapshots(taken));
  SSI_TRY(taken.draft.MoveImagesToPages());
  BackUpAndHash(store.programs(), taken.manifest);
  SSI_TRY(store.programs().Settle());
  SSI_TRY(SyncFileSystemsOf(taken));
  SSI_TRY(taken.draft.Finish(std::move(taken.manifest)));
  store.BuildOn(taken.draft.target());
  if (cost != nullptr) {
    *cost = taken.draft.pages().cost();
  }
  return {};
}

Status ExplainFullDisk(const Status& written) {
  return !written && written.error().sys_errno == ENOSPC
             ? Fail(ErrorCode::kSystem, "the checkpoint disk is full ({})",
                    written.error().message)
             : written;
}

}  // namespace

Status CheckForObstacles(HostPid root, const Settings& settings) {
  SSI_TRY(AwaitStartingContainers(root));
  std::vector<HostPid> processes = TreeBelow(root);
  SSI_ASSIGN(auto obstacles,
             FindObstacles(processes, ::getpid(), settings.reconnects()));
  // Retry: an fd passed between processes may briefly belong to neither.
  constexpr int kLooks = 3;
  for (int i = 1; i < kLooks && !obstacles.empty(); ++i) {
    processes = TreeBelow(root);
    SSI_ASSIGN(obstacles,
               FindObstacles(processes, ::getpid(), settings.reconnects()));
  }
  if (!obstacles.empty()) {
    return Fail(ErrorCode::kUnsupported, "{}", fmt::join(obstacles, "\n"));
  }
  return CheckUsesNoSystemV(processes);
}

Status PrepareCheckpoint(Store& store, HostPid root, Manifest& about) {
  SSI_TRY(CheckForObstacles(root, about.settings()));
  SSI_ASSIGN(auto job, ReadJobFacts(TreeBelow(root)));
  SSI_TRY(KeepProgramsOf(job, store, about));
  return store.programs().Settle();
}

Result<BegunCheckpoint> BeginCheckpoint(const Store& store, CriuLauncher& place,
                                        HostPid root) {
  SSI_ASSIGN(Draft draft, store.Begin());
  Manifest now;
  SaveStreams(root, {}, now);
  SSI_ASSIGN(std::string images, draft.Subdirectory(kImagesName));
  SSI_ASSIGN(auto dump, PreparedDump::Begin(place, root, std::move(images),
                                            ExternalKeys(now)));
  return BegunCheckpoint{std::move(draft), std::move(dump), nullptr};
}

Result<TakenCheckpoint> TakeCheckpoint(Store& store, CriuLauncher& place,
                                       HostPid root, const FilesToSave& files,
                                       const StoppedStreams& streams,
                                       Manifest about) {
  SSI_ASSIGN(auto begun, BeginCheckpoint(store, place, root));
  return TakeCheckpoint(store, std::move(begun), root, files, streams,
                        std::move(about));
}

Result<TakenCheckpoint> TakeCheckpoint(Store& store, BegunCheckpoint begun,
                                       HostPid root, const FilesToSave& files,
                                       const StoppedStreams& streams,
                                       Manifest about) {
  SaveStreams(root, streams, about);
  const std::vector<HostPid> tree = TreeBelow(root);
  SystemClock clock;
  // Must precede any ptrace attach, which would count as an additional sleep.
  SSI_TRY(FindWaits(tree, NewestManifest(store), clock.Monotonic(), about));
  const std::string& pipe = streams.streams.shared_pipe;
  auto pages = pipe.empty() ? SaveStoppedJob(store, begun, tree, files, about)
                            : RefuseSharedPipe(pipe);
  // After a refusal too, or the job would see its waits interrupted.
  const Status renewed = RenewWaits(about, clock.Monotonic());
  if (!pages) {
    return std::unexpected(pages.error());
  }
  SSI_TRY(renewed);
  return TakenCheckpoint{std::move(begun.draft), std::move(about),
                         *std::move(pages)};
}

Status WriteSnapshots(TakenCheckpoint& taken) {
  auto pages = std::exchange(taken.pages, std::nullopt);
  return pages ? ExplainFullDisk(pages->Write(taken.draft.pages())) : Status();
}

Status FinishCheckpoint(Store& store, TakenCheckpoint taken, unsigned keep,
                        PageCost* cost) {
  SSI_TRY(ExplainFullDisk(Write(store, std::move(taken), cost)));
  return store.Prune(keep);
}

Status FinishImage(Store& store, TakenCheckpoint taken) {
  SSI_CHECK(!taken.pages);
  SSI_TRY(store.programs().Settle());
  return taken.draft.Finish(std::move(taken.manifest));
}

}  // namespace ssi::checkpoint
