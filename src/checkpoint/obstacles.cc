#include "checkpoint/obstacles.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>

#include "base/wording.h"
#include "fs/shared/mount_directories.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

struct Uses {
  std::string_view name;
  std::string_view words;
  std::optional<Remedy> remedy{};
};

// Anonymous-inode files that CRIU cannot dump.
constexpr std::array kUnsavedFiles = {
    Uses{"anon_inode:[io_uring]", "uses io_uring", Remedy::kNoIoUring},
    Uses{"anon_inode:[perf_event]", "uses performance counters (perf)"},
    Uses{"anon_inode:[userfaultfd]", "handles page faults (userfaultfd)"},
    Uses{"anon_inode:[fanotify]", "watches files (fanotify)"},
    Uses{"anon_inode:bpf", "uses BPF"},
    Uses{"anon_inode:kvm", "runs a virtual machine"},
    Uses{"anon_inode:[landlock", "has a ruleset open (landlock)"},
    Uses{"anon_inode:seccomp notify", "has a seccomp listener open"},
};

// Character devices by major number (Documentation/admin-guide/devices.txt):
// memory (null, zero, urandom), terminals, and slaves of pseudo terminals.
bool IsKnownDevice(dev_t device) {
  unsigned number = ::major(device);
  return number == 1 || number == 4 || number == 5 ||
         (number >= 136 && number <= 143);
}

class Search {
 public:
  Search(const std::vector<ProcessFacts>& job, const Connections& connections,
         bool reconnects = false)
      : connections_(connections), reconnects_(reconnects) {
    for (const auto& process : job) {
      for (const auto& file : process.files) {
        if (S_ISSOCK(file.mode)) {
          sockets_.insert(file.inode);
        }
      }
    }
    other_ends_ = FindTcpPeers(connections.tcp, sockets_);
  }

  // Returns the reason if the file cannot be saved.
  [[nodiscard]] std::optional<std::string> FileObstacle(
      const OpenFile& file) const {
    for (const auto& use : kUnsavedFiles) {
      if (file.name.starts_with(use.name)) {
        return fmt::format("{}, which criu cannot save{}", use.words,
                           use.remedy ? AdviceFor(*use.remedy) : "");
      }
    }
    if (S_ISSOCK(file.mode)) {
      return SocketObstacle(file.inode);
    }
    if (S_ISBLK(file.mode) ||
        (S_ISCHR(file.mode) && !IsKnownDevice(file.device))) {
      return fmt::format("has the device {} open, which cannot be saved",
                         file.name);
    }
    return std::nullopt;
  }

  // Returns the peer address if `file` is a connection from an external client.
  [[nodiscard]] std::optional<std::string> ClientOf(
      const OpenFile& file) const {
    const auto end = other_ends_.find(file.inode);
    return S_ISSOCK(file.mode) && end != other_ends_.end() &&
                   end->second.kind == TcpPeer::Kind::kClient
               ? std::optional(InWords(end->second.own.peer))
               : std::nullopt;
  }

 private:
  [[nodiscard]] std::optional<std::string> SocketObstacle(
      std::uint64_t inode) const {
    if (auto tcp = other_ends_.find(inode);
        tcp != other_ends_.end() &&
        tcp->second.kind == TcpPeer::Kind::kOutside && !reconnects_) {
      return DescribeOutgoingConnection(InWords(tcp->second.own.peer));
    }
    if (connections_.multipath.contains(inode)) {
      return "uses MPTCP, which cannot be saved (GODEBUG=multipathtcp=0 "
             "disables it in Go programs)";
    }
    if (ClassifyUnixPeer(connections_.local, sockets_, inode) ==
        UnixPeer::kOutside) {
      return DescribeOutsidePeer(connections_.local, inode);
    }
    return std::nullopt;
  }

  const Connections& connections_;
  bool reconnects_;
  std::set<std::uint64_t> sockets_;
  std::map<std::uint64_t, TcpPeer> other_ends_;
};

// Fills `job` and returns the connections that did not change meanwhile.
Result<Connections> ReadStableConnections(std::span<const HostPid> processes,
                                          std::vector<ProcessFacts>& job) {
  const auto before = ReadTcpIfUsed(processes);
  SSI_ASSIGN(job, ReadJobFacts(processes));
  SSI_ASSIGN(Connections connections, ReadConnections(job));
  connections.tcp = StableConnections(before, connections.tcp);
  return connections;
}

std::optional<std::string> MappingObstacle(const Vma& area) {
  if (area.Has(kVmaHugeTlb)) {
    return "uses reserved huge pages, which are not saved yet";
  }
  if (area.Has(kVmaShadowStack)) {
    return "has shadow stacks, which are not saved yet";
  }
  bool of_kernel = area.kind == Vma::Kind::kVdso ||
                   area.kind == Vma::Kind::kVvar ||
                   area.kind == Vma::Kind::kVsyscall;
  if (area.kind == Vma::Kind::kOther || (area.Has(kVmaDevice) && !of_kernel)) {
    return fmt::format("maps device memory ({}), which cannot be saved",
                       area.name);
  }
  return std::nullopt;
}

}  // namespace

std::string DescribeOutgoingConnection(const std::string& peer) {
  return fmt::format(
      "has a connection to {} in use, which cannot be preserved{}", peer,
      AdviceFor(Remedy::kReconnect));
}

std::vector<std::string> ObstaclesIn(const std::vector<ProcessFacts>& job,
                                     const Connections& connections,
                                     pid_t own_tracer, bool reconnects) {
  std::vector<std::string> found;
  Search search(job, connections, reconnects);
  for (const auto& process : job) {
    auto add = [&process, &found](std::string_view words) {
      std::string line = fmt::format("process {} ({}) {}", Raw(process.pid),
                                     process.program, words);
      if (std::find(found.begin(), found.end(), line) == found.end()) {
        found.push_back(std::move(line));
      }
    };
    if (process.program == "srun") {
      add("waits for a step that Slurm runs outside the job; start the program "
          "without srun");
    }
    if (process.filters_calls) {
      add("has a seccomp filter, which criu cannot save");
    }
    if (process.tracer != 0 && process.tracer != own_tracer) {
      add(fmt::format("is traced by process {}", process.tracer));
    }
    if (process.user_namespace != job.front().user_namespace) {
      add("has namespaces of its own, which criu cannot save");
    }
    for (const auto& file : process.files) {
      if (auto words = search.FileObstacle(file)) {
        add(*words);
      }
    }
    for (const auto& area : process.areas) {
      if (auto words = MappingObstacle(area)) {
        add(*words);
      }
    }
  }
  return found;
}

Result<std::vector<std::string>> FindObstacles(
    std::span<const HostPid> processes, pid_t own_tracer, bool reconnects) {
  std::vector<ProcessFacts> job;
  SSI_ASSIGN(Connections connections, ReadStableConnections(processes, job));
  auto found = ObstaclesIn(job, connections, own_tracer, reconnects);
  for (const auto& process : job) {
    if (const auto fd = FindFdLockedInMount(process.pid)) {
      found.push_back(fmt::format(
          "process {} ({}) has {} open, whose lock on another node cannot be "
          "saved",
          Raw(process.pid), process.program, FdTarget(process.pid, *fd)));
    }
  }
  return found;
}

Result<std::vector<std::string>> FindClients(
    std::span<const HostPid> processes) {
  std::vector<ProcessFacts> job;
  SSI_ASSIGN(Connections connections, ReadStableConnections(processes, job));
  const Search search(job, connections);
  std::vector<std::string> found;
  for (const auto& process : job) {
    for (const auto& file : process.files) {
      if (auto client = search.ClientOf(file)) {
        found.push_back(fmt::format("{} with process {} ({})", *client,
                                    Raw(process.pid), process.program));
      }
    }
  }
  return found;
}

}  // namespace ssi::checkpoint
