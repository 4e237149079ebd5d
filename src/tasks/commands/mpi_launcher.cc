#include "tasks/commands/mpi_launcher.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "base/files.h"
#include "base/path_names.h"
#include "base/program_output.h"
#include "base/strings.h"
#include "fs/shared/file_stat.h"
#include "tasks/job/job_script.h"

namespace ssi::tasks {

namespace {

struct MpiUse {
  MpiFamily family = MpiFamily::kNone;  // if it is known
  std::string library{};
};

std::string OutputOf(const Words& command) {
  return CaptureProgramOutput(command).value_or(ProgramOutput()).text;
}

// ldd(1) would first try the 32-bit loader, which the undo log cannot follow.
std::string LibrariesOf(const std::string& program) {
  constexpr const char* kLoader = "/lib64/ld-linux-x86-64.so.2";
  std::error_code unused;
  const std::string path =
      std::filesystem::canonical(program, unused);  // for $ORIGIN
  const auto verified = CaptureProgramOutput({kLoader, "--verify", path});
  return verified && verified->exit_status == 0
             ? OutputOf({kLoader, "--list", path})
             : "";
}

std::optional<MpiUse> LinkedMpi(const std::string& program) {
  for (const std::string& line : SplitAt(LibrariesOf(program), '\n')) {
    std::string name;
    std::string arrow;
    std::string path;
    std::istringstream(line) >> name >> arrow >> path;
    if (name.starts_with("libmpich") || name.starts_with("libmpi.so.12")) {
      return MpiUse{MpiFamily::kMpich, path};
    }
    if (name.starts_with("libmpi.so")) {
      return MpiUse{MpiFamily::kOpenMpi, path};
    }
  }
  return std::nullopt;
}

bool NamesMpiBinding(const std::string& text) {
  constexpr std::array kBindings = {"mpi4py", "Rmpi",      "pbdMPI",
                                    "doMPI",  "using MPI", "import MPI"};
  return std::ranges::any_of(
      kBindings, [&text](const char* name) { return text.contains(name); });
}

// The program may follow `time` or `numactl`, or be in a script.
std::optional<MpiUse> FindMpiUse(const Step& step) {
  constexpr std::size_t kLargestSource = std::size_t{1} << 20;
  const Environment& environment = step.job.environment;
  std::optional<MpiUse> use;
  for (const std::string& word : ExpandWords(step.script.words, environment)) {
    const std::string program = FindProgram(word, SearchPathOf(environment));
    const bool is_elf =
        !program.empty() && IsElf(Open(program, O_RDONLY).value_or(UniqueFd()));
    if (auto linked = is_elf ? LinkedMpi(program) : std::nullopt) {
      return linked;
    }
    const std::string file = program.empty() ? word : program;
    if (NamesMpiBinding(word) ||
        (!is_elf && S_ISREG(StatFile(file).value_or(FileStat()).mode) &&
         !file.starts_with("/dev/") &&
         NamesMpiBinding(ReadFile(file, kLargestSource).value_or("")))) {
      use.emplace();
    }
  }
  return use;
}

MpiFamily FamilyOfLauncher(const std::string& path) {
  const std::string version = path.empty() ? "" : OutputOf({path, "--version"});
  if (version.contains("Open MPI") || version.contains("OpenRTE") ||
      version.contains("open-mpi")) {
    return MpiFamily::kOpenMpi;
  }
  return version.contains("HYDRA") || version.contains("Intel")
             ? MpiFamily::kMpich
             : MpiFamily::kNone;
}

}  // namespace

Result<Words> MpiLauncherFor(const Step& step) {
  const std::string type =
      step.options.Value("mpi", step.job.Get("SLURM_MPI_TYPE"));
  if (step.ranks == 1 || type == "none") {
    return Words();
  }
  const auto found = FindMpiUse(step);
  if (!found && type.empty()) {
    return Words();
  }
  const MpiUse use = found.value_or(MpiUse());
  Words names = {"mpirun", "mpiexec", "mpirun.openmpi", "mpiexec.hydra"};
  if (use.library.starts_with('/')) {
    names.insert(names.begin(), DirectoryOf(use.library) + "/../bin/mpirun");
  }
  for (const std::string& name : names) {
    const std::string path =
        FindProgram(name, SearchPathOf(step.job.environment));
    const MpiFamily family = FamilyOfLauncher(path);
    if (family != MpiFamily::kNone &&
        (use.family == MpiFamily::kNone || use.family == family)) {
      Words launcher = {path, "-n", std::to_string(step.ranks)};
      if (family == MpiFamily::kOpenMpi) {
        launcher.insert(launcher.end(),
                        {"--oversubscribe", "--allow-run-as-root"});
      }
      return launcher;
    }
  }
  if (!use.library.empty()) {
    return Fail(ErrorCode::kUnsupported,
                "a task of ssi starts MPI ranks through mpirun, but PATH has "
                "none for {}",
                use.library);
  }
  return Words();
}

// The libraries quote these values in their error messages.
void ForbidOtherMpi(MpiFamily launcher, Environment& environment) {
  const std::string advice =
      launcher == MpiFamily::kNone
          ? "ssi:add_--mpi=pmix_to_srun"
          : "ssi:put_the_mpirun_of_this_library_first_in_PATH";
  if (launcher != MpiFamily::kOpenMpi) {
    SetVariable(environment, "OMPI_MCA_pml", advice);
    // Or the message passes through a daemon, which Open MPI 4.1 may garble.
    SetVariable(environment, "OMPI_MCA_ess_singleton_isolated", "1");
  }
  if (launcher != MpiFamily::kMpich) {
    SetVariable(environment, "PMI_PORT", advice.substr(advice.find(':') + 1));
  }
}

}  // namespace ssi::tasks
