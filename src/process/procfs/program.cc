#include "process/procfs/program.h"

#include <elf.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <string_view>

#include "base/utf8.h"
#include "process/procfs/auxiliary_vector.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// Names without version suffixes.
constexpr std::array<std::string_view, 26> kInterpreters = {
    "R",          "Rscript",      "awk",   "bash", "busybox", "dash",   "gawk",
    "guile",      "java",         "julia", "ksh",  "lua",     "mawk",   "node",
    "octave-cli", "original-awk", "perl",  "php",  "pypy",    "python", "ruby",
    "sh",         "tclsh",        "wish",  "yash", "zsh"};
constexpr std::size_t kMaxArgument = 200;

std::string_view FileNameOf(std::string_view file) {
  return file.substr(file.rfind('/') + 1);
}

bool IsInterpreter(std::string_view file) {
  std::string_view name = FileNameOf(file);
  name = name.substr(0, name.find_last_not_of("0123456789.-") + 1);
  return std::ranges::contains(kInterpreters, name);
}

std::vector<std::string> ReadCmdline(pid_t pid) {
  std::vector<std::string> arguments;
  auto text = ReadProc(HostPid{pid}, "cmdline");
  std::string_view rest = text ? std::string_view(*text) : "";
  while (!rest.empty()) {
    auto end = std::min(rest.find('\0'), rest.size() - 1);
    arguments.emplace_back(rest.substr(0, end));
    rest.remove_prefix(end + 1);
  }
  return arguments;
}

}  // namespace

// With ASLR, the address of the AT_RANDOM bytes differs for each exec.
std::uint64_t ExecIdOf(pid_t pid) {
  auto vector = AuxiliaryVector::Read(HostPid{pid});
  std::uint64_t random = vector.Value(AT_RANDOM);
  // Without ASLR, different programs at least have different entry points.
  return random == 0 ? 0 : random ^ std::rotl(vector.Value(AT_ENTRY), 1);
}

std::string ProgramOf(const std::string& file,
                      const std::vector<std::string>& arguments) {
  if (arguments.size() < 2 || !IsInterpreter(file)) {
    return file;
  }
  auto first = std::find_if(
      arguments.begin() + 1, arguments.end(),
      [](const std::string& argument) { return !argument.starts_with('-'); });
  return first == arguments.end() ? file
                                  : file + ' ' + first->substr(0, kMaxArgument);
}

std::string ProgramOf(pid_t pid) {
  const std::string file = ProcLink(HostPid{pid}, "exe");
  // Empty during execve(2), which publishes it after the auxiliary vector.
  const auto arguments = ReadCmdline(pid);
  return file.empty() || arguments.empty() ? "" : ProgramOf(file, arguments);
}

std::string ShortProgram(const std::string& program) {
  auto end = program.find(' ');
  return ValidUtf8(std::string(FileNameOf(program.substr(0, end))) +
                   (end == std::string::npos ? "" : program.substr(end)));
}

}  // namespace ssi
