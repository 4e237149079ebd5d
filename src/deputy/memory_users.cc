#include "deputy/memory_users.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <ranges>
#include <vector>

#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

using migration::SharedObject;

bool HasMapped(HostPid pid, const SharedObject& object) {
  const auto vmas = ReadVmaRanges(LivingThread(pid));
  return vmas && std::ranges::any_of(*vmas, [&object](const Vma& vma) {
           return vma.inode == object.inode && SharedObject::Of(vma) == object;
         });
}

}  // namespace

std::optional<HostPid> FindOtherUser(const SharedObject& object,
                                     const std::set<HostPid>& known,
                                     HostPid suspect) {
  if (object.kind != SharedObject::Kind::kAnonymous) {
    return HostPid{};
  }
  std::vector<HostPid> all = AllProcesses();
  std::erase(all, HostPid{::getpid()});
  if (suspect != HostPid{}) {
    all.push_back(suspect);
  }
  bool has_users = false;
  for (const HostPid pid : std::views::reverse(all)) {
    if (HasMapped(pid, object)) {
      if (!known.contains(pid)) {
        return pid;
      }
      has_users = true;
    }
  }
  return has_users ? std::nullopt : std::optional(HostPid{});
}

}  // namespace ssi
