#include "job/placement/process_probe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "base/unique_fd.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/processes.h"
#include "process/procfs/program.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"
#include "process/time/cpu_time.h"

namespace ssi {

namespace {

using namespace std::string_view_literals;

constexpr std::array kExecutableMarks = {
    "ptrace"sv,      "libasan.so"sv, "liblsan.so"sv,
    "__asan_init"sv, "__lsan_"sv,    "liblldb"sv,
    "libfuse"sv,     "/dev/fuse"sv,  "dwfl_linux_proc_attach"sv};
constexpr std::array kEnvironmentMarks = {
    "PMI_RANK="sv, "PMIX_RANK="sv,       "OMPI_COMM_WORLD_RANK="sv, "libasan"sv,
    "liblsan"sv,   "libclang_rt.asan"sv, "SSI_PLACEMENT=off"sv};

bool ContainsAny(std::string_view text,
                 std::span<const std::string_view> marks) {
  return std::ranges::any_of(marks, [text](std::string_view mark) {
    return ::memmem(text.data(), text.size(), mark.data(), mark.size()) !=
           nullptr;
  });
}

std::string PipeOn(HostPid pid, int fd) {
  const std::string target = FdTarget(pid, fd);
  return target.starts_with("pipe:") ? target : "";
}

}  // namespace

std::optional<balancer::HomeSample> SampleAtHome(HostPid pid) {
  constexpr std::size_t kMinorFaults = 10;  // proc_pid_stat(5)
  const auto stat = StatFields::Read(pid);
  const auto cpu = CpuTimeOf(pid);
  if (!stat || !cpu || stat->state() == 'Z') {
    return std::nullopt;
  }
  const std::string io = ReadProc(pid, "io").value_or("");
  const auto field = [&io](std::string_view name) {
    return StatusNumber(io, name).value_or(0);
  };
  return balancer::HomeSample{
      .cpu = cpu->user + cpu->system,
      .system = cpu->system,
      .transfers = field("syscr") + field("syscw"),
      .bytes = field("rchar") + field("wchar"),
      .faults = stat->Unsigned(kMinorFaults).value_or(0),
      .memory = PrivateMemoryOf(pid),
      .is_runnable = stat->state() == 'R' || stat->state() == 'D'};
}

balancer::ProgramFacts ProgramFactsOf(HostPid pid) {
  const std::string file = ProcLink(pid, "exe");
  const std::string program = ProgramOf(Raw(pid));
  // Scripts that differ only in numbers, as `xargs -I` writes them, are one
  // program.
  std::string script =
      program.starts_with(file) ? program.substr(file.size()) : "";
  std::erase_if(script, [](char c) { return c >= '0' && c <= '9'; });
  return {file + script, file, PipeOn(pid, STDIN_FILENO),
          PipeOn(pid, STDOUT_FILENO)};
}

bool Exemptions::Covers(HostPid pid) {
  return CoversExecutable(pid) ||
         ContainsAny(ReadProc(pid, "environ").value_or(""),
                     kEnvironmentMarks) ||
         IsKeptHome(Raw(pid)) || IsOurs(Raw(pid));
}

// The names of an executable's libraries and imports are near its start.
bool Exemptions::CoversExecutable(HostPid pid) {
  constexpr off_t kMaxBytes = 4 << 20;
  constexpr std::size_t kMaxFiles = 10'000;
  const std::string path = ProcPath(pid, "exe");
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) {
    return true;
  }
  if (executables_.size() > kMaxFiles) {
    executables_.clear();
  }
  const auto [entry, is_new] = executables_.try_emplace(
      {info.st_dev, info.st_ino, InNanos(info.st_ctim)});
  if (is_new) {
    std::string head(
        static_cast<std::size_t>(std::min(info.st_size, kMaxBytes)), '\0');
    const auto file = Open(path, O_RDONLY);
    entry->second = !file || !ReadAll(file->get(), head.data(), head.size()) ||
                    ContainsAny(head, kExecutableMarks);
  }
  return entry->second;
}

}  // namespace ssi
