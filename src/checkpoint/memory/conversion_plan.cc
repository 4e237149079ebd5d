#include "checkpoint/memory/conversion_plan.h"

#include <sys/sysmacros.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <tuple>

namespace ssi::checkpoint {

namespace {

// CRIU needs on the order of 10 ms for this much.
constexpr std::uint64_t kLarge = std::uint64_t{8} << 20;

// Device and inode.
using FileKey = std::tuple<unsigned, unsigned, std::uint64_t>;

FileKey KeyOf(const Vma& area) {
  return {area.device_major, area.device_minor, area.inode};
}

FileKey KeyOf(const OpenFile& file) {
  return {::major(file.file_system), ::minor(file.file_system), file.inode};
}

struct Descriptor {
  HostPid pid{};
  int fd = -1;
};

std::map<FileKey, Descriptor> DescriptorsOf(
    const std::vector<ProcessFacts>& job) {
  std::map<FileKey, Descriptor> descriptors;
  for (const auto& process : job) {
    for (const auto& file : process.files) {
      if (S_ISREG(file.mode)) {
        descriptors.try_emplace(KeyOf(file), process.pid, file.fd);
      }
    }
  }
  return descriptors;
}

// Predicts the fds that a process will allocate next.
class FreeDescriptors {
 public:
  explicit FreeDescriptors(const std::vector<ProcessFacts>& job) {
    for (const auto& process : job) {
      for (const auto& file : process.files) {
        taken_[process.pid].insert(file.fd);
      }
    }
  }
  int Take(HostPid pid) {
    std::set<int>& taken = taken_[pid];
    int fd = 0;
    while (!taken.insert(fd).second) {
      ++fd;
    }
    return fd;
  }

 private:
  std::map<HostPid, std::set<int>> taken_;
};

std::uint64_t EndOf(const SharedMappingGroup& areas) {
  std::uint64_t end = 0;
  for (const auto& one : areas) {
    end = std::max(end, one.area.offset + one.area.size());
  }
  return end;
}

// CRIU deadlocks if two processes have two pieces of shared memory in opposite
// order. Those that were inherited through fork(2) have the same addresses.
bool MayBeCrossed(const SharedMappingGroup& areas) {
  const ProcessMapping& first = areas.front();
  return std::ranges::any_of(areas, [&first](const ProcessMapping& one) {
    return one.pid != first.pid && one.area.start - one.area.offset !=
                                       first.area.start - first.area.offset;
  });
}

Repair MakeRepair(HostPid pid, const Vma& area, const Descriptor& descriptor) {
  Repair repair;
  repair.set_pid(Raw(pid));
  repair.set_address(area.start);
  repair.set_length(area.size());
  repair.set_offset(area.offset);
  repair.set_protection(area.prot);
  repair.set_fd_pid(Raw(descriptor.pid));
  repair.set_fd(descriptor.fd);
  return repair;
}

// Returns the remaining paths of the files that are mapped shared.
std::map<FileKey, std::string> NamesOf(const std::vector<ProcessFacts>& job) {
  std::map<FileKey, std::string> names;
  for (const auto& process : job) {
    for (const auto& area : process.areas) {
      if (area.kind == Vma::Kind::kShared && area.inode != 0) {
        auto other = process.other_links.find(area.start);
        if (other != process.other_links.end()) {
          names.emplace(KeyOf(area), other->second);
        } else if (!area.Deleted()) {
          names.emplace(KeyOf(area), area.name);
        }
      }
    }
  }
  return names;
}

// The mappings of one deleted file.
struct DeletedFileMappings {
  SharedMappingGroup shared;
  std::vector<ProcessMapping> own;  // private ones
};

// Groups the mappings of deleted files by file. Shared ones whose file has
// another hard link are added to `plan` instead.
std::map<FileKey, DeletedFileMappings> SortDeleted(
    const std::vector<ProcessFacts>& job, ConversionPlan& plan) {
  std::map<FileKey, DeletedFileMappings> files;
  const auto names = NamesOf(job);
  for (const auto& process : job) {
    for (const auto& area : process.areas) {
      if (area.inode == 0 || !area.Deleted() || IsAioRing(area)) {
        continue;
      }
      if (area.kind == Vma::Kind::kFile) {
        files[KeyOf(area)].own.push_back({process.pid, area});
      } else if (auto name = names.find(KeyOf(area)); name != names.end()) {
        plan.renamed.push_back({{process.pid, area}, name->second});
      } else if (area.kind == Vma::Kind::kShared) {
        files[KeyOf(area)].shared.push_back({process.pid, area});
      }
    }
  }
  return files;
}

void PlanShared(SharedMappingGroup areas, const Descriptor& descriptor,
                bool is_open, bool is_put_aside, ConversionPlan& plan) {
  for (const auto& one : areas) {
    if (is_open || is_put_aside) {
      plan.repairs.push_back(MakeRepair(one.pid, one.area, descriptor));
      plan.repairs.back().set_closes(!is_open);
    }
  }
  if (is_put_aside) {
    plan.aside.push_back({std::move(areas), is_open ? -1 : descriptor.fd});
  } else if (!IsKernelMemory(areas.front().area)) {
    plan.shared.push_back(std::move(areas));
  }
}

}  // namespace

ConversionPlan PlanConversions(const std::vector<ProcessFacts>& job) {
  ConversionPlan plan;
  auto files = SortDeleted(job, plan);
  auto descriptors = DescriptorsOf(job);
  FreeDescriptors free(job);
  for (auto& [key, file] : files) {
    auto open = descriptors.find(key);
    const bool is_open = open != descriptors.end();
    if (file.shared.empty() && !is_open) {
      std::ranges::move(file.own, std::back_inserter(plan.own));
      continue;
    }
    // A file that is to be remapped must stay open until then.
    const bool is_put_aside =
        !file.shared.empty() &&
        (EndOf(file.shared) >= kLarge || MayBeCrossed(file.shared) ||
         (!is_open && !file.own.empty()));
    Descriptor descriptor = is_open ? open->second : Descriptor{};
    if (is_put_aside && !is_open) {
      const HostPid first = file.shared.front().pid;
      descriptor = {first, free.Take(first)};
    }
    if (!file.shared.empty()) {
      PlanShared(std::move(file.shared), descriptor, is_open, is_put_aside,
                 plan);
    }
    for (const auto& one : file.own) {
      plan.repairs.push_back(MakeRepair(one.pid, one.area, descriptor));
      plan.repairs.back().set_closes(!is_open);
      plan.repairs.back().set_is_private(true);
    }
    std::ranges::move(file.own, std::back_inserter(plan.partly_own));
  }
  return plan;
}

}  // namespace ssi::checkpoint
