#include "tasks/relay/private_directories.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include <fmt/ranges.h>

#include "base/environment.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/node_entries.h"
#include "checkpoint/files/task_files.h"
#include "checkpoint/restart/job_directory.h"
#include "checkpoint/space/graft.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

constexpr const char* kSharedMemory = "/dev/shm";

struct RealDirectories {
  std::set<std::string> required;  // may not exist yet
  // These do not keep all of /tmp from being private.
  std::set<std::string> optional;

  auto operator<=>(const RealDirectories&) const = default;
};

// Adds an existing directory both with and without its symbolic links.
void AddBothPaths(const std::string& path, std::set<std::string>& paths) {
  std::error_code error;
  if (path.starts_with('/') && std::filesystem::is_directory(path, error)) {
    paths.insert(std::filesystem::canonical(path, error));
    paths.insert(
        std::filesystem::path(path + "/").lexically_normal().parent_path());
  }
}

checkpoint::TaskState PlanAround(const RealDirectories& wanted) {
  std::set<std::string> real;
  for (const std::string& path : wanted.required) {
    AddBothPaths(checkpoint::ExistingPartOf(path), real);
  }
  checkpoint::TaskState plan;
  for (const char* usual : {"/tmp", "/var/tmp", kSharedMemory}) {
    std::error_code missing;
    const std::string path = std::filesystem::canonical(usual, missing);
    if (!missing && !real.contains(path) && !IsPrivatePath(plan, path)) {
      plan.add_private_directories(path);
    }
  }
  for (const std::string& path : wanted.optional) {
    AddBothPaths(path, real);
  }
  for (const std::string& path : real) {  // parents first
    if (IsPrivatePath(plan, path) &&
        !std::ranges::contains(plan.private_directories(), path)) {
      plan.add_real_directories(path);
    }
  }
  if (IsPrivatePath(plan, kNodeRuntime)) {
    plan.add_real_directories(kNodeRuntime);
  }
  return plan;
}

std::string PrepareStorageParent() {
  std::string parent = JobDirectory::Parent();
  if (::access(parent.c_str(), W_OK) != 0 ||
      checkpoint::IsOnNetworkFileSystem(parent)) {
    parent = "/tmp";
  }
  parent += fmt::format("/ssi-tasks-{}", ::geteuid());
  // The locks of other machines may be invisible.
  if (!checkpoint::IsOnNetworkFileSystem(parent)) {
    checkpoint::ScratchDirectory::RemoveStaleIn(parent);
  }
  return parent;
}

Status OpenDirectoryAs(const std::string& path, int number) {
  SSI_ASSIGN(UniqueFd directory, Open(path, O_PATH | O_DIRECTORY));
  if (directory.get() == number) {
    (void)directory.Release();
  } else if (::dup3(directory.get(), number, O_CLOEXEC) < 0) {
    return FailErrno(errno, "open {}", path);
  }
  return {};
}

Status BindDirectory(const std::string& source, const std::string& target) {
  return ::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC,
                 nullptr) == 0
             ? Status()
             : FailErrno(errno, "mount the task's {}", target);
}

// Beside the storage, since checkpoints save all that is in it.
std::string MountPointList(const std::string& storage) {
  return storage + ".mounts";
}

// The parent of a scratch directory usually belongs to root.
Status MountAtNewPath(const std::string& source, const std::string& path) {
  if (checkpoint::ExistingPartOf(path) == "/") {
    return Fail(ErrorCode::kUnsupported,
                "this node has no place for its scratch directory {}", path);
  }
  if (MakeMissingDirectories(path)) {
    const auto own =
        std::filesystem::path(TargetOf(kPrivateStorage)).filename();
    std::ofstream(MountPointList(kPrivateStorage / (".." / own)), std::ios::app)
        << path << '\0';
    return BindDirectory(source, path);
  }
  const std::string staging = source + ".staging";
  SSI_TRY(MakeMissingDirectories(staging));
  Status grafted = checkpoint::MountGraft({path, source, staging, {}});
  ::rmdir(staging.c_str());
  return grafted;
}

Status MountPrivate(const std::string& path, const std::string& memory) {
  const std::string source = PrivateStorage{kPrivateStorage, ""}.PathOf(path);
  const bool is_tmpfs = path == kSharedMemory && memory.empty();
  if (::mkdir(source.c_str(), 0700) != 0 ||
      (is_tmpfs && ::mount("tmpfs", source.c_str(), "tmpfs",
                           MS_NOSUID | MS_NODEV, nullptr) != 0)) {
    return FailErrno(errno, "create the task's {}", path);
  }
  if (path == kSharedMemory && !is_tmpfs) {
    SSI_TRY(BindDirectory(memory, source));
  }
  ::chmod(source.c_str(), 01777);
  return ::access(path.c_str(), F_OK) == 0 ? BindDirectory(source, path)
                                           : MountAtNewPath(source, path);
}

}  // namespace

std::string PrivateStorage::PathOf(const std::string& directory) const {
  std::string name = directory.substr(1);
  std::ranges::replace(name, '/', '-');
  return directory == kSharedMemory && !memory.empty() ? memory
                                                       : disk + "/" + name;
}

std::uint64_t SizeOfPrivateStorage(const std::string& storage) {
  namespace fs = std::filesystem;
  int files_left = 1000;
  std::uint64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator
           at(storage, fs::directory_options::skip_permission_denied, error),
       end;
       !error && at != end && files_left > 0;
       at.increment(error), --files_left) {
    struct stat info{};
    if (::lstat(at->path().c_str(), &info) == 0 && S_ISREG(info.st_mode)) {
      bytes += static_cast<std::uint64_t>(info.st_blocks) * S_BLKSIZE;
    }
  }
  return bytes;
}

Result<checkpoint::ScratchDirectory> MakePrivateStorage(
    const std::string& parent) {
  static const std::string usual = PrepareStorageParent();
  // Hidden from the `rm *` of tasks that use the node's scratch as it is.
  return checkpoint::ScratchDirectory::MakeIn(
      parent.empty() ? usual
                     : fmt::format("{}/.ssi-tasks-{}", parent, ::geteuid()));
}

Result<OwnedStorage> OwnedStorage::Make(const TaskRelay::Spec& spec) {
  OwnedStorage storage;
  SSI_ASSIGN(auto on_disk, MakePrivateStorage(spec.storage));
  storage.disk.emplace(std::move(on_disk));
  if (spec.uses_node_directories && ::access(kSharedMemory, W_OK | X_OK) == 0) {
    SSI_ASSIGN(auto in_memory, checkpoint::ScratchDirectory::Make());
    storage.memory.emplace(std::move(in_memory));
  }
  return storage;
}

PrivateStorage OwnedStorage::Paths() const {
  return {disk ? disk->path() : "", memory ? memory->path() : ""};
}

void RemoveMountPoints(const std::string& storage) {
  std::ifstream list(MountPointList(storage));
  for (std::string path; std::getline(list, path, '\0');) {
    ::rmdir(path.c_str());
  }
  if (list.is_open()) {
    ::unlink(MountPointList(storage).c_str());
  }
}

Result<checkpoint::TaskState> PlanToResume(checkpoint::TaskState plan,
                                           const checkpoint::TaskState& saved) {
  const auto& usual = plan.private_directories();
  if (std::ranges::mismatch(usual, saved.private_directories()).in1 !=
      usual.end()) {
    return Fail(ErrorCode::kUnsupported,
                "its temporary directories ({}) have other paths here",
                fmt::join(saved.private_directories(), ", "));
  }
  *plan.mutable_private_directories() = saved.private_directories();
  *plan.mutable_own_paths() = saved.own_paths();
  plan.set_port(saved.port() != 0 ? saved.port() : plan.port());
  *plan.mutable_local_files() = saved.local_files();
  *plan.mutable_locked_files() = saved.locked_files();
  // A task whose run time is unknown is not taken for one that has just begun.
  plan.set_run_time(saved.run_time() != 0
                        ? saved.run_time()
                        : Nanos(std::chrono::hours(1)).count());
  return plan;
}

checkpoint::TaskState PlanDirectories(const TaskRelay::Spec& spec,
                                      const std::string& working_directory,
                                      const std::string& criu) {
  RealDirectories wanted{
      {working_directory, DirectoryOf(spec.checkpoints.directory),
       spec.programs, DirectoryOf(criu)},
      {ValueIn(spec.environment, "HOME"), ValueIn(spec.environment, "PWD")}};
  wanted.required.insert(spec.real_directories.begin(),
                         spec.real_directories.end());
  if (spec.command.front().starts_with('/')) {
    wanted.optional.insert(DirectoryOf(spec.command.front()));
  }
  std::istringstream search_path(ValueIn(spec.environment, "PATH"));
  for (std::string path; std::getline(search_path, path, ':');) {
    wanted.optional.insert(path);
  }
  static std::pair<RealDirectories, checkpoint::TaskState> last;
  if (last.first != wanted) {
    last = {wanted, PlanAround(wanted)};
  }
  last.second.set_port(spec.port);
  return last.second;
}

std::string MissingNodeEntry(const TaskRelay::Spec& spec,
                             const checkpoint::Manifest& manifest) {
  std::set<std::string> used = spec.named_paths;
  for (const checkpoint::KeptProgram& file : manifest.programs()) {
    used.insert(file.path());
  }
  for (const checkpoint::OpenPath& open : manifest.open_paths()) {
    used.insert(open.path());
  }
  for (const std::string& entry : manifest.task().real_directories()) {
    const auto is_inside = [&entry](const std::string& path) {
      return IsInOrBelow(path, entry);
    };
    if (spec.uses_node_directories && std::ranges::any_of(used, is_inside) &&
        !checkpoint::IsNameOfRuntimeFile(entry.substr(entry.rfind('/') + 1)) &&
        !StatFile(entry)) {
      return entry;
    }
  }
  return "";
}

Status OpenHiddenDirectories(const std::string& storage) {
  SSI_TRY(OpenDirectoryAs(storage, kPrivateStorageFd));
  return OpenDirectoryAs(kSharedMemory, kNodeMemoryFd)
             ? Status()
             : OpenDirectoryAs(DirectoryOf(storage), kNodeMemoryFd);
}

Status MountDirectories(const checkpoint::TaskState& plan,
                        const PrivateStorage& storage) {
  std::map<std::string, UniqueFd> real;
  for (const std::string& path : plan.real_directories()) {
    if (path != kNodeRuntime) {
      SSI_ASSIGN(real[path], Open(path, O_PATH | O_DIRECTORY));
    } else if (auto runtime = Open(DirectoryOf(ControlSocketPath()),
                                   O_PATH | O_DIRECTORY)) {
      real[path] = *std::move(runtime);
    }
  }
  for (const std::string& path : plan.private_directories()) {
    SSI_TRY(MountPrivate(path, storage.memory));
    for (const auto& [below, directory] : real) {
      if (IsInOrBelow(below, path)) {
        SSI_TRY(MakeMissingDirectories(below));
        SSI_TRY(BindDirectory(fmt::format("/proc/1/fd/{}", directory.get()),
                              below));
      }
    }
  }
  return {};
}

}  // namespace ssi
