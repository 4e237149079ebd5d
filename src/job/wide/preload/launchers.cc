// Runs before each program of a wide job. Finds its role, and adapts the
// environment of the programs that start tasks.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <span>

#include "job/wide/preload/settings.h"
#include "job/wide/variables.h"

namespace ssi::wide {

namespace {

using Arguments = std::span<char*>;

// Holds the user's PARALLEL, after one character, while ours is in force.
constexpr const char* kSavedParallel = "SSI_WIDE_PARALLEL";

class Count {
 public:
  Count(const char* prefix, unsigned count) {
    (void)std::snprintf(text_, sizeof text_, "%s%u", prefix, count);
  }
  [[nodiscard]] const char* text() const { return text_; }

 private:
  char text_[16];
};

bool HasArgument(Arguments arguments,
                 std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(arguments, [&](const char* word) {
    return StartsWithAnyOf(word, starts);
  });
}

// Looks through interpreters and multi-call programs.
std::string_view ProgramOf(Arguments arguments) {
  const std::string_view first = BaseName(arguments[0]);
  if (IsAnyOf(first, {"perl", "busybox", "coreutils"})) {
    for (const char* word : arguments.subspan(1)) {
      if (word[0] != '-') {
        return BaseName(word);
      }
    }
  }
  return first;
}

// What precedes the fork server's import differs between Python's releases.
bool IsPythonWorker(Arguments arguments) {
  return HasArgument(arguments, {"--multiprocessing-fork",
                                 "joblib.externals.loky.backend.popen",
                                 "loky.backend.popen"}) ||
         std::ranges::any_of(arguments, [](std::string_view word) {
           return word.contains("from multiprocessing.forkserver import main");
         });
}

Role RoleOf(Arguments arguments) {
  const std::string_view inherited = ValueOf(kRoleVariable);
  if (inherited == "task") {
    return Role::kTask;
  }
  if (inherited == "recipe" ||
      std::string_view(ValueOf("MAKEFLAGS")).contains("--jobserver-")) {
    return Role::kRecipe;
  }
  return IsPythonWorker(arguments) ? Role::kWorker : Role::kTop;
}

void NarrowDefaults() {
  const std::string_view defaults = ValueOf(kDefaultsVariable);
  if (defaults.contains("MC_CORES")) {
    ReplaceItem("MC_CORES", ValueOf(kWidthVariable), ValueOf(kCpusVariable));
  }
  if (defaults.contains("MAKEFLAGS") &&
      !std::string_view(ValueOf("MAKEFLAGS")).contains("--jobserver-")) {
    ReplaceItem("MAKEFLAGS", Count("-j", settings.width).text(),
                Count("-j", settings.cpus).text());
  }
}

// Whether this nproc serves $(shell nproc) or `$(MAKE) -j$$(nproc)`. A narrow
// answer would make the whole build serial.
bool CountsForMake() {
  char text[4096] = {};
  (void)std::snprintf(text, sizeof text, "/proc/%d/cmdline", ::getppid());
  const int fd = ::open(text, O_RDONLY | O_CLOEXEC);
  if (fd < 0) {
    return false;
  }
  const ssize_t size = ::read(fd, text, sizeof text - 1);
  ::close(fd);
  const std::string_view command(text,
                                 size > 0 ? static_cast<std::size_t>(size) : 0);
  return IsAnyOf(BaseName(text), {"make", "gmake"}) ||
         command.contains("make ");
}

// nproc prefers OpenMP's variables to the number of CPUs.
void PrepareNproc() {
  if (settings.role == Role::kRecipe && CountsForMake()) {
    settings.role = Role::kTop;
  }
  for (const char* name : {"OMP_NUM_THREADS", "OMP_THREAD_LIMIT"}) {
    Replace(name, {Count("", settings.Tasks()).text()});
  }
}

// The options of parallel end at the latest with the second word in a row that
// has no dash. The first two arguments are perl and the script.
bool IsSemaphore(Arguments arguments) {
  for (std::size_t i = 2; i < arguments.size() && (arguments[i][0] == '-' ||
                                                   arguments[i - 1][0] == '-');
       ++i) {
    if (IsAnyOf(arguments[i], {"--id", "--fg", "--bg", "--wait", "--st"}) ||
        StartsWithAnyOf(arguments[i], {"--sem", "--id=", "--st="})) {
      return true;
    }
  }
  return false;
}

// PARALLEL is set for this process alone: `sem` reads it too, and would no
// longer be a mutex.
void PrepareParallel(Arguments arguments) {
  const char* own = ValueOf("PARALLEL");
  // With --shebang it executes itself again.
  if (IsSemaphore(arguments) ||
      HasArgument(arguments, {"--shebang", "--hashbang"})) {
    return;
  }
  Replace(kRoleVariable, {"task"});
  ::setenv(kSavedParallel, "", 1);
  ::setenv("PARALLEL", "", 0);
  Replace(kSavedParallel, {"=", own});
  Replace("PARALLEL", {Count("-j", settings.Tasks()).text(), " ", own});
}

void RestoreParallel() {
  if (const char* saved = ValueOf(kSavedParallel); *saved != '\0') {
    Replace("PARALLEL", {saved + 1});
    Replace(kSavedParallel, {});
  }
}

// Whether the first option -LETTER, which may follow `flags`, has the value 1.
// Returns `otherwise` if there is none.
bool IsSerial(Arguments arguments, char letter, const char* flags,
              bool otherwise) {
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    const std::string_view word = arguments[i];
    const auto at = word.find_first_not_of(flags, 1);
    if (word.starts_with('-') && at < word.size() && word[at] == letter) {
      const bool is_apart = at + 1 == word.size() && i + 1 < arguments.size();
      return std::string_view(is_apart ? arguments[i + 1]
                                       : arguments[i] + at + 1) == "1";
    }
  }
  return otherwise;
}

bool StartsTasks(Arguments arguments) {
  if (settings.program == "xargs") {
    return !IsSerial(arguments, 'P', "0oprtx",
                     !HasArgument(arguments, {"--max-p"}));
  }
  if (IsAnyOf(settings.program, {"ninja", "ninja-build"})) {
    return !IsSerial(arguments, 'j', "nv", false);
  }
  return settings.role == Role::kWorker;
}

// These pass the environment to another root directory or machine, where the
// loader might not find this library and would complain for each program.
bool LeavesFileSystem() {
  return IsAnyOf(
      settings.program,
      {"apptainer", "singularity", "bwrap", "ch-run", "chroot", "flatpak",
       "nsenter", "proot", "shifter", "unshare", "qsub", "sbatch", "srun"});
}

// glibc passes the arguments of main to constructors.
[[gnu::constructor]] void Initialize(int argc, char** argv) {
  if (argc < 1 || NumberOf(kWidthVariable) == 0 ||
      NumberOf(kCpusVariable) == 0) {
    return;
  }
  const int saved_errno = errno;
  const Arguments arguments(argv, static_cast<std::size_t>(argc));
  settings = {NumberOf(kWidthVariable), NumberOf(kCpusVariable),
              RoleOf(arguments), ProgramOf(arguments)};
  RestoreParallel();
  if (settings.role != Role::kTop) {
    NarrowDefaults();
  }
  if (settings.role == Role::kRecipe) {
    Replace(kRoleVariable, {"recipe"});
  }
  if (settings.program == "nproc") {
    PrepareNproc();
  } else if (settings.program == "parallel") {
    PrepareParallel(arguments);
  } else if (StartsTasks(arguments)) {
    Replace(kRoleVariable, {"task"});
  } else if (LeavesFileSystem()) {
    ReplaceItem("LD_PRELOAD", ValueOf(kLibraryVariable), "");
  }
  errno = saved_errno;
}

}  // namespace

}  // namespace ssi::wide
