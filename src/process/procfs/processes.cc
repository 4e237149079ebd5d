#include "process/procfs/processes.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include <spdlog/fmt/fmt.h>

#include "base/files.h"
#include "base/printable.h"
#include "base/unique_fd.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/procfs/threads.h"

namespace ssi {

namespace {

// Reads a small file relative to the directory fd `proc`.
std::string ReadBelow(int proc, const std::string& path) {
  constexpr std::size_t kMaxSize = 8192;
  auto file = OpenAt(proc, path.c_str(), O_RDONLY);
  std::string text(kMaxSize, '\0');
  ssize_t size = file ? ::read(file->get(), text.data(), text.size()) : 0;
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return text;
}

// A bit of /proc/PID/coredump_filter (core(5)): private DAX pages, which hardly
// any program has.
constexpr unsigned kKeptHome = 1U << 7;

unsigned CoreFilterOf(pid_t pid) {
  constexpr std::size_t kDigits = 8;
  const std::string text =
      ReadBelow(AT_FDCWD, ProcPath(HostPid{pid}, "coredump_filter"));
  return ParseNumber<unsigned>(text.substr(0, kDigits), 16).value_or(0);
}

std::optional<Nanos> StartTimeOf(pid_t pid) {
  auto stat = StatFields::ReadThread(HostPid{pid});
  return stat ? stat->started() : std::nullopt;
}

}  // namespace

std::vector<pid_t> WithDescendants(std::vector<pid_t> found,
                                   const std::function<bool(pid_t)>& leave) {
  for (std::size_t i = 0; i < found.size(); ++i) {
    for (pid_t child : ChildrenOf(found[i])) {
      if (!leave || !leave(child)) {
        found.push_back(child);
      }
    }
  }
  return found;
}

bool IsOurName(std::string_view name) {
  return name.starts_with("ssi-") || name == kFrontName || name == "ssid" ||
         name == "ssictl" || name == "ssimon";
}

bool IsOurs(pid_t pid) {
  auto stat = StatFields::ReadThread(HostPid{pid});
  return stat && IsOurName(stat->name());
}

void MarkAsKeptHome() {
  (void)WriteProcFile(
      "/proc/self/coredump_filter",
      fmt::format("{:#x}", CoreFilterOf(::getpid()) | kKeptHome));
}

bool IsKeptHome(pid_t pid) {
  return (CoreFilterOf(pid) & kKeptHome) != 0;
}

ProcessIdentity::ProcessIdentity(pid_t pid)
    : pid_(pid), started_(StartTimeOf(pid)) {}

bool ProcessIdentity::Lives() const {
  return started_ && StartTimeOf(pid_) == started_ &&
         !HasExited(LivingThread(HostPid{pid_}));
}

std::string OneLine(std::string command) {
  constexpr std::size_t kMaxSize = 200;
  command.resize(std::min(command.size(), kMaxSize));
  return ValidUtf8(Printable(command, ' '));
}

std::string CommandOf(pid_t pid) {
  auto text = ReadProc(HostPid{pid}, "cmdline");
  if (!text || text->empty()) {
    auto stat = StatFields::Read(HostPid{pid});
    return stat ? ValidUtf8(std::string(stat->name())) : "?";
  }
  while (!text->empty() && text->back() == '\0') {
    text->pop_back();
  }
  return OneLine(*std::move(text));
}

// Without pidfds there are only direct tasks, whose first process is a child.
void NodePids::LearnChildren() {
  const std::string children = ReadBelow(proc_, "thread-self/children");
  for (std::size_t at = 0, end = 0;
       (end = children.find(' ', at)) != std::string::npos; at = end + 1) {
    const std::string child = children.substr(at, end - at);
    const std::string status = ReadBelow(proc_, child + "/status");
    const auto pids = StatusField(status, "NSpid");
    if (const auto inner =
            ParseNumber<pid_t>(pids.substr(pids.rfind('\t') + 1))) {
      known_[*inner] = ParseNumber<pid_t>(child).value_or(0);
    }
  }
}

// The fdinfo of a pidfd shows the pid in the namespace of the /proc mount
// through which it is read.
pid_t NodePids::ToNode(pid_t pid) {
  if (proc_ < 0) {
    return pid;
  }
  if (auto process = PidFdOpen(pid)) {
    auto info = ReadBelow(proc_, fmt::format("self/fdinfo/{}", process->get()));
    if (auto number = StatusNumber(info, "Pid"); number.value_or(0) > 0) {
      known_[pid] = static_cast<pid_t>(*number);
    }
  } else if (process.error().sys_errno == ENOSYS) {
    LearnChildren();
  }
  auto known = known_.find(pid);
  return known != known_.end() ? known->second : 0;
}

// The last pid on the NSpid line is from the process's own namespace, which may
// not be ours.
pid_t NodePids::FromNode(pid_t node_pid) {
  if (proc_ < 0) {
    return node_pid;
  }
  auto status = ReadBelow(proc_, fmt::format("{}/status", node_pid));
  auto innermost = [&status](std::string_view field) {
    const auto numbers = StatusField(status, field);
    return ParseNumber<pid_t>(numbers.substr(numbers.rfind('\t') + 1))
        .value_or(-1);
  };
  const auto process = StatusNumber(status, "Tgid");
  return process && ToNode(innermost("NStgid")) == static_cast<pid_t>(*process)
             ? innermost("NSpid")
             : -1;
}

}  // namespace ssi
