// The functions that the preloaded library overrides. Only callers that are
// known to size a pool get another number of CPUs: others may index an array by
// CPU, or pin themselves to the mask that they have read.
#include <dlfcn.h>
#include <link.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <span>

#include <climits>

#include "job/wide/preload/python.h"
#include "job/wide/preload/settings.h"
#include "job/wide/variables.h"

// Before glibc 2.34, a program without libdl lacks it.
#pragma weak dlsym

#pragma GCC visibility push(default)
extern "C" {
long LibcSysconf(int name) asm("__sysconf");
pid_t LibcFork() asm("__fork");
FILE* LibcPopen(const char* command, const char* mode) asm("_IO_popen");
[[gnu::weak]] void* EvaluateInR(const char* code,
                                void* scope) asm("R_ParseEvalString");
[[gnu::weak]] extern void* base_scope_of_r asm("R_BaseEnv");

// The exported functions.
long WideSysconf(int name) asm("sysconf");
int WideGetAffinity(pid_t pid, std::size_t size,
                    cpu_set_t* set) asm("sched_getaffinity");
int WideSetAffinity(pid_t pid, std::size_t size,
                    const cpu_set_t* set) asm("sched_setaffinity");
pid_t WideFork() asm("fork");
FILE* WidePopen(const char* command, const char* mode) asm("popen");
unsigned WideHardwareConcurrency() asm("_ZNSt6thread20hardware_concurrencyEv");
const char* WideAsanOptions() asm("__asan_default_options");
}
#pragma GCC visibility pop

namespace ssi::wide {

namespace {

// Sanitizers override these too, and are loaded after this library.
auto* next_fork = LibcFork;
auto* next_popen = LibcPopen;

[[gnu::constructor]] void FindNextDefinitions() {
  if (dlsym != nullptr) {
    next_fork = reinterpret_cast<decltype(next_fork)>(dlsym(RTLD_NEXT, "fork"));
    next_popen =
        reinterpret_cast<decltype(next_popen)>(dlsym(RTLD_NEXT, "popen"));
  }
}

struct LoadedObject {
  const char* path = "?";
  std::uintptr_t base = 0;
  std::span<const Elf64_Phdr> segments;

  [[nodiscard]] bool Contains(const void* address) const {
    const auto offset = reinterpret_cast<std::uintptr_t>(address) - base;
    return std::ranges::any_of(segments, [offset](const Elf64_Phdr& segment) {
      return segment.p_type == PT_LOAD &&
             offset - segment.p_vaddr < segment.p_memsz;
    });
  }
};

// Takes a lock of the loader.
LoadedObject ObjectAt(const void* address) {
  struct Search {
    const void* address = nullptr;
    LoadedObject found;
  } search{address, {}};
  ::dl_iterate_phdr(
      [](dl_phdr_info* info, std::size_t, void* data) {
        auto& wanted = *static_cast<Search*>(data);
        const LoadedObject object{info->dlpi_name, info->dlpi_addr,
                                  std::span(info->dlpi_phdr, info->dlpi_phnum)};
        if (!object.Contains(wanted.address)) {
          return 0;
        }
        wanted.found = object;
        return 1;
      },
      &search);
  return search.found;
}

// Returns the file name of the library at `address`; "" for the program itself.
std::string_view LibraryAt(const void* address) {
  return BaseName(ObjectAt(address).path);
}

// Found in advance. Python calls with the GIL held, and a thread that has the
// loader's lock may be waiting for the GIL, as in threadpoolctl.
constinit LoadedObject interpreter{};

[[gnu::constructor]] void FindInterpreter() {
  if (PythonInterpreter() != nullptr) {
    interpreter = ObjectAt(PythonInterpreter());
  }
}

bool IsPython(const void* caller) {
  return settings.width != 0 && interpreter.Contains(caller);
}

bool IsR() {
  return settings.width != 0 && EvaluateInR != nullptr;
}

// Returns 0 if `caller` is to see the machine as it is.
unsigned CpusFor(const void* caller) {
  if (settings.width == 0) {
    return 0;
  }
  if (IsPython(caller)) {
    return CpusForPython();
  }
  const std::string_view library = LibraryAt(caller);
  const std::string_view name = library.empty() ? settings.program : library;
  if (IsAnyOf(name, {"nproc", "getconf", "ninja", "ninja-build"})) {
    return settings.Tasks();
  }
  const bool starts_threads =
      IsAnyOf(name, {"git", "lbzip2", "pbzip2", "pigz", "pixz", "plzip", "xz",
                     "zstd", "zstdmt"}) ||
      StartsWithAnyOf(library,
                      {"libavutil.", "libjvm.", "liblzma.", "libx264."});
  return starts_threads ? settings.cpus : 0;
}

int ReadAffinity(pid_t pid, std::size_t size, cpu_set_t* set) {
  const long filled = ::syscall(SYS_sched_getaffinity, pid, size, set);
  if (filled < 0) {
    return -1;
  }
  std::memset(reinterpret_cast<char*>(set) + filled, 0,
              size - static_cast<std::size_t>(filled));
  return 0;
}

// Keeps as many real CPUs as possible. `count` must fit.
void Resize(cpu_set_t* set, std::size_t size, unsigned count) {
  auto present = static_cast<unsigned>(CPU_COUNT_S(size, set));
  for (std::size_t cpu = 0; present != count; ++cpu) {
    const bool is_set = CPU_ISSET_S(cpu, size, set) != 0;
    if (is_set && present > count) {
      CPU_CLR_S(cpu, size, set);
      --present;
    } else if (!is_set && present < count) {
      CPU_SET_S(cpu, size, set);
      ++present;
    }
  }
}

// A child of mclapply inherits the option that MC_CORES has set.
void NarrowMcCores() {
  char code[128];
  (void)std::snprintf(
      code, sizeof code,
      "if (identical(getOption('mc.cores'), %uL)) options(mc.cores = %uL)",
      settings.width, settings.cpus);
  EvaluateInR(code, base_scope_of_r);
}

}  // namespace

}  // namespace ssi::wide

namespace wide = ssi::wide;

long WideSysconf(int name) {
  const bool counts_cpus =
      name == _SC_NPROCESSORS_ONLN ||
      (name == _SC_NPROCESSORS_CONF && wide::settings.program == "nproc");
  const unsigned count =
      counts_cpus ? wide::CpusFor(__builtin_return_address(0)) : 0;
  return count != 0 ? count : LibcSysconf(name);
}

int WideGetAffinity(pid_t pid, std::size_t size, cpu_set_t* set) {
  if (wide::ReadAffinity(pid, size, set) != 0) {
    return -1;
  }
  const unsigned count = wide::CpusFor(__builtin_return_address(0));
  if (count == 0 || (pid != 0 && pid != ::getpid())) {
    return 0;
  }
  if (count > size * CHAR_BIT) {
    errno = EINVAL;
    return -1;
  }
  wide::Resize(set, size, count);
  return 0;
}

// The CPUs that Python has been shown need not exist, so it cannot choose one.
int WideSetAffinity(pid_t pid, std::size_t size, const cpu_set_t* set) {
  if (wide::IsPython(__builtin_return_address(0)) &&
      CPU_COUNT_S(size, set) > 0) {
    return 0;
  }
  return static_cast<int>(::syscall(SYS_sched_setaffinity, pid, size, set));
}

pid_t WideFork() {
  const void* caller = __builtin_return_address(0);
  const bool is_r_pool =
      wide::IsR() && wide::LibraryAt(caller) == "parallel.so";
  const bool is_pool =
      is_r_pool || (wide::IsPython(caller) && wide::IsInPythonPool());
  const pid_t child = wide::next_fork();
  if (child == 0 && is_pool && wide::settings.role == wide::Role::kTop) {
    wide::settings.role = wide::Role::kWorker;
    wide::Replace(wide::kRoleVariable, {"task"});
    if (is_r_pool) {
      wide::NarrowMcCores();
    }
  }
  return child;
}

// R's detectCores() runs a shell command.
FILE* WidePopen(const char* command, const char* mode) {
  char answer[32];
  if (wide::IsR() &&
      wide::IsAnyOf(command,
                    {"grep \"^processor\" /proc/cpuinfo 2>/dev/null | wc -l",
                     "grep ^processor /proc/cpuinfo 2>/dev/null | wc -l"})) {
    (void)std::snprintf(answer, sizeof answer, "echo %u",
                        wide::settings.Tasks());
    command = answer;
  }
  return wide::next_popen(command, mode);
}

// C++ defines it as a hint. Libraries may ask before this one is initialised.
unsigned WideHardwareConcurrency() {
  const unsigned cpus = wide::NumberOf(wide::kCpusVariable);
  return cpus != 0 ? cpus
                   : static_cast<unsigned>(LibcSysconf(_SC_NPROCESSORS_ONLN));
}

// For a script that replaces ASAN_OPTIONS.
const char* WideAsanOptions() {
  return wide::kAsanOption;
}
