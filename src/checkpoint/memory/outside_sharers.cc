#include "checkpoint/memory/outside_sharers.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "process/relay_queries.h"

namespace ssi::checkpoint {

namespace {

// The query has such a token for each mapping, and a "w" if it is writable.
std::string FileToken(dev_t device, std::uint64_t inode) {
  return fmt::format("<{}:{}>", device, inode);
}

std::string FileToken(const Vma& area) {
  return FileToken(::makedev(area.device_major, area.device_minor), area.inode);
}

bool StoresToFile(const Vma& area) {
  return area.kind == Vma::Kind::kShared && (area.prot & PROT_WRITE) != 0;
}

// Whether the job has the file open, so that it is mapped again afterwards.
bool IsRejoined(const ProcessMapping& one, const ConversionPlan& plan) {
  return std::ranges::any_of(plan.repairs, [&one](const Repair& repair) {
    return repair.pid() == Raw(one.pid) && repair.address() == one.area.start &&
           !repair.closes();
  });
}

// Returns the name of a queried file that the process uses, if it or the job
// can write to that.
std::string FindQueriedFile(HostPid pid, const std::string& query) {
  const auto is_queried = [&query](const std::string& token, bool writes) {
    return query.contains(writes ? token : token + "w");
  };
  for (const Vma& area : ReadVmaRanges(pid).value_or(std::vector<Vma>())) {
    if (area.Deleted() && is_queried(FileToken(area), StoresToFile(area))) {
      return area.name;
    }
  }
  for (const auto& [fd, target] : FdLinksOf(pid).value_or(FdLinks())) {
    struct stat info {};
    if (target.ends_with(" (deleted)") &&
        ::stat(FdPath(pid, fd).c_str(), &info) == 0 &&
        is_queried(FileToken(info.st_dev, info.st_ino),
                   FdInfo::Read(pid, fd).IsWritable())) {
      return target;
    }
  }
  return "";
}

}  // namespace

Status CheckNoOutsideSharers(const ConversionPlan& plan) {
  std::string query;
  const auto add = [&](const std::vector<ProcessMapping>& mappings) {
    for (const ProcessMapping& one : mappings) {
      const std::string token =
          FileToken(one.area) + (StoresToFile(one.area) ? "w" : "");
      if (!query.contains(token) && !IsRejoined(one, plan)) {
        query += token;
      }
    }
  };
  add(plan.own);
  std::ranges::for_each(plan.shared, add);
  std::ranges::for_each(plan.aside, add, &UnmappedMemory::areas);
  if (query.empty() || !HasRelay()) {
    return {};
  }
  SSI_ASSIGN(
      const std::string sharer,
      AskRelayAbout(HostPid{::getpid()}, RelayQuery::kOutsideSharer, query));
  if (!sharer.empty()) {
    return Fail(ErrorCode::kUnsupported,
                "the job shares {}; start both under one ssirun", sharer);
  }
  return {};
}

// A guest supervisor on this machine may still hold a former guest's files.
std::string FindOutsideSharer(HostPid supervisor, const std::string& query) {
  const std::string inside = ProcLink(supervisor, "ns/pid");
  for (const HostPid pid : AllProcesses()) {
    const std::string space = ProcLink(pid, "ns/pid");
    const std::string file =
        space.empty() || space == inside ? "" : FindQueriedFile(pid, query);
    if (!file.empty()) {
      const std::string name = ReadThreadName(pid).value_or("?");
      if (!name.starts_with("ssi")) {
        return fmt::format("{} with {} (pid {}), which is outside it", file,
                           name, Raw(pid));
      }
    }
  }
  return "";
}

}  // namespace ssi::checkpoint
