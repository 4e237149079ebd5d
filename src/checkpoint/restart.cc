#include "checkpoint/restart.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/clock.h"
#include "base/fd_reserve.h"
#include "checkpoint/criu/adapt_images.h"
#include "checkpoint/criu/ghost_files.h"
#include "checkpoint/criu/orphans.h"
#include "checkpoint/criu/prepared_restore.h"
#include "checkpoint/criu/record_locks.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/files/suspended_leases.h"
#include "checkpoint/machine.h"
#include "checkpoint/memory/conversions.h"
#include "checkpoint/memory/memory_refill.h"
#include "checkpoint/objects/directory_listings.h"
#include "checkpoint/objects/kernel_objects.h"
#include "checkpoint/objects/pipes.h"
#include "checkpoint/objects/shared_segments.h"
#include "checkpoint/processes/cpu_use.h"
#include "checkpoint/processes/resource_limits.h"
#include "checkpoint/processes/start_times.h"
#include "checkpoint/processes/timed_waits.h"
#include "checkpoint/sockets/lost_connections.h"
#include "checkpoint/sockets/tcp_listeners.h"
#include "checkpoint/sockets/tcp_restore.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/packing.h"
#include "checkpoint/streams/pty_buffers.h"

namespace ssi::checkpoint {

namespace {

// A temporary directory with the decompressed images, for CRIU to read.
// MemoryRefill adds the paged ones.
class UnpackedImages {
 public:
  static Result<UnpackedImages> Make(const Store& store, unsigned number,
                                     const Manifest& manifest) {
    // A task's temporary directory is local, which spares the file server.
    const std::string& parent = manifest.has_task()
                                    ? manifest.temporary_directory()
                                    : store.directory();
    UnpackedImages images(TemporaryPath(parent, number, "images"));
    SSI_TRY(RemoveDirectory(images.directory_));
    if (::mkdir(images.directory_.c_str(), 0700) != 0) {
      return FailErrno(errno, "create {}", images.directory_);
    }
    const std::string start = fmt::format("{}/", kImagesName);
    for (const auto& file : manifest.stored()) {
      if (file.path().starts_with(start) &&
          file.packing() != StoredFile::PAGED) {
        SSI_TRY(
            Unpack(store.PathOf(number), file,
                   images.directory_ + "/" + file.path().substr(start.size())));
      }
    }
    return images;
  }
  ~UnpackedImages() {
    if (!directory_.empty()) {
      (void)RemoveDirectory(directory_);
    }
  }
  UnpackedImages(UnpackedImages&& other) noexcept
      : directory_(std::exchange(other.directory_, {})) {}
  UnpackedImages& operator=(UnpackedImages&&) = delete;
  UnpackedImages(const UnpackedImages&) = delete;
  UnpackedImages& operator=(const UnpackedImages&) = delete;

  [[nodiscard]] const std::string& directory() const { return directory_; }

 private:
  explicit UnpackedImages(std::string directory)
      : directory_(std::move(directory)) {}
  std::string directory_;
};

// Saves CRIU's log for debugging, since the image directory is about to be
// removed. Returns a suffix for the error message.
std::string KeepLog(const std::string& images, const Store& store) {
  const std::string kept = store.directory() + "/ssi-restart.log";
  ::unlink(kept.c_str());
  return CopyFile(images + "/restore.log", kept)
             ? fmt::format("; criu's log is {}", kept)
             : "";
}

// Differs between jobs, and between copies of one job's checkpoints.
std::string OwnerOfGhosts(const Store& store, const Manifest& manifest) {
  std::error_code error;
  return fmt::format(
      "{} {}", manifest.job_started_at(),
      std::filesystem::canonical(store.directory(), error).native());
}

}  // namespace

Result<std::vector<std::string>> CheckRestart(const Store& store,
                                              unsigned number,
                                              const Manifest& manifest) {
  SSI_TRY(store.CheckFiles(number, manifest));
  Manifest here;
  DescribeMachine(here);
  // A restarted job has the supplementary groups of whoever restarts it.
  *here.mutable_user()->mutable_groups() = manifest.user().groups();
  std::vector<std::string> reasons = WhyNotHere(manifest, here);
  std::ranges::copy(UnmetLimits(manifest), std::back_inserter(reasons));
  return reasons;
}

Result<HostPid> RestoreJob(Store& store, unsigned number,
                           const Manifest& manifest, CriuLauncher& place,
                           const std::vector<InheritedStream>& streams,
                           CriuLog log) {
  // CRIU inherits the limit, and the job may have raised its own.
  RaiseFileLimit();
  SSI_TRY(CheckListeners(manifest));
  SSI_TRY(CheckNamedPipesAreUnused(manifest.objects()));
  const auto substitutes = SubstitutePrograms(store, manifest);
  SSI_ASSIGN(auto images, UnpackedImages::Make(store, number, manifest));
  SSI_ASSIGN(auto pages, PageReader::Open(store.PathOf(number), manifest));
  MemoryRefill memory(std::move(pages));
  SSI_TRY(memory.Prepare(images.directory()));
  SSI_ASSIGN(const GhostDirectories ghosts,
             PlaceGhosts(images.directory(), OwnerOfGhosts(store, manifest)));
  SSI_TRY(AdaptImages(images.directory(), manifest, substitutes));
  SSI_ASSIGN(const auto zombie,
             AddParentOfOrphans(images.directory(), manifest));
  std::vector<pid_t> taken(manifest.numbers().begin(),
                           manifest.numbers().end());
  if (zombie) {
    taken.push_back(Raw(*zombie));
  }
  Manifest with_new_addresses = manifest;
  ReservedPorts ports;
  SSI_TRY(ports.Reserve(with_new_addresses, images.directory()));
  HeldSegments segments;
  SSI_TRY(segments.Recreate(manifest, images.directory()));
  SSI_ASSIGN(const auto high_exits, FindHighExitStatuses(images.directory()));
  SSI_ASSIGN(auto criu, PreparedRestore::Begin(place, streams, taken,
                                               high_exits, &memory));
  auto root = criu->Restore(images.directory());
  ports.Release();
  RemoveGhostDirectories(ghosts);
  if (!root) {
    return Fail(
        root.error().code, "{}{}", root.error().message,
        log == CriuLog::kDiscard ? "" : KeepLog(images.directory(), store));
  }
  SSI_TRY(zombie ? ReapParentOfOrphans(*root, *zombie) : Status());
  SSI_TRY(AttachSegments(manifest));
  SSI_TRY(RestoreConnections(with_new_addresses, images.directory()));
  SSI_TRY(LostConnections::OfJob().Load(manifest));
  RestoreCpuAffinity(manifest);
  RestoreCpuUse(manifest);
  RestoreStartTimes(manifest);
  SSI_TRY(RestoreListings(manifest, images.directory()));
  SSI_TRY(RestoreKernelObjects(*root, manifest.objects()));
  SSI_TRY(RestoreLimits(manifest));
  SSI_TRY(MakeRepairs(manifest.repairs()));
  SSI_TRY(RestorePtyBuffers(manifest));
  SSI_TRY(RetakeRecordLocks(images.directory()));
  ReacquireLeases(manifest.leases());
  SSI_TRY(RenewWaits(manifest, SystemClock().Monotonic()));
  return root;
}

}  // namespace ssi::checkpoint
