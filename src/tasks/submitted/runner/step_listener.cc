#include "tasks/submitted/runner/step_listener.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>

#include "base/files.h"
#include "base/spawn.h"
#include "base/strings.h"
#include "slurm/find_command.h"
#include "slurm/jobs/slurm_client.h"

namespace ssi::queue {

namespace {

// Some releases of bash run a trap only when `read` has returned.
constexpr const char* kListenerScript =
    "for n in 1 2 3 6 10 12 14 23 24 {34..64}; do trap \"echo $n\" $n; done; "
    "trap 'echo 15; exit' TERM; "
    "while read -t 1 || (($? > 128)); do :; done";

}  // namespace

// A step whose srun is killed keeps the job COMPLETING for three seconds.
StepListener::~StepListener() {
  input_.Reset();
  if (srun_.valid() && !srun_.AwaitExit(std::chrono::seconds(1))) {
    (void)srun_.Kill();
  }
}

void StepListener::Start() {
  constexpr unsigned kMaxSilentStarts = 5;
  if (srun_.valid() || silent_starts_ == kMaxSilentStarts) {
    return;
  }
  ++silent_starts_;
  const auto null = Open("/dev/null", O_RDWR);
  auto input = MakePipe();
  auto output = MakePipe();
  if (!null || !input || !output || !SetNonBlocking(output->out.get(), true)) {
    return;
  }
  const auto pid =
      Spawn({slurm::FindSlurmCommand("srun", path_), "--quiet", "--overlap",
             "--nodes=1", "--ntasks=1", "--mem=0", "--mpi=none",
             "--job-name=ssi", "/bin/bash", "-pc", kListenerScript},
            {.streams = {input->out.get(), output->in.get(), null->get()},
             .own_session = true});
  if (auto handle =
          pid ? ProcessHandle::Open(*pid) : std::unexpected(pid.error())) {
    srun_ = *std::move(handle);
    input_ = std::move(input->in);
    output_ = std::move(output->out);
  }
}

// A site's TaskProlog may print lines too.
std::vector<int> StepListener::TakeSignals() {
  std::array<char, 4096> text{};
  (void)!::read(output_.get(), text.data(), text.size() - 1);
  std::vector<int> signals;
  for (const std::string& line : SplitAt(text.data(), '\n')) {
    if (const auto signal = ParseNumber<int>(line)) {
      signals.push_back(*signal);
      silent_starts_ = 0;
    }
  }
  return signals;
}

bool StepListener::TakeEnd() {
  return srun_.valid() && srun_.HasExited() &&
         std::exchange(srun_, ProcessHandle()).valid();
}

}  // namespace ssi::queue
