#include "node/balancing/job_trees.h"

#include <algorithm>
#include <utility>

#include "job/processes.h"
#include "node/balancing/home_counters.h"
#include "process/procfs/program.h"
#include "process/procfs/sched_time.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"
#include "process/time/cpu_time.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

// Interval of full scans, which also check childless processes for children.
constexpr Nanos kFullScanInterval = 250ms;

balancer::ProcessSample ReadProcessSample(pid_t pid, pid_t parent, Nanos now) {
  balancer::ProcessSample seen;
  seen.pid = pid;
  seen.parent = parent;
  seen.exec = ExecIdOf(pid);
  seen.busy = BusyTimeOf(HostPid{pid});
  auto stat = StatFields::Read(HostPid{pid});
  seen.runs = stat && stat->state() == 'R';
  seen.age = now - (stat ? stat->started().value_or(now) : now);
  auto used = CpuTimeOf(HostPid{pid});
  seen.used = used ? used->user + used->system : Nanos(0);
  return seen;
}

// A forked child that still runs its parent's program gets none.
void IdentifyProgram(balancer::ProcessSample& seen,
                     const balancer::JobTree::Member* known,
                     std::uint64_t parent_exec) {
  if (known != nullptr && seen.exec == known->exec) {
    seen.program = known->program;
  } else if (seen.exec != 0 && seen.exec != parent_exec) {
    seen.program = ProgramOf(seen.pid);
    if (seen.program.empty()) {
      seen.exec = 0;  // the exec is not complete, so the next scan retries
    }
  }
}

bool IsOfAnother(pid_t pid, const JobTrees::Jobs& jobs) {
  return IsOurs(pid) || std::ranges::any_of(jobs, [pid](const auto& job) {
           return job.second.pid == pid;
         });
}

}  // namespace

std::vector<balancer::ProcessSample> JobTrees::SampleJob(
    const Head& head, const Jobs& jobs, const balancer::JobTree& tree,
    bool closely) const {
  Nanos now = clock_.Boot();
  std::vector<balancer::ProcessSample> all;
  std::map<pid_t, std::uint64_t> execs;
  auto add = [&](pid_t parent, const std::vector<pid_t>& children) {
    for (pid_t pid : children) {
      if (head.adopted && pid != head.pid && IsOfAnother(pid, jobs)) {
        continue;
      }
      const auto* known = tree.Find(pid);
      if (known != nullptr && !known->where.empty()) {
        all.push_back({.pid = pid, .parent = parent});
        continue;
      }
      auto seen = ReadProcessSample(pid, parent, now);
      execs[pid] = seen.exec;
      IdentifyProgram(seen, known, execs[parent]);
      all.push_back(std::move(seen));
    }
  };
  if (head.adopted) {
    add(0, {head.pid});
  } else {
    add(head.pid, ChildrenOf(head.pid));
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    pid_t pid = all[i].pid;
    const auto* known = tree.Find(pid);
    if (closely || known == nullptr || tree.HasChildren(*known)) {
      add(pid, ChildrenOf(pid));
    }
  }
  return all;
}

bool JobTrees::Look(const Jobs& jobs) {
  Nanos now = clock_.Boot();
  bool has_pending_exec = std::ranges::any_of(trees_, [](const auto& entry) {
    return entry.second.has_pending_exec();
  });
  bool closely = now - last_full_scan_ >= kFullScanInterval;
  std::uint64_t last = LastPid();
  bool is_new = std::exchange(last_pid_, last) != last || last == 0;
  if (!is_new && !has_pending_exec && !closely) {
    return false;
  }
  last_full_scan_ = closely ? now : last_full_scan_;
  std::erase_if(trees_, [&jobs](const auto& entry) {
    return !jobs.contains(entry.first);
  });
  for (const auto& [job, head] : jobs) {
    auto& tree = trees_[job];
    tree.Look(SampleJob(head, jobs, tree, closely), clock_.Boot());
  }
  return true;
}

const balancer::JobTree* JobTrees::Find(std::int32_t pid) const {
  auto found = std::ranges::find_if(trees_, [pid](const auto& entry) {
    return entry.second.Find(pid) != nullptr;
  });
  return found == trees_.end() ? nullptr : &found->second;
}

std::map<std::string, double> JobTrees::Work() const {
  std::map<std::string, double> work;
  for (const auto& [job, tree] : trees_) {
    for (const auto& [node, more] : tree.Work()) {
      work[node] += more;
    }
  }
  return work;
}

}  // namespace ssi
