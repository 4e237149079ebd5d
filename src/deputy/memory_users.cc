#include "deputy/memory_users.h"

#include <fcntl.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "process/proc_numbers.h"
#include "process/threads.h"

namespace ssi {

namespace {

using migration::SharedObject;

std::size_t MappingsIn(HostPid pid, const SharedObject& object) {
  const auto vmas = ReadVmaRanges(LivingThread(pid));
  return !vmas ? 0
               : static_cast<std::size_t>(
                     std::ranges::count_if(*vmas, [&object](const Vma& vma) {
                       return vma.inode == object.inode &&
                              SharedObject::Of(vma) == object;
                     }));
}

bool IsSame(const std::filesystem::path& name, const SharedObject& object) {
  struct stat info {};
  return ::stat(name.c_str(), &info) == 0 && info.st_dev == object.device &&
         info.st_ino == object.inode;
}

// By the links alone as far as can be: a file's server may not answer.
bool HasOpen(HostPid pid, const SharedObject& object) {
  namespace fs = std::filesystem;
  std::error_code error;
  std::error_code unused;
  for (fs::directory_iterator at(
           fmt::format("/proc/{}/fd", Raw(LivingThread(pid))), error);
       !error && at != fs::directory_iterator(); at.increment(error)) {
    if (fs::read_symlink(*at, unused).native().starts_with("/dev/shm/") &&
        IsSame(*at, object)) {
      return true;
    }
  }
  return false;
}

// A semaphore is made under one name, and linked to another.
bool HasName(const SharedObject& object) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::recursive_directory_iterator at(
           "/dev/shm", fs::directory_options::skip_permission_denied, error);
       !error && at != fs::recursive_directory_iterator();
       at.increment(error)) {
    if (IsSame(*at, object)) {
      return true;
    }
  }
  return static_cast<bool>(error);
}

std::string ProgramOf(HostPid pid) {
  std::error_code unused;
  return std::filesystem::read_symlink(
      fmt::format("/proc/{}/exe", Raw(LivingThread(pid))), unused);
}

// Its kernel counts the mappings, of whomever.
bool IsRemovedWith(const SharedObject& object, std::size_t mappings) {
  shmid_ds state{};
  return ::shmctl(static_cast<int>(object.inode), IPC_STAT, &state) == 0 &&
         (state.shm_perm.mode & SHM_DEST) != 0 && state.shm_nattch == mappings;
}

}  // namespace

std::optional<HostPid> FindOtherUser(const SharedObject& object,
                                     const std::set<HostPid>& known,
                                     HostPid suspect) {
  using Kind = SharedObject::Kind;
  // Linux lets a segment be attached that has been removed, and the ranks of an
  // MPI job do that at their first message (UCX).
  std::set<std::string> programs;
  if (object.kind == Kind::kSystemV) {
    for (const HostPid pid : known) {
      programs.insert(MappingsIn(pid, object) != 0 ? ProgramOf(pid) : "");
    }
    programs.erase("");
  }
  std::size_t mappings = 0;
  auto is_other = [&](HostPid pid) {
    const std::size_t more = MappingsIn(pid, object);
    mappings += more;
    const bool may_use =
        more != 0 || (!programs.empty() && programs.contains(ProgramOf(pid)));
    return (may_use && !known.contains(pid)) ||
           (object.kind == Kind::kUnlinked && HasOpen(pid, object));
  };
  if (suspect != HostPid{} && is_other(suspect)) {
    return suspect;
  }
  std::vector<HostPid> all;
  EachNumber(::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC),
             [&](int, pid_t pid) { all.push_back(HostPid{pid}); });
  std::erase(all, suspect);
  std::erase(all, HostPid{::getpid()});  // it may have the file from before
  const auto other = std::find_if(all.rbegin(), all.rend(), is_other);
  if (other != all.rend()) {
    return *other;
  }
  const bool is_closed =
      mappings != 0 &&
      (object.kind == Kind::kAnonymous ||
       (object.kind == Kind::kSystemV && IsRemovedWith(object, mappings)) ||
       (object.kind == Kind::kUnlinked && !HasName(object)));
  return is_closed ? std::nullopt : std::optional(HostPid{});
}

}  // namespace ssi
