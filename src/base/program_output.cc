#include "base/program_output.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/spawn.h"
#include "base/unique_fd.h"

namespace ssi {

namespace {

constexpr std::size_t kMaxOutputSize = 65536;

}  // namespace

Result<ProgramOutput> CaptureProgramOutput(
    const std::vector<std::string>& words) {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_RDWR));
  SSI_ASSIGN(
      pid_t child,
      Spawn(words, {.streams = {null.get(), pipe.in.get(), null.get()}}));
  pipe.in.Reset();
  ProgramOutput answer;
  std::array<char, 4096> part{};
  for (ssize_t size = 1; size != 0 && answer.text.size() < kMaxOutputSize;) {
    size = ::read(pipe.out.get(), part.data(), part.size());
    if (size > 0) {
      answer.text.append(part.data(), static_cast<std::size_t>(size));
    } else if (size < 0 && errno != EINTR) {
      break;
    }
  }
  pipe.out.Reset();
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  constexpr int kBySignal = 128;
  answer.exit_status =
      WIFEXITED(status) ? WEXITSTATUS(status) : kBySignal + WTERMSIG(status);
  return answer;
}

}  // namespace ssi
