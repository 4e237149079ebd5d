#include "checkpoint/files/other_writers.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <sstream>
#include <vector>

#include "base/files.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/processes/process_facts.h"
#include "process/memory/vmas.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

// Returns this process and its ancestors.
std::set<pid_t> SelfAndAncestors() {
  std::set<pid_t> callers;
  for (pid_t pid = ::getpid(); pid > 0 && callers.insert(pid).second;) {
    pid = ParentOf(HostPid{pid});
  }
  return callers;
}

std::string NamespaceOf(HostPid process) {
  return ProcLink(process, "ns/pid");
}

// Returns the paths of bound Unix sockets: the last field of each line.
std::set<std::string> NamesOfSockets() {
  std::set<std::string> names;
  std::istringstream lines(ReadFile("/proc/net/unix").value_or(""));
  for (std::string line; std::getline(lines, line);) {
    if (auto at = line.find(" /"); at != std::string::npos) {
      names.insert(line.substr(at + 1));
    }
  }
  return names;
}

// Resolves symbolic links in the directory part, to match paths in /proc.
std::string RealName(const std::string& path) {
  std::error_code gone;
  const fs::path directory = fs::canonical(fs::path(path).parent_path(), gone);
  return gone ? path : (directory / fs::path(path).filename()).native();
}

// Returns the other pid namespaces that have a process with this TMPDIR.
std::set<std::string> NamespacesWith(const std::string& temporary,
                                     const std::vector<HostPid>& all) {
  const std::string own = NamespaceOf(HostPid{::getpid()});
  const std::string entry = '\0' + ("TMPDIR=" + temporary) + '\0';
  std::set<std::string> found;
  for (HostPid pid : all) {
    std::string its = NamespaceOf(pid);
    if (its.empty() || its == own || found.contains(its)) {
      continue;
    }
    auto variables = ReadProc(pid, "environ");
    if (variables && ('\0' + *variables).contains(entry)) {
      found.insert(std::move(its));
    }
  }
  return found;
}

bool IsBelowThisProcess(HostPid process) {
  while (Raw(process) > 1 && Raw(process) != ::getpid()) {
    process = HostPid{ParentOf(process)};
  }
  return Raw(process) == ::getpid();
}

bool HasOpen(HostPid process, const std::string& path) {
  return std::ranges::contains(FdLinksOf(process).value_or(FdLinks()), path,
                               &FdLink::target);
}

}  // namespace

void OtherWriters::Add(std::string name, bool is_caller) {
  if (name.starts_with('/')) {
    bool& only_callers =
        names_.try_emplace(std::move(name), true).first->second;
    only_callers = only_callers && is_caller;
  }
}

// Reads only /proc, since other file systems may hang.
void OtherWriters::ScanProcess(HostPid process, bool is_caller) {
  for (auto& [fd, target] : FdLinksOf(process).value_or(FdLinks())) {
    if (target.starts_with('/') && FdInfo::Read(process, fd).IsWritable()) {
      Add(std::move(target), is_caller);
    }
  }
  Add(ProcLink(process, "cwd"), is_caller);
  auto areas = ReadVmaRanges(process);
  for (auto& area : areas.value_or(std::vector<Vma>())) {
    if (area.kind == Vma::Kind::kShared && (area.prot & PROT_WRITE) != 0) {
      Add(std::move(area.name), is_caller);
    }
  }
}

void OtherWriters::Look(const std::string& temporary, HostPid job) {
  const std::set<pid_t> callers = SelfAndAncestors();
  const std::vector<HostPid> all = AllProcesses();
  const std::set<std::string> jobs = Raw(job) > 0
                                         ? std::set{NamespaceOf(job)}
                                         : NamespacesWith(temporary, all);
  // The creator of the job's namespaces and its home end also hold its streams.
  std::set<pid_t> of_job;
  for (HostPid pid : jobs.empty() ? std::vector<HostPid>() : all) {
    if (jobs.contains(NamespaceOf(pid))) {
      of_job.insert({Raw(pid), ParentOf(pid)});
    }
  }
  for (HostPid pid : all) {
    const bool is_caller = callers.contains(Raw(pid));
    if (is_caller || (!of_job.contains(Raw(pid)) && !IsBelowThisProcess(pid))) {
      ScanProcess(pid, is_caller);
    }
  }
  for (const auto& name : NamesOfSockets()) {
    Add(name, false);
  }
}

bool OtherWriters::AnyWritesTo(const std::string& path) const {
  return names_.contains(RealName(path));
}

bool OtherWriters::NonAncestorsWriteTo(const std::string& path) const {
  auto its = names_.find(RealName(path));
  return its != names_.end() && !its->second;
}

std::string FindSharedNamedPipe() {
  const std::string own = NamespaceOf(HostPid{::getpid()});
  std::vector<pid_t> below = ChildrenOf(::getpid());
  std::set<std::string> pipes;
  for (std::size_t i = 0; i < below.size(); ++i) {
    const HostPid pid{below[i]};
    std::ranges::copy(ChildrenOf(Raw(pid)), std::back_inserter(below));
    if (NamespaceOf(pid) == own) {
      continue;
    }
    for (const auto& file :
         ReadOpenFiles(pid).value_or(std::vector<OpenFile>())) {
      if (S_ISFIFO(file.mode) && !file.deleted && file.name.starts_with('/')) {
        pipes.insert(file.name);
      }
    }
  }
  for (const HostPid pid :
       pipes.empty() ? std::vector<HostPid>() : AllProcesses()) {
    // Another namespace may hold a dying copy of this job.
    if (NamespaceOf(pid) != own) {
      continue;
    }
    for (const FdLink& link : FdLinksOf(pid).value_or(FdLinks())) {
      if (pipes.contains(link.target)) {
        return link.target;
      }
    }
  }
  return "";
}

bool IsOpenInScript(const std::string& path) {
  const std::string own = ReadFile("/proc/self/cmdline").value_or("");
  const std::string arguments =
      own.substr(std::min(own.find('\0'), own.size()));
  return std::ranges::any_of(SelfAndAncestors(), [&](pid_t caller) {
    const HostPid process{caller};
    const bool is_wrapper =
        ReadProc(process, "cmdline").value_or("").ends_with(arguments) &&
        !ProcLink(process, "exe").ends_with("sh");
    return !is_wrapper && HasOpen(process, path);
  });
}

bool IsOpenElsewhere(const std::string& path) {
  const std::set<pid_t> callers = SelfAndAncestors();
  const std::vector<HostPid> all = AllProcesses();
  // A script that does more than wait for this process has other children.
  const auto does_more = [&](HostPid caller) {
    return std::ranges::any_of(all, [&](HostPid pid) {
      return ParentOf(pid) == Raw(caller) && !callers.contains(Raw(pid)) &&
             !HasExited(pid);
    });
  };
  return std::ranges::any_of(all, [&](HostPid pid) {
    return HasOpen(pid, path) && !IsBelowThisProcess(pid) &&
           (!callers.contains(Raw(pid)) || does_more(pid));
  });
}

}  // namespace ssi::checkpoint
